package dev.rafthttp.safety;

import java.util.Collections;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;

/** Counts how often each history rule was evaluated, and records why some were not. Guarded by the checker's lock. */
final class Coverage {
    private final Map<SafetyProperty, Long> evaluations = new EnumMap<>(SafetyProperty.class);
    private final Set<Suspension> suspensions = EnumSet.noneOf(Suspension.class);

    /** A premise that is unknown, with the rules that depend on it. */
    enum Suspension {
        SEVERAL_GROUPS("all rules on messages, since a second Raft group appeared"),
        OUTSIDE_MEMBER("all rules on messages, since a member outside the test cluster took part"),
        MEMBERSHIP_CHANGE("election-quorum and commit-quorum, since the voters changed"),
        REPLACED_MEMBER("the rules on a member's earlier state, when it reconnected after the voters had changed"),
        UNSEEN_ELECTION(
                "election-quorum, commit-quorum and consistency-check, for a leader whose election was not seen"),
        SHARED_TERM("commit-quorum and consistency-check, for the entries of a term that may have had several leaders"),
        OLD_TERM("all rules on messages of terms before the last " + Elections.MAX_TERMS),
        EARLIER_DATA("commit-quorum and consistency-check, for entries from before the test cluster"),
        UNREADABLE_ENTRIES("consistency-check, up to entries or snapshots whose index or term cannot be read");

        private final String description;

        Suspension(String description) {
            this.description = description;
        }
    }

    Coverage() {
        Stream.of(SafetyProperty.values())
                .filter(SafetyProperty::needsHistory)
                .forEach(rule -> evaluations.put(rule, 0L));
    }

    void evaluated(SafetyProperty rule) {
        evaluations.merge(rule, 1L, Long::sum);
    }

    void suspend(Suspension reason) {
        suspensions.add(reason);
    }

    boolean has(Suspension reason) {
        return suspensions.contains(reason);
    }

    HistoryReport report(Violations violations) {
        return new HistoryReport(
                Collections.unmodifiableMap(new EnumMap<>(evaluations)),
                suspensions.stream().map(reason -> reason.description).toList(),
                violations.count(),
                violations.earliest());
    }
}
