package dev.rafthttp.bench.writes;

import dev.rafthttp.bench.measure.Lines;
import dev.rafthttp.bench.measure.Median;
import java.io.PrintWriter;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** Collects the samples of all rounds, and formats their medians as a Markdown table with a column per store. */
public final class WriteTable {
    private static final List<Ratio> RATIOS = List.of(
            new Ratio(StoreKind.GO_SIDECAR, StoreKind.GO_HAPROXY),
            new Ratio(StoreKind.GO_SIDECAR, StoreKind.GO_ETCD),
            new Ratio(StoreKind.GO_SIDECAR, StoreKind.GO_ETCD_MERGED),
            new Ratio(StoreKind.GO_SIDECAR, StoreKind.GO_SIDECAR_UNMERGED),
            new Ratio(StoreKind.HASHICORP_SIDECAR, StoreKind.HASHICORP_TCP),
            new Ratio(StoreKind.MICRORAFT, StoreKind.MICRORAFT_GRPC));

    private final String title;
    private final List<StoreKind> kinds;
    private final List<Ratio> ratios;
    private final PrintWriter progress;

    /** Per-round values by row and store. */
    private final Map<Row, Map<StoreKind, List<Double>>> rows = new LinkedHashMap<>();

    private final Map<StoreKind, Long> failedWrites = new EnumMap<>(StoreKind.class);

    private record Row(String phase, Figure figure) {}

    private record Ratio(StoreKind ours, StoreKind baseline) {}

    WriteTable(String title, List<StoreKind> kinds, PrintWriter progress) {
        this.title = title;
        this.kinds = List.copyOf(kinds);
        this.progress = progress;
        ratios = RATIOS.stream()
                .filter(ratio -> kinds.contains(ratio.ours()) && kinds.contains(ratio.baseline()))
                .toList();
    }

    /** Records the given figures of a sample as the results of one round. */
    void add(StoreKind kind, String phase, Sample sample, Figure... figures) {
        StringBuilder line = new StringBuilder(title + "; " + kind.title() + "; " + phase);
        for (Figure figure : figures) {
            Map<StoreKind, List<Double>> row =
                    rows.computeIfAbsent(new Row(phase, figure), first -> new EnumMap<>(StoreKind.class));
            Double value = sample.figures().get(figure);
            if (value != null) {
                row.computeIfAbsent(kind, first -> new ArrayList<>()).add(value);
                line.append("; ").append(figure.title()).append(": ").append(Lines.number(value));
            }
        }
        failedWrites.merge(kind, sample.failedWrites(), Long::sum);
        progress.println(line);
        progress.flush();
    }

    /**
     * Returns the median over all rounds.
     *
     * @throws IllegalArgumentException if the figure was not measured
     */
    public double median(StoreKind kind, String phase, Figure figure) {
        return Median.of(values(new Row(phase, figure), kind));
    }

    /**
     * Returns the table as Markdown. Ratios are computed within each round, so that changes in machine speed between
     * rounds do not affect them.
     */
    public String markdown() {
        StringBuilder table = new StringBuilder(line(
                title,
                kinds.stream().map(StoreKind::title),
                ratios.stream().map(ratio -> "÷ " + ratio.baseline().title())));
        table.append("|---|")
                .append("---:|".repeat(kinds.size() + ratios.size()))
                .append('\n');
        rows.forEach((row, byStore) -> {
            if (!byStore.isEmpty()) {
                table.append(line(
                        row.phase() + ": " + row.figure().title(),
                        kinds.stream().map(kind -> cell(row, kind)),
                        ratios.stream().map(ratio -> cell(row, ratio))));
            }
        });
        return table.append(line(
                        "Failed writes in all rounds",
                        kinds.stream().map(kind -> String.valueOf(failedWrites.get(kind))),
                        ratios.stream().map(ratio -> "")))
                .toString();
    }

    private static String line(String heading, Stream<String> values, Stream<String> ratios) {
        return "| " + heading + " | "
                + String.join(" | ", Stream.concat(values, ratios).toList()) + " |\n";
    }

    private String cell(Row row, StoreKind kind) {
        List<Double> values = values(row, kind);
        return values.isEmpty() ? "" : Lines.number(Median.of(values));
    }

    private String cell(Row row, Ratio ratio) {
        List<Double> ours = values(row, ratio.ours());
        List<Double> theirs = values(row, ratio.baseline());
        // Skip rounds whose baseline is zero. CPU time has a resolution of 10 ms, so HAProxy's startup time can be
        // reported as zero.
        List<Double> quotients = IntStream.range(0, Math.min(ours.size(), theirs.size()))
                .filter(round -> theirs.get(round) > 0)
                .mapToObj(round -> ours.get(round) / theirs.get(round))
                .toList();
        return quotients.isEmpty() ? "" : Lines.number(Median.of(quotients)) + " ×";
    }

    private List<Double> values(Row row, StoreKind kind) {
        return rows.getOrDefault(row, Map.of()).getOrDefault(kind, List.of());
    }
}
