package dev.rafthttp.kvstore.demo;

import dev.rafthttp.kvstore.kv.Replica;
import java.io.PrintStream;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.HdrHistogram.Histogram;

/**
 * The result of a demo run.
 *
 * @param acknowledged the number of acknowledged writes
 * @param elapsed the time from the first write to the last acknowledgment
 * @param latencies the write latencies in nanoseconds, including retries
 * @param retries the number of retried attempts
 * @param failoverPause the time from killing the leader to the next acknowledged write
 * @param replicas the final state of each member
 * @param links what the transports have counted
 * @param problems descriptions of replica differences and lost writes; empty on success
 */
record Summary(
        long acknowledged,
        Duration elapsed,
        Histogram latencies,
        long retries,
        Duration failoverPause,
        List<Replica> replicas,
        Map<Links.Link, Links.Counts> links,
        List<String> problems) {

    /** The maximum number of problems to print, so that a bug that affects every key does not flood the output. */
    private static final int MAX_PRINTED_PROBLEMS = 20;

    /** Returns 1 if the replicas differ or an acknowledged write was lost, and 0 otherwise. */
    int exitStatus() {
        return problems.isEmpty() ? 0 : 1;
    }

    /** Prints a human-readable summary. */
    void print(PrintStream out) {
        Replica first = replicas.get(0);
        line(
                out,
                "committed writes",
                "%,d in %.1f s, %,.0f writes/s",
                acknowledged,
                seconds(elapsed),
                writesPerSecond());
        line(
                out,
                "latency",
                "p50 %.2f ms, p99 %.2f ms, max %.0f ms",
                latencyMillis(latencies.getValueAtPercentile(50)),
                latencyMillis(latencies.getValueAtPercentile(99)),
                latencyMillis(latencies.getMaxValue()));
        line(out, "failover pause", "%.2f s", seconds(failoverPause));
        line(out, "retried attempts", "%,d", retries);
        line(
                out,
                "replicas",
                "%d (%s), %,d keys at index %,d, digest %.16s",
                replicas.size(),
                problems.isEmpty() ? "equal" : "INCONSISTENT",
                first.entries().size(),
                first.appliedIndex(),
                first.digest());
        if (problems.isEmpty()) {
            line(out, "acknowledged writes", "none lost");
        }
        problems.stream().limit(MAX_PRINTED_PROBLEMS).forEach(problem -> out.println("  PROBLEM: " + problem));
        if (problems.size() > MAX_PRINTED_PROBLEMS) {
            out.println("  and " + (problems.size() - MAX_PRINTED_PROBLEMS) + " more");
        }
        printLinks(out);
        out.flush();
    }

    private void printLinks(PrintStream out) {
        out.printf("%n  link      MsgApps   compact  |  all messages: delivered   dropped  in doubt%n");
        links.forEach((link, counts) -> {
            long appends = counts.compactFrames() + counts.fullFrames();
            out.printf(
                    Locale.ROOT,
                    "  %-6s  %,9d  %8s  |  %,23d  %,8d  %,8d%n",
                    link.from() + " -> " + link.to(),
                    appends,
                    appends == 0
                            ? "-"
                            : String.format(Locale.ROOT, "%.1f %%", 1000 * counts.compactFrames() / appends / 10.0),
                    counts.delivered(),
                    counts.dropped(),
                    counts.inDoubt());
        });
    }

    private double writesPerSecond() {
        return acknowledged / seconds(elapsed);
    }

    private static void line(PrintStream out, String label, String format, Object... values) {
        out.printf(Locale.ROOT, "  %-20s " + format + "%n", prepend(label, values));
    }

    private static Object[] prepend(String label, Object[] values) {
        Object[] all = new Object[values.length + 1];
        all[0] = label;
        System.arraycopy(values, 0, all, 1, values.length);
        return all;
    }

    private static double seconds(Duration duration) {
        return duration.toNanos() / (double) TimeUnit.SECONDS.toNanos(1);
    }

    private static double latencyMillis(long nanos) {
        return nanos / (double) TimeUnit.MILLISECONDS.toNanos(1);
    }
}
