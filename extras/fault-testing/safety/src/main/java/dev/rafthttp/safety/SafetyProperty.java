package dev.rafthttp.safety;

import java.util.List;
import java.util.Locale;
import java.util.stream.Stream;

/**
 * Raft's safety properties, and the rules on which they rest. Sections and figures are those of "In Search of an
 * Understandable Consensus Algorithm (Extended Version)". See docs/guides/safety-checker.md for how each is checked.
 */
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
    CURRENT_TERM,
    /** Before a member acts as the leader of a term, it has received a majority's votes of that term (section 5.2). */
    ELECTION_QUORUM,
    /**
     * A leader announces an entry as committed only if a majority has acknowledged that entry, or a later one, in the
     * entry's own term (sections 5.3 and 5.4.2).
     */
    COMMIT_QUORUM,
    /** A member does not vote for a candidate that lacks a committed entry which it acknowledged (section 5.4.1). */
    ELECTION_RESTRICTION,
    /**
     * A member keeps the committed entries that it acknowledged, or that it needed its own replica to commit, also
     * across a restart (figure 2).
     */
    DURABLE_LOG,
    /** After a restart, a member's term is not below one in which it voted or acknowledged entries (figure 2). */
    DURABLE_TERM,
    /** A follower acknowledges an index only if it has the leader's entries up to there (section 5.3). */
    CONSISTENCY_CHECK,
    /** A follower accepts entries only from the leader of its current term (section 5.1). */
    CURRENT_LEADER,
    /** No two members apply different entries at the same index (figure 3). */
    STATE_MACHINE_SAFETY;

    /** Returns whether the {@link HistoryChecker} checks this property. The {@link SafetyChecker} checks the others. */
    public boolean needsHistory() {
        return compareTo(ELECTION_QUORUM) >= 0;
    }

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
