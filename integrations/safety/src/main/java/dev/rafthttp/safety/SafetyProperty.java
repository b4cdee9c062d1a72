package dev.rafthttp.safety;

import java.util.Locale;

/** What Raft promises, as its papers call it. docs/guides/safety-checker.md says how each property is checked. */
public enum SafetyProperty {
    /** A term has at most one leader. */
    ELECTION_SAFETY,
    /** A member votes for at most one candidate per term. */
    SINGLE_VOTE,
    /** A leader never changes or removes an entry of its own log. */
    LEADER_APPEND_ONLY,
    /** Entries with the same index and term are the same in all logs, and so are all entries before them. */
    LOG_MATCHING,
    /** A committed entry is in the logs of the leaders of all later terms. */
    LEADER_COMPLETENESS,
    /** A member has no entry of a term that it has not reached, which would show that its term went back. */
    CURRENT_TERM;

    /** The name in JSON and in metrics, such as {@code election-safety}. */
    public String label() {
        return name().toLowerCase(Locale.ROOT).replace('_', '-');
    }
}
