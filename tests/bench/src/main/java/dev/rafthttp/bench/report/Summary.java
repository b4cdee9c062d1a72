package dev.rafthttp.bench.report;

import static dev.rafthttp.bench.compare.Contender.ETCD;
import static dev.rafthttp.bench.compare.Contender.ETCD_3_4;
import static dev.rafthttp.bench.compare.Contender.GRPC;
import static dev.rafthttp.bench.compare.Contender.RAFTHTTP;
import static dev.rafthttp.bench.compare.Contender.SIDECARS;
import static dev.rafthttp.bench.compare.Scenario.FIRST_SNAPSHOT;
import static dev.rafthttp.bench.compare.Scenario.MIXED;
import static dev.rafthttp.bench.compare.Scenario.PACED;
import static dev.rafthttp.bench.compare.Scenario.SNAPSHOT;
import static dev.rafthttp.bench.compare.Scenario.THROUGHPUT_128;
import static dev.rafthttp.bench.compare.Scenario.THROUGHPUT_1M;
import static dev.rafthttp.bench.measure.Metric.CPU;
import static dev.rafthttp.bench.measure.Metric.MEGABYTES;
import static dev.rafthttp.bench.measure.Metric.MESSAGES;
import static dev.rafthttp.bench.measure.Metric.P99;
import static dev.rafthttp.bench.measure.Metric.RESIDENT;
import static dev.rafthttp.bench.writes.StoreKind.GO_ETCD;
import static dev.rafthttp.bench.writes.StoreKind.GO_ETCD_MERGED;
import static dev.rafthttp.bench.writes.StoreKind.GO_SIDECAR;
import static dev.rafthttp.bench.writes.StoreKind.HASHICORP_SIDECAR;
import static dev.rafthttp.bench.writes.StoreKind.HASHICORP_TCP;
import static dev.rafthttp.bench.writes.StoreKind.MICRORAFT;
import static dev.rafthttp.bench.writes.StoreKind.MICRORAFT_GRPC;

import dev.rafthttp.bench.compare.Contender;
import dev.rafthttp.bench.compare.Scenario;
import dev.rafthttp.bench.measure.Lines;
import dev.rafthttp.bench.measure.Metric;
import dev.rafthttp.bench.measure.Spread;
import dev.rafthttp.bench.measure.Table;
import dev.rafthttp.bench.report.Chart.Better;
import dev.rafthttp.bench.writes.StoreKind;
import dev.rafthttp.testkit.Checkout;
import java.io.IOException;
import java.nio.file.Files;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;

/** The tables that other pages quote from the benchmark page. Their rows are fixed, whichever side wins. */
record Summary(Results results) {
    private static final String README = "README.md";
    private static final String COMPARISON = "docs/design/comparison.md";
    private static final String OPENING = "<!--benchmarks-->\n";
    private static final String CLOSING = "<!--/benchmarks-->";

    static final String WRITES = "64 writers: writes/s";
    private static final String COLD_WRITES = "64 writers, cold: writes/s";
    private static final String ONE_WRITER = "1 writer: writes/s";

    /** Returns the README and the comparison with their tables replaced, by their paths in the checkout. */
    Map<String, String> render() throws IOException {
        return Map.of(README, withTable(README, readme()), COMPARISON, withTable(COMPARISON, comparison()));
    }

    private String withTable(String file, String table) throws IOException {
        String page = Files.readString(Checkout.resolve(file));
        int start = page.indexOf(OPENING);
        int end = page.indexOf(CLOSING);
        if (start < 0 || end < start) {
            throw new IllegalStateException("missing or unterminated section " + OPENING.strip() + " in " + file);
        }
        String warning = results.isDisturbed()
                ? "\nThe machine's host withheld CPU time in some rounds, which the benchmark page marks.\n"
                : "";
        return page.substring(0, start) + OPENING + "\n" + table + warning + "\n" + page.substring(end);
    }

    private String readme() {
        return Lines.format(
                        """
                        Medians of %s from the [benchmarks](docs/design/benchmarks.md) of commit `%s`, with mutual TLS over loopback.
                        The libraries run on %s, and the sidecars with their default options.
                        The last column is %s.
                        A figure is bold if each of its rounds was better than every round of the others.

                        | The library | rafthttp | grpc-java | etcd's transport |
                        |---|---:|---:|---:|
                        """, results.fact("rounds"), results.fact("commit"), results.fact("java"), results.fact("etcd"))
                + libraryRow("Messages/s, 128 B entries", THROUGHPUT_128, MESSAGES)
                + libraryRow("MB/s, 1 MiB entries", THROUGHPUT_1M, MEGABYTES)
                + libraryRow("MB/s, a 512 MiB snapshot to disk", SNAPSHOT, MEGABYTES)
                + libraryRow("The same, right after a start (JVM warm-up)", FIRST_SNAPSHOT, MEGABYTES)
                + libraryRow("p99 latency at 2,000 messages/s, µs", PACED, P99)
                + libraryRow("p99 latency of heartbeats on a saturated link, µs", MIXED, P99)
                + libraryRow("CPU per message at 2,000 messages/s, µs", PACED, CPU)
                + libraryRow("Peak resident memory, MiB", PACED, RESIDENT)
                + """

                | A node behind a sidecar | Sidecars | etcd's transport |
                |---|---:|---:|
                """
                + sidecarRow("Writes/s of a Go store with its log on disk, 64 writers", WRITES)
                + sidecarRow("The same, in the first 5 s (JVM warm-up)", COLD_WRITES)
                + sidecarRow("Writes/s, one writer", ONE_WRITER)
                + medianRow("MB/s, a 512 MiB snapshot from node to node", SNAPSHOT, MEGABYTES, List.of(SIDECARS, ETCD));
    }

    private String libraryRow(String title, Scenario scenario, Metric metric) {
        return medianRow(title, scenario, metric, List.of(RAFTHTTP, GRPC, ETCD));
    }

    /** Returns a row of medians, with an empty cell for a contender that does not run the scenario. */
    private String medianRow(String title, Scenario scenario, Metric metric, List<Contender> columns) {
        List<Optional<Spread>> cells = columns.stream()
                .map(column -> Optional.of(column)
                        .filter(scenario.contenders()::contains)
                        .map(contender -> figure(scenario, metric, contender)))
                .toList();
        return medianRow(title, Better.of(metric), cells);
    }

    private String sidecarRow(String title, String row) {
        Table table = results.table(Results.GO_STORE);
        return medianRow(
                title,
                Better.HIGHER,
                List.of(Optional.of(table.get(row, GO_SIDECAR.title())), Optional.of(table.get(row, GO_ETCD.title()))));
    }

    static String medianRow(String title, Better better, List<Optional<Spread>> cells) {
        List<Spread> figures = cells.stream().flatMap(Optional::stream).toList();
        return cells.stream()
                .map(cell -> cell.map(figure -> median(figure, better, figures)).orElse(""))
                .collect(Collectors.joining(" | ", "| " + title + " | ", " |\n"));
    }

    /** Formats a median, in bold if it is clearly better than all other figures of its row. */
    private static String median(Spread figure, Better better, List<Spread> row) {
        long beaten = row.stream()
                .filter(other -> figure.differsFrom(other) && better.lossFactor(figure, other) < 1)
                .count();
        String median = Lines.number(figure.median());
        return beaten == row.size() - 1 ? "**" + median + "**" : median;
    }

    private String comparison() {
        return Lines.format("""
                        Medians and ranges from the [benchmarks](benchmarks.md) of commit `%s`. All are rates, so higher is better:

                        | Alternative, and measurement | rafthttp | Alternative | rafthttp ÷ alternative |
                        |---|---:|---:|---:|
                        | **etcd's transport in a Go store,** against sidecars, with mutual TLS | | | |
                        """, results.fact("commit"))
                + goStore("Writes/s, 64 writers", WRITES, GO_ETCD)
                + goStore("The same, if the node merges its appends as a sidecar does", WRITES, GO_ETCD_MERGED)
                + goStore("Writes/s, one writer", ONE_WRITER, GO_ETCD)
                + store(
                        "Writes/s over a lossy 10 Mbit/s link without TLS, on which the sidecars compress",
                        Results.WAN,
                        WRITES,
                        GO_SIDECAR,
                        GO_ETCD)
                + "| **etcd 3.4's transport,** against the library, with mutual TLS | | | |\n"
                + library("Messages/s, 128 B entries", THROUGHPUT_128, MESSAGES, ETCD_3_4)
                + library("MB/s, 1 MiB entries", THROUGHPUT_1M, MEGABYTES, ETCD_3_4)
                + "| **A gRPC stream in Java,** against the library, with mutual TLS | | | |\n"
                + library("Messages/s, 128 B entries", THROUGHPUT_128, MESSAGES, GRPC)
                + library("MB/s, 1 MiB entries", THROUGHPUT_1M, MEGABYTES, GRPC)
                + store(
                        "Writes/s of a MicroRaft store, through its adapter",
                        Results.MICRORAFT_STORE,
                        WRITES,
                        MICRORAFT,
                        MICRORAFT_GRPC)
                + "| **hashicorp/raft's `NetworkTransport`,** against sidecars, without TLS | | | |\n"
                + store("Writes/s, 64 writers", Results.HASHICORP_STORE, WRITES, HASHICORP_SIDECAR, HASHICORP_TCP);
    }

    private String library(String title, Scenario scenario, Metric metric, Contender alternative) {
        return row(title, figure(scenario, metric, RAFTHTTP), figure(scenario, metric, alternative));
    }

    private Spread figure(Scenario scenario, Metric metric, Contender contender) {
        return results.table(scenario.toString()).get(metric.title(), contender.title());
    }

    private String goStore(String title, String figure, StoreKind alternative) {
        return store(title, Results.GO_STORE, figure, GO_SIDECAR, alternative);
    }

    private String store(String title, String name, String figure, StoreKind ours, StoreKind alternative) {
        Table table = results.table(name);
        return row(title, table.get(figure, ours.title()), table.get(figure, alternative.title()));
    }

    private static String row(String title, Spread ours, Spread theirs) {
        return Lines.format("| %s | %s | %s | %s |\n", title, ours, theirs, ours.dividedBy(theirs));
    }
}
