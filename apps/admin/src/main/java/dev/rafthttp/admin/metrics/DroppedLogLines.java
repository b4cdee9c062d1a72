package dev.rafthttp.admin.metrics;

import io.prometheus.metrics.model.registry.Collector;
import java.util.concurrent.atomic.LongAdder;

/** Counts the lines that the log of this process has dropped. Any thread. */
public final class DroppedLogLines {
    private static final LongAdder COUNT = new LongAdder();

    private DroppedLogLines() {}

    /** Counts one line. */
    public static void increment() {
        COUNT.increment();
    }

    static Collector metric() {
        return Collectors.counter(
                "rafthttp_log_dropped_lines_total",
                "Lines of the log that were dropped, because standard error was not read fast enough",
                COUNT::sum);
    }
}
