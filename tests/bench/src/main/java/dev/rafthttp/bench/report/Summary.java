package dev.rafthttp.bench.report;

import static dev.rafthttp.bench.report.Chart.Better.HIGHER;
import static dev.rafthttp.bench.report.Chart.Better.LOWER;

import dev.rafthttp.bench.measure.Lines;
import dev.rafthttp.bench.report.Chart.Better;
import java.io.IOException;
import java.nio.file.Path;

/** The tables that other pages quote from the benchmark page. Their rows are fixed, whichever side wins. */
public record Summary(Results results) {
    /** The label of the configuration that the guide recommends. */
    public static final String EXECUTOR = "rafthttp on your executor";

    /** The label of its counterpart. */
    public static final String GOROUTINE = "etcd with a Raft goroutine";

    private static final String SECTION = "benchmarks";
    private static final String WRITES = "64 writers: writes/s";

    /** Updates the README and the comparison from the benchmark page of a checkout. */
    public static void update(Path checkout) throws IOException {
        Summary summary = new Summary(Results.read(checkout.resolve("docs")));
        Page.replaceSection(checkout.resolve("README.md"), SECTION, summary.readme());
        Page.replaceSection(checkout.resolve("docs/design/comparison.md"), SECTION, summary.comparison());
    }

    /** Returns the README's table, with its caption. */
    public String readme() {
        return Lines.format("""
                        These are medians from the [benchmarks](docs/design/benchmarks.md) of commit `%s`, on one machine over loopback.
                        The library runs on %s in every row.

                        | Measurement | rafthttp | etcd's transport | rafthttp is |
                        |---|---:|---:|---|
                        | **The library, with the callback on one Raft thread** | | | |
                        """, results.commit(), results.java())
                + library("Messages/s, 128 B entries", "small", HIGHER, GOROUTINE)
                + library("p99 latency at 2,000 messages/s, µs", "p99", LOWER, GOROUTINE)
                + library("p99 latency of heartbeats on a saturated link, µs", "heartbeat", LOWER, GOROUTINE)
                + library("CPU per message at 2,000 messages/s, µs", "paced-cpu", LOWER, GOROUTINE)
                + library("Resident memory at 2,000 messages/s, MiB", "memory", LOWER, GOROUTINE)
                + "| **A Go store behind sidecars, with its log on disk** | | | |\n"
                + onDisk("Writes/s, 64 writers", WRITES, "etcd")
                + onDisk("The same, in the first 5 s (JVM warm-up)", "64 writers, first 5 s: writes/s", "etcd")
                + onDisk("Writes/s, one writer", "1 writer: writes/s", "etcd");
    }

    /** Returns the comparison's table, with its caption. */
    public String comparison() {
        return Lines.format("""
                        From the [benchmarks](benchmarks.md) of commit `%s`:

                        | Alternative, and measurement | rafthttp | Alternative | rafthttp is |
                        |---|---:|---:|---|
                        | **etcd's transport in a Go store,** against sidecars | | | |
                        """, results.commit())
                + onDisk("Writes/s, 64 writers", WRITES, "etcd")
                + onDisk("The same, if the node merges its appends as a sidecar does", WRITES, "etcd, merged")
                + onDisk("Writes/s, one writer", "1 writer: writes/s", "etcd")
                + row(
                        "Writes/s over a lossy 10 Mbit/s link, on which the sidecars compress",
                        results.cell("wan", "10 Mbit/s", WRITES, "sidecars"),
                        results.cell("wan", "10 Mbit/s", WRITES, "etcd"),
                        HIGHER)
                + "| **A gRPC stream in Java,** against the library with `callbackExecutor` | | | |\n"
                + library("Messages/s, 128 B entries", "small", HIGHER, "gRPC")
                + library("p99 latency at 2,000 messages/s, µs", "p99", LOWER, "gRPC")
                + row(
                        "Writes/s of a MicroRaft store, through its adapter",
                        results.bar("store-java", "rafthttp"),
                        results.bar("store-java", "gRPC"),
                        HIGHER)
                + "| **hashicorp/raft's `NetworkTransport`,** against sidecars | | | |\n"
                + row(
                        "Writes/s, 64 writers",
                        results.cell("writes-hashicorp", "Log in memory", WRITES, "hashicorp/raft, sidecars"),
                        results.cell("writes-hashicorp", "Log in memory", WRITES, "NetworkTransport"),
                        HIGHER);
    }

    private String library(String title, String chart, Better better, String alternative) {
        return row(title, results.bar(chart, EXECUTOR), results.bar(chart, alternative), better);
    }

    private String onDisk(String title, String row, String alternative) {
        return row(
                title,
                results.cell("writes", "Log on disk", row, "sidecars"),
                results.cell("writes", "Log on disk", row, alternative),
                HIGHER);
    }

    static String row(String title, double ours, double theirs, Better better) {
        String factor = Lines.format("%.1f ×", Math.max(ours, theirs) / Math.min(ours, theirs));
        String verdict = better.isBehind(ours, theirs)
                ? factor + " worse"
                : better.isBehind(theirs, ours) ? factor + " better" : "about equal";
        return Lines.format("| %s | %s | %s | %s |\n", title, Lines.number(ours), Lines.number(theirs), verdict);
    }
}
