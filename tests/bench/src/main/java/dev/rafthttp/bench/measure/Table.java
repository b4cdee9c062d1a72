package dev.rafthttp.bench.measure;

import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** The values that one benchmark measured in each round, with a row per figure and a column per contender. */
public final class Table {
    /** The row for {@link Host}. It is summarized by {@link #disturbance} instead of being printed. */
    static final String STEAL = "steal time, %";

    private final Map<Cell, List<Double>> cells = new LinkedHashMap<>();

    /** The position of a figure. */
    public record Cell(String row, String column) {}

    /** A further column, which divides one column by another. */
    public record Ratio(String dividend, String divisor) {}

    /** Adds the value of one round. */
    public void add(String row, String column, double value) {
        cells.computeIfAbsent(new Cell(row, column), cell -> new ArrayList<>()).add(value);
    }

    public Map<Cell, List<Double>> cells() {
        return Collections.unmodifiableMap(cells);
    }

    /**
     * Returns a figure.
     *
     * @throws IllegalStateException if it was not measured
     */
    public Spread get(String row, String column) {
        return find(row, column)
                .orElseThrow(() -> new IllegalStateException("missing result '" + row + "' for '" + column + "'"));
    }

    private Optional<Spread> find(String row, String column) {
        return Optional.ofNullable(cells.get(new Cell(row, column))).map(Spread::of);
    }

    /** Returns a warning if the figures include disturbed measurements. */
    public Optional<String> disturbance() {
        List<Double> steal = cells.entrySet().stream()
                .filter(cell -> cell.getKey().row().equals(STEAL))
                .flatMap(cell -> cell.getValue().stream())
                .toList();
        long disturbed = steal.stream()
                .filter(percent -> percent > Host.MAX_STEAL_PERCENT)
                .count();
        if (disturbed == 0) {
            return Optional.empty();
        }
        return Optional.of(Lines.format(
                "*The host withheld more than %d %% of the CPU (up to %.1f %%) in %d of these %d measurements.*",
                Host.MAX_STEAL_PERCENT, Collections.max(steal), disturbed, steal.size()));
    }

    /** Returns the table as Markdown, with those of the ratios whose columns it contains. */
    public String markdown(String title, List<Ratio> candidates) {
        List<String> columns =
                cells.keySet().stream().map(Cell::column).distinct().toList();
        List<Ratio> ratios = candidates.stream()
                .filter(ratio -> columns.contains(ratio.dividend()) && columns.contains(ratio.divisor()))
                .toList();
        String header =
                line(title, columns.stream(), ratios.stream().map(ratio -> ratio.dividend() + " ÷ " + ratio.divisor()));
        String rule = "|---|" + "---:|".repeat(columns.size() + ratios.size()) + "\n";
        String rows = cells.keySet().stream()
                .map(Cell::row)
                .distinct()
                .filter(row -> !row.equals(STEAL))
                .map(row -> line(
                        row,
                        columns.stream().map(column -> text(row, column)),
                        ratios.stream().map(ratio -> text(row, ratio))))
                .collect(Collectors.joining());
        return header
                + rule
                + rows
                + disturbance().map(warning -> "\n" + warning + "\n").orElse("");
    }

    private String text(String row, String column) {
        return find(row, column).map(Spread::toString).orElse("");
    }

    private String text(String row, Ratio ratio) {
        return find(row, ratio.divisor())
                .filter(divisor -> divisor.rounds() > 1 && divisor.median() > 0)
                .flatMap(divisor -> find(row, ratio.dividend()).map(dividend -> dividend.dividedBy(divisor)))
                .orElse("");
    }

    private static String line(String heading, Stream<String> values, Stream<String> ratios) {
        return Stream.concat(values, ratios).collect(Collectors.joining(" | ", "| " + heading + " | ", " |\n"));
    }
}
