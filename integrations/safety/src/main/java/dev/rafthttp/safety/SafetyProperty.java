package dev.rafthttp.safety;

import java.util.List;
import java.util.Locale;
import java.util.stream.Stream;

/** Raft's safety properties, named as in the Raft paper. See docs/guides/safety-checker.md for how each is checked. */
public enum SafetyProperty {
    /** A term has at most one leader. */
    ELECTION_SAFETY,
    /** A member votes for at most one candidate per term. */
    SINGLE_VOTE,
    /** A leader never overwrites or deletes entries in its own log. */
    LEADER_APPEND_ONLY,
    /** If two logs contain an entry with the same index and term, they are identical up to and including that entry. */
    LOG_MATCHING,
    /** A committed entry is in the logs of the leaders of all later terms. */
    LEADER_COMPLETENESS,
    /** A member's term never decreases, so its log contains no entry with a term higher than its current term. */
    CURRENT_TERM;

    /**
     * Returns the property with the given {@link #label}.
     *
     * @throws IllegalArgumentException if there is none
     */
    public static SafetyProperty ofLabel(String label) {
        List<String> labels = Stream.of(values()).map(SafetyProperty::label).toList();
        if (!labels.contains(label)) {
            throw new IllegalArgumentException(
                    "unknown property " + label + " (supported: " + String.join(", ", labels) + ")");
        }
        return values()[labels.indexOf(label)];
    }

    /** Returns the name used in JSON and metrics, such as {@code election-safety}. */
    public String label() {
        return name().toLowerCase(Locale.ROOT).replace('_', '-');
    }
}
