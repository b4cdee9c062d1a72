package dev.rafthttp.bench.report;

import static dev.rafthttp.bench.compare.Contender.ETCD;
import static dev.rafthttp.bench.compare.Contender.GRPC;
import static dev.rafthttp.bench.compare.Contender.RAFTHTTP;
import static dev.rafthttp.bench.compare.Scenario.MIXED;
import static dev.rafthttp.bench.compare.Scenario.PACED;
import static dev.rafthttp.bench.compare.Scenario.THROUGHPUT_128;
import static dev.rafthttp.bench.compare.Scenario.THROUGHPUT_1M;
import static dev.rafthttp.bench.measure.Metric.MEGABYTES;
import static dev.rafthttp.bench.measure.Metric.MESSAGES;
import static dev.rafthttp.bench.measure.Metric.P99;
import static dev.rafthttp.bench.measure.Metric.RESIDENT;

import dev.rafthttp.bench.compare.Scenario;
import dev.rafthttp.bench.failover.ClusterKind;
import dev.rafthttp.bench.failover.Fault;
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
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** The README's tables of headline figures. Their rows are fixed, whichever side wins. */
record Summary(Results results) {
    static final String README = "README.md";

    private static final String OPENING = "<!--benchmarks-->\n";
    private static final String CLOSING = "<!--/benchmarks-->";

    /** Returns the README with its tables replaced. */
    String render() throws IOException {
        String page = Files.readString(Checkout.resolve(README));
        int start = page.indexOf(OPENING);
        int end = page.indexOf(CLOSING);
        if (start < 0 || end < start) {
            throw new IllegalStateException("missing or unterminated section " + OPENING.strip() + " in " + README);
        }
        return page.substring(0, start) + OPENING + "\n" + tables() + "\n" + page.substring(end);
    }

    private String tables() {
        return "| With mutual TLS, over loopback | rafthttp | grpc-java | etcd's transport (Go) |\n"
                + "|---|---:|---:|---:|\n"
                + row("Messages/s, 128 B entries", THROUGHPUT_128, MESSAGES)
                + row("MB/s, 1 MiB entries", THROUGHPUT_1M, MEGABYTES)
                + row("p99 latency of heartbeats on a saturated link, µs", MIXED, P99)
                + row("Peak resident memory, MiB", PACED, RESIDENT)
                + "\n| A replicated service, no TLS | MicroRaft on rafthttp | SOFAJRaft | Apache Ratis |\n"
                + "|---|---:|---:|---:|\n"
                + failoverRow()
                + storeRow("Durable writes/s, 64 writers, loopback", Results.groups(1), Page.WRITES)
                + storeRow("The same with a round trip of 10 ms", Results.ROUND_TRIPS, "10 ms, " + Page.WRITES)
                + "\nMedians on two cores. A bold figure beat every round of the others.\n";
    }

    private String failoverRow() {
        Table table = results.table(Results.FAILOVER);
        List<Spread> figures = Stream.of(ClusterKind.MICRORAFT, ClusterKind.SOFAJRAFT, ClusterKind.RATIS)
                .map(cluster -> table.get(cluster.title(), Fault.KILL.title()))
                .toList();
        return medianRow("Failover after `kill -9`, ms", Better.LOWER, figures);
    }

    /** Leaves the last cell empty, because the write benchmark lacks Ratis. */
    private String storeRow(String title, String tableName, String row) {
        Table table = results.table(tableName);
        List<Spread> figures = Stream.of(StoreKind.MICRORAFT_GROUPS, StoreKind.SOFAJRAFT)
                .map(store -> table.get(row, store.title()))
                .toList();
        return medianRow(title, Better.HIGHER, figures).strip() + " |\n";
    }

    private String row(String title, Scenario scenario, Metric metric) {
        Table table = results.table(scenario.toString());
        List<Spread> figures = Stream.of(RAFTHTTP, GRPC, ETCD)
                .map(contender -> table.get(metric.title(), contender.title()))
                .toList();
        return medianRow(title, Better.of(metric), figures);
    }

    static String medianRow(String title, Better better, List<Spread> figures) {
        return figures.stream()
                .map(figure -> median(figure, better, figures))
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
}
