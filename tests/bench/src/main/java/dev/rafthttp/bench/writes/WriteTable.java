package dev.rafthttp.bench.writes;

import static dev.rafthttp.bench.writes.StoreKind.GO_ETCD;
import static dev.rafthttp.bench.writes.StoreKind.GO_SIDECAR;
import static dev.rafthttp.bench.writes.StoreKind.GO_SIDECAR_UNMERGED;
import static dev.rafthttp.bench.writes.StoreKind.HASHICORP_SIDECAR;
import static dev.rafthttp.bench.writes.StoreKind.HASHICORP_TCP;
import static dev.rafthttp.bench.writes.StoreKind.MICRORAFT;
import static dev.rafthttp.bench.writes.StoreKind.MICRORAFT_GROUPS;
import static dev.rafthttp.bench.writes.StoreKind.MICRORAFT_GRPC;
import static dev.rafthttp.bench.writes.StoreKind.SOFAJRAFT;

import dev.rafthttp.bench.measure.Host;
import dev.rafthttp.bench.measure.Lines;
import dev.rafthttp.bench.measure.Table;
import java.io.IOException;
import java.io.PrintWriter;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;

/** Collects the samples of all rounds in a {@link Table} with a column per store. */
public final class WriteTable {
    /** The pairs of stores that are worth comparing. */
    public static final List<Table.Ratio> RATIOS = List.of(
            ratio(GO_SIDECAR, GO_ETCD),
            ratio(GO_SIDECAR, GO_SIDECAR_UNMERGED),
            ratio(HASHICORP_SIDECAR, HASHICORP_TCP),
            ratio(MICRORAFT, MICRORAFT_GRPC),
            ratio(MICRORAFT_GROUPS, SOFAJRAFT));

    private final Host host;
    private final PrintWriter progress;
    private final Table table = new Table();
    private final Map<StoreKind, Long> failedWrites = new EnumMap<>(StoreKind.class);

    WriteTable(Host host, PrintWriter progress) {
        this.host = host;
        this.progress = progress;
    }

    private static Table.Ratio ratio(StoreKind dividend, StoreKind divisor) {
        return new Table.Ratio(dividend.title(), divisor.title());
    }

    /** Runs a measurement, and repeats it if the {@link Host} disturbed it. */
    <T> T measure(StoreKind kind, Host.Measurement<T> measurement) throws IOException, InterruptedException {
        return host.measure(table, kind.title(), measurement);
    }

    /** Records those of the figures that apply to the store as the results of one round. */
    void add(StoreKind kind, String phase, Sample sample, Figure... figures) {
        StringBuilder line = new StringBuilder(kind.title() + "; " + phase);
        for (Figure figure : figures) {
            Double value = sample.figures().get(figure);
            if (value != null) {
                table.add(phase + ": " + figure.title(), kind.title(), value);
                line.append("; ").append(figure.title()).append(": ").append(Lines.number(value));
            }
        }
        failedWrites.merge(kind, sample.failedWrites(), Long::sum);
        progress.println(line);
        progress.flush();
    }

    /** Adds the last row, and returns the table. */
    Table finish() {
        failedWrites.forEach(
                (kind, count) -> table.add("Failed writes in all rounds", kind.title(), count.doubleValue()));
        return table;
    }
}
