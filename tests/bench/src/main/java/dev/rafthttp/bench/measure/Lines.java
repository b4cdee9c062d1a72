package dev.rafthttp.bench.measure;

import com.google.errorprone.annotations.FormatMethod;
import java.math.BigDecimal;
import java.math.MathContext;
import java.util.Locale;
import org.HdrHistogram.Histogram;

/** Formats result lines. The Go peer uses the same format. */
public final class Lines {
    /** Printed when a program is waiting to start its next run. */
    public static final String READY = "ready";

    private Lines() {}

    /** Formats a line such as {@code rafthttp size=128 entries=1 n=300000  N msg/s  N MB/s  cpu N us/msg}. */
    public static String throughput(
            Object carrier, int size, int entries, long count, double seconds, double cpuMicrosPerMessage) {
        return format(
                "%s size=%d entries=%d n=%d  %s  cpu %.2f us/msg",
                carrier, size, entries, count, rates(count, (double) size * entries, seconds), cpuMicrosPerMessage);
    }

    /** Formats rates as {@code N msg/s  N MB/s}. */
    public static String rates(long count, double bytesPerMessage, double seconds) {
        return format("%.0f msg/s  %.1f MB/s", count / seconds, count * bytesPerMessage / seconds / 1e6);
    }

    /** Formats a line such as {@code rafthttp size=128 rate=2000 n=20000 p50=Nus p99=Nus p999=Nus max=Nus}. */
    public static String latency(Object carrier, int size, int rate, Histogram histogram) {
        return format(
                "%s size=%d rate=%d n=%d p50=%.1fus p99=%.1fus p999=%.1fus max=%.1fus",
                carrier,
                size,
                rate,
                histogram.getTotalCount(),
                histogram.getValueAtPercentile(50) / 1e3,
                histogram.getValueAtPercentile(99) / 1e3,
                histogram.getValueAtPercentile(99.9) / 1e3,
                histogram.getMaxValue() / 1e3);
    }

    /** Formats resource use as {@code cpu N us/msg  N switches/msg}. */
    public static String usage(Usage.Reading used, long count) {
        return format(
                "cpu %.2f us/msg  %.2f switches/msg", used.cpuNanos() / 1e3 / count, (double) used.switches() / count);
    }

    /** Formats a number for display with three significant digits. */
    public static String number(double value) {
        double rounded = BigDecimal.valueOf(value).round(new MathContext(3)).doubleValue();
        return rounded == 0 ? "0" : format(rounded < 10 ? "%.2f" : rounded < 100 ? "%.1f" : "%,.0f", rounded);
    }

    @FormatMethod
    public static String format(String form, Object... values) {
        return String.format(Locale.ROOT, form, values);
    }
}
