package dev.rafthttp.bench.compare;

import dev.rafthttp.bench.link.Carrier;
import dev.rafthttp.bench.measure.Lines;
import dev.rafthttp.bench.measure.Median;
import dev.rafthttp.bench.measure.Metric;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalDouble;
import java.util.Set;
import java.util.stream.Collectors;

/** Collects the program results for one scenario and formats them as table rows. */
public final class Comparison {

    /** Metrics that are not available for every command, build or platform. */
    private static final Set<Metric> OPTIONAL = Set.of(Metric.WIRE, Metric.RESIDENT, Metric.SIDECAR_RESIDENT);

    private final Scenario scenario;
    private final List<String> programs;

    /** The median value of each round, keyed by program and metric. */
    private final Map<Source, Map<Metric, List<Double>>> rounds = new HashMap<>();

    /**
     * @param programs the program names in column order, starting with rafthttp; may include programs that skip this
     *     scenario
     */
    public Comparison(Scenario scenario, List<String> programs) {
        this.scenario = scenario;
        this.programs = List.copyOf(programs);
    }

    /** Returns the table header. */
    public static String header(List<String> programs) {
        StringBuilder header = new StringBuilder("| scenario | " + programs.get(0) + " |");
        StringBuilder rule = new StringBuilder("|---|---|");
        for (String other : programs.subList(1, programs.size())) {
            header.append(' ').append(other).append(" | ratio |");
            rule.append("---|---|");
        }
        return header.append(" wire bytes per message |\n")
                .append(rule)
                .append("---|")
                .toString();
    }

    /**
     * Adds the output of one run.
     *
     * @throws IllegalArgumentException if a required metric is missing
     */
    void add(String program, List<String> lines) {
        add(program, Carrier.RAFTHTTP, lines);
    }

    /**
     * Adds the output of one run.
     *
     * @param carrier whether rafthttp ran in process or through sidecars
     * @throws IllegalArgumentException if a required metric is missing
     */
    public void add(String program, Carrier carrier, List<String> lines) {
        List<Metric> needed = Row.metrics(scenario, carrier);
        Set<Metric> metrics = EnumSet.copyOf(OPTIONAL);
        metrics.addAll(needed);
        for (Metric metric : metrics) {
            List<Double> values = lines.stream()
                    .map(metric::in)
                    .filter(value -> value.isPresent())
                    .map(value -> value.getAsDouble())
                    .toList();
            if (values.isEmpty() && OPTIONAL.contains(metric)) {
                continue;
            }
            if (values.isEmpty()) {
                throw new IllegalArgumentException(program + " did not report " + metric.title() + " for scenario "
                        + scenario + "; output: " + lines);
            }
            rounds.computeIfAbsent(new Source(program, carrier), source -> new EnumMap<>(Metric.class))
                    .computeIfAbsent(metric, name -> new ArrayList<>())
                    .add(Median.of(values));
        }
    }

    /**
     * Formats one table row per metric. Each row shows the median of every program over all rounds, and the median
     * ratio between rafthttp and each alternative.
     */
    public String rows() {
        return Row.of(scenario).stream().map(this::row).collect(Collectors.joining());
    }

    /** Returns the median over a program's rounds, or empty if the program did not report the metric. */
    public OptionalDouble median(String program, Carrier carrier, Metric metric) {
        return medianOf(
                rounds.getOrDefault(new Source(program, carrier), Map.of()).getOrDefault(metric, List.of()));
    }

    private String row(Row row) {
        StringBuilder cells = new StringBuilder("| " + row.title() + " | ");
        cells.append(number(medianOf(values(programs.get(0), row)))).append(" |");
        for (String other : programs.subList(1, programs.size())) {
            OptionalDouble ratio = ratio(other, row);
            cells.append(' ')
                    .append(number(medianOf(values(other, row))))
                    .append(" | ")
                    .append(ratio.isPresent() ? Lines.format("%.2f ×", ratio.getAsDouble()) : "")
                    .append(" |");
        }
        return cells.append(' ')
                .append(row.equals(Row.of(scenario).get(0)) ? wireBytes() : "")
                .append(" |\n")
                .toString();
    }

    /** Formats the wire bytes column, for example {@code rafthttp 120, go 1,540}. */
    private String wireBytes() {
        Row wire = new Row(scenario, Carrier.RAFTHTTP, Metric.WIRE);
        return programs.stream()
                .filter(program -> !values(program, wire).isEmpty())
                .map(program -> program + " " + number(medianOf(values(program, wire))))
                .collect(Collectors.joining(", "));
    }

    private OptionalDouble ratio(String other, Row row) {
        List<Double> ours = values(programs.get(0), row);
        List<Double> theirs = values(other, row);
        List<Double> ratios = new ArrayList<>();
        for (int i = 0; i < Math.min(ours.size(), theirs.size()); i++) {
            ratios.add(ours.get(i) / theirs.get(i));
        }
        return medianOf(ratios);
    }

    /**
     * Returns the values of a table cell, one per round. Only rafthttp runs with sidecars, so in a sidecar row the
     * other programs' cells show their regular results.
     */
    private List<Double> values(String program, Row row) {
        Source source = new Source(program, program.equals(programs.get(0)) ? row.carrier() : Carrier.RAFTHTTP);
        return rounds.getOrDefault(source, Map.of()).getOrDefault(row.metric(), List.of());
    }

    private static String number(OptionalDouble value) {
        if (value.isEmpty()) {
            return "";
        }
        double number = value.getAsDouble();
        return number < 100 ? Lines.format("%.2f", number) : Lines.format("%,.0f", number);
    }

    private static OptionalDouble medianOf(List<Double> values) {
        return values.isEmpty() ? OptionalDouble.empty() : OptionalDouble.of(Median.of(values));
    }

    /** Identifies the program that produced a result. The carrier is ignored for programs other than rafthttp. */
    private record Source(String program, Carrier carrier) {}
}
