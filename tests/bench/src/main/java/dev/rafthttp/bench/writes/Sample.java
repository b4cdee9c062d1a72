package dev.rafthttp.bench.writes;

import java.util.Arrays;
import java.util.List;
import java.util.function.ToDoubleFunction;
import org.HdrHistogram.Histogram;

/**
 * What some seconds of writing took.
 *
 * @param cpuMicros per write, of all members with their sidecars
 * @param sidecarsMicros the sidecars' part of that
 */
public record Sample(
        double writesASecond, double p50Micros, double p99Micros, double cpuMicros, double sidecarsMicros) {

    /** The first word of a sample that another process prints. */
    static final String LINE = "sample";

    static Sample of(Histogram latencies, long nanos, long cpuNanos, long sidecarsNanos) {
        double writes = latencies.getTotalCount();
        return new Sample(
                writes / (nanos / 1e9),
                latencies.getValueAtPercentile(50) / 1e3,
                latencies.getValueAtPercentile(99) / 1e3,
                cpuNanos / 1e3 / writes,
                sidecarsNanos / 1e3 / writes);
    }

    /** This sample in one line, for {@link #parse}. */
    String toLine() {
        return String.join(
                " ",
                LINE,
                String.valueOf(writesASecond),
                String.valueOf(p50Micros),
                String.valueOf(p99Micros),
                String.valueOf(cpuMicros),
                String.valueOf(sidecarsMicros));
    }

    static Sample parse(String line) {
        double[] numbers = Arrays.stream(line.split(" "))
                .skip(1)
                .mapToDouble(Double::parseDouble)
                .toArray();
        return new Sample(numbers[0], numbers[1], numbers[2], numbers[3], numbers[4]);
    }

    /** The median of each number. */
    public static Sample median(List<Sample> samples) {
        return new Sample(
                median(samples, Sample::writesASecond),
                median(samples, Sample::p50Micros),
                median(samples, Sample::p99Micros),
                median(samples, Sample::cpuMicros),
                median(samples, Sample::sidecarsMicros));
    }

    private static double median(List<Sample> samples, ToDoubleFunction<Sample> number) {
        double[] sorted = samples.stream().mapToDouble(number).sorted().toArray();
        return sorted[sorted.length / 2];
    }
}
