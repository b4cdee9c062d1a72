package dev.rafthttp.chaos;

import java.io.PrintStream;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/** Collects the results and prints them as a Markdown table. */
final class Table {
    private static final double MILLIS_PER_SECOND = 1e3;

    private final List<String> lines = new ArrayList<>();
    private final List<String> problems = new ArrayList<>();
    private final List<String> late = new ArrayList<>();
    private final List<String> safety = new ArrayList<>();

    void add(Kind kind, Scenario scenario, Outcome outcome) {
        lines.add("| %s | %s | %d | %,d | %d | %s | %.1f s | %.1f s |"
                .formatted(
                        kind.label(),
                        scenario.label(),
                        outcome.faults(),
                        outcome.acknowledged(),
                        outcome.lost(),
                        outcome.equal() ? "equal" : "DIFFERENT",
                        seconds(outcome.healthyAfter()),
                        seconds(outcome.longestPause())));
        if (!outcome.isSafe()) {
            problems.add(kind.label() + " " + scenario.label() + ": " + outcome.lost() + " acknowledged writes lost, "
                    + "replicas " + (outcome.equal() ? "equal" : "different"));
        }
        if (!outcome.recoveredInTime()) {
            late.add("%s %s: recovery took %.1f s (target: %d s)"
                    .formatted(
                            kind.label(),
                            scenario.label(),
                            seconds(outcome.healthyAfter()),
                            Outcome.HEALTHY_WITHIN.toSeconds()));
        }
    }

    /** Adds the safety checker's findings for all scenarios run on a cluster. */
    void add(Kind kind, SafetyLog found) {
        safety.add(kind.label() + ": " + found.violations().size() + " Raft safety violations");
        found.violations().forEach(line -> problems.add(kind.label() + ": " + line));
        if (!found.isComplete()) {
            problems.add(kind.label() + ": safety checker did not run on every member");
        }
    }

    /** Records a scenario that did not complete. */
    void addFailure(Kind kind, String description, Exception failure) {
        problems.add(kind.label() + " " + description + ": " + failure.getMessage());
    }

    void print(PrintStream out) {
        out.println();
        out.println("| cluster | scenario | faults | writes acknowledged | lost | replicas | healthy after |"
                + " longest pause |");
        out.println("|---|---|---|---|---|---|---|---|");
        lines.forEach(out::println);
        out.println();
        safety.forEach(out::println);
        late.forEach(description -> out.println("LATE: " + description));
        problems.forEach(problem -> out.println("PROBLEM: " + problem));
    }

    /**
     * Returns whether all scenarios completed without data loss or safety violations. Recovery times are ignored
     * because they depend on the machine.
     */
    boolean isSuccessful() {
        return problems.isEmpty();
    }

    static double seconds(Duration duration) {
        return duration.toMillis() / MILLIS_PER_SECOND;
    }
}
