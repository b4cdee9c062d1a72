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

/** Collects the numbers that the programs print in one scenario, and makes the scenario's rows of the table. */
public final class Comparison {

    /** What not every command, build and system measures. */
    private static final Set<Metric> OPTIONAL = Set.of(Metric.WIRE, Metric.RESIDENT, Metric.SIDECAR_RESIDENT);

    private final Scenario scenario;
    private final List<String> programs;

    /** For each program and number, the median of each round. */
    private final Map<Source, Map<Metric, List<Double>>> rounds = new HashMap<>();

    /** @param programs the programs in the order of the columns, this project's first; some may have no numbers here */
    public Comparison(Scenario scenario, List<String> programs) {
        this.scenario = scenario;
        this.programs = List.copyOf(programs);
    }

    /** The header of the table. */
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
     * Adds the lines of one run of a program.
     *
     * @throws IllegalArgumentException if no line has the numbers of the scenario
     */
    void add(String program, List<String> lines) {
        add(program, Carrier.RAFTHTTP, lines);
    }

    /**
     * Adds the lines of one run of ours.
     *
     * @param carrier the transport in process, or sidecars
     * @throws IllegalArgumentException if no line has the numbers of the scenario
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
                throw new IllegalArgumentException(
                        program + " printed no " + metric.title() + " in " + scenario + ": " + lines);
            }
            rounds.computeIfAbsent(new Source(program, carrier), source -> new EnumMap<>(Metric.class))
                    .computeIfAbsent(metric, name -> new ArrayList<>())
                    .add(Median.of(values));
        }
    }

    /** Makes a row for each number: the median of all rounds, and the median ratio of ours to each other program's. */
    public String rows() {
        return Row.of(scenario).stream().map(this::row).collect(Collectors.joining());
    }

    /** The median of a program's rounds. Empty if it has not taken part, or has not measured that. */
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

    /** {@code rafthttp 120, go 1,540}. */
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
     * The number in a program's column. Ours has separate numbers with sidecars; other programs have only one.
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

    /** @param carrier what carried the messages of ours; it has no meaning for other programs */
    private record Source(String program, Carrier carrier) {}
}
