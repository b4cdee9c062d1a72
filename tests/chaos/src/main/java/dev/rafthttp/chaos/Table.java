package dev.rafthttp.chaos;

import java.io.PrintStream;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/** Collects the results and prints the table shown in docs/design/cluster-tests.md. */
final class Table {
    private static final double MILLIS_A_SECOND = 1e3;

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
        if (!outcome.isPrompt()) {
            late.add("%s %s: healthy after %.1f s, expected %d s at most"
                    .formatted(
                            kind.label(),
                            scenario.label(),
                            seconds(outcome.healthyAfter()),
                            Outcome.HEALTHY_WITHIN.toSeconds()));
        }
    }

    /** Adds the safety checker's findings for all scenarios run on a cluster. */
    void add(Kind kind, SafetyLog found) {
        safety.add(kind.label() + ": " + found.violations().size() + " violations of Raft's safety");
        found.violations().forEach(line -> problems.add(kind.label() + ": " + line));
        if (!found.isWhole()) {
            problems.add(kind.label() + ": Raft's safety was not checked at each member");
        }
    }

    /** Records a scenario that did not complete. */
    void addFailure(Kind kind, String what, Exception failure) {
        problems.add(kind.label() + " " + what + ": " + failure.getMessage());
    }

    void print(PrintStream out) {
        out.println();
        out.println(
                "| cluster | scenario | faults | writes acknowledged | lost | replicas | healthy after | longest pause |");
        out.println("|---|---|---|---|---|---|---|---|");
        lines.forEach(out::println);
        out.println();
        safety.forEach(out::println);
        late.forEach(what -> out.println("LATE: " + what));
        problems.forEach(problem -> out.println("PROBLEM: " + problem));
    }

    /**
     * Returns whether all scenarios completed without data loss or safety violations. Recovery times are ignored
     * because they depend on the machine.
     */
    boolean isGood() {
        return problems.isEmpty();
    }

    static double seconds(Duration duration) {
        return duration.toMillis() / MILLIS_A_SECOND;
    }
}
