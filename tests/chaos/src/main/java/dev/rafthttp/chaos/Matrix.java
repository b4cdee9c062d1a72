package dev.rafthttp.chaos;

import java.io.PrintStream;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.stream.Collectors;

/** Collects the differential test results by scenario and store. Thread-safe. */
final class Matrix {
    private final List<Kind> kinds;
    private final List<Outage> rows = new ArrayList<>();
    private final Map<Cell, List<Verdict>> cells = new HashMap<>();

    private record Cell(Outage outage, Kind kind) {}

    Matrix(List<Kind> kinds) {
        this.kinds = kinds;
    }

    synchronized void addRow(Outage outage) {
        rows.add(outage);
    }

    /** Records an attempt. The last attempt determines the result. */
    synchronized void add(Outage outage, Kind kind, Verdict verdict) {
        cells.computeIfAbsent(new Cell(outage, kind), any -> new ArrayList<>()).add(verdict);
    }

    synchronized int attempts(Outage outage, Kind kind) {
        return verdicts(outage, kind).size();
    }

    synchronized boolean isInconclusive(Outage outage, Kind kind) {
        return last(verdicts(outage, kind)).isInconclusive();
    }

    /**
     * Returns whether all scenarios passed on all clusters. This includes the control cluster, where a failure means
     * that the scenario itself is flawed.
     */
    synchronized boolean isSuccessful() {
        return cells.values().stream().allMatch(verdicts -> last(verdicts).passed());
    }

    synchronized void print(PrintStream out) {
        out.println();
        out.println(line("scenario", Kind::label));
        out.println("|---".repeat(kinds.size() + 1) + "|");
        rows.forEach(outage -> out.println(line(outage.label(), kind -> cell(verdicts(outage, kind)))));
        out.println();
        out.println("Recovery times are measured from the end of the fault. n/a means that"
                + " the store does not support membership changes.");
        for (Outage outage : rows) {
            for (Kind kind : kinds) {
                List<Verdict> verdicts = verdicts(outage, kind);
                for (Verdict verdict : verdicts) {
                    if (!verdict.passed()) {
                        String severity = last(verdicts).passed() ? "REPEATED" : "PROBLEM";
                        out.println(severity + ": " + kind.label() + " " + outage.label() + ": " + verdict);
                    }
                }
            }
        }
    }

    private String line(String first, Function<Kind, String> cell) {
        return kinds.stream().map(cell).collect(Collectors.joining(" | ", "| " + first + " | ", " |"));
    }

    private static String cell(List<Verdict> verdicts) {
        if (verdicts.isEmpty()) {
            return "n/a";
        }
        if (!last(verdicts).passed()) {
            return "FAILED";
        }
        String result = last(verdicts).toleratedLateWrites() == 0 ? "pass" : "late writes";
        return "%s, %.1f s".formatted(result, Table.seconds(last(verdicts).healthyAfter()))
                + (verdicts.size() > 1 ? " (attempt " + verdicts.size() + ")" : "");
    }

    private List<Verdict> verdicts(Outage outage, Kind kind) {
        return cells.getOrDefault(new Cell(outage, kind), List.of());
    }

    private static Verdict last(List<Verdict> verdicts) {
        return verdicts.get(verdicts.size() - 1);
    }
}
