package dev.rafthttp.chaos;

import com.google.gson.Gson;
import java.util.Comparator;
import java.util.HashMap;
import java.util.Map;
import java.util.stream.Stream;

/**
 * Counts the messages that a cluster's safety checkers have judged. The count is a lower bound, because a sidecar that
 * restarts loses what it has counted since its last report. Not thread-safe.
 */
final class SafetyEvidence {
    static final String INCOMPLETE = "the safety checker did not judge the messages of every member";

    /** The latest report of each member, by process. */
    private final Map<String, Map<String, Report>> reports = new HashMap<>();

    /** The counters of {@code GET /v1/safety}. */
    record Report(long messages, long checked) {
        static final Report NONE = new Report(0, 0);

        /** Parses a response. A checker that is turned off has seen nothing. */
        static Report of(Http.Response response) {
            return switch (response.status()) {
                case 200 -> new Gson().fromJson(response.body(), Report.class);
                case 403 -> NONE;
                default -> throw new TestFailure("the sidecar of " + response);
            };
        }

        private Report plus(Report other) {
            return new Report(messages + other.messages, checked + other.checked);
        }
    }

    /** @param process changes whenever the member's sidecar restarts */
    void add(String member, String process, Report report) {
        reports.computeIfAbsent(member, any -> new HashMap<>()).put(process, report);
    }

    /** Returns whether no checker has judged a message. */
    boolean isEmpty() {
        return busiest().checked == 0;
    }

    /** Returns whether every member ran a checker, and messages were judged. */
    boolean isComplete() {
        return !isEmpty() && totals().allMatch(total -> total.messages > 0);
    }

    /** A sum over the members would count a message twice, at its sender and at its receiver. */
    private Report busiest() {
        return totals().max(Comparator.comparingLong(Report::checked).thenComparingLong(Report::messages))
                .orElse(Report.NONE);
    }

    private Stream<Report> totals() {
        return reports.values().stream()
                .map(processes -> processes.values().stream().reduce(Report.NONE, Report::plus));
    }

    @Override
    public String toString() {
        Report total = busiest();
        if (total.messages == 0) {
            return "the checker judged no messages, because it is turned off or saw none";
        }
        if (total.checked == 0) {
            return "the checker judged none of %,d messages, because they lack Raft's fields".formatted(total.messages);
        }
        return "the checker judged at least %,d messages, of %,d counted".formatted(total.checked, total.messages);
    }
}
