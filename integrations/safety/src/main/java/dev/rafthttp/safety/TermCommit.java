package dev.rafthttp.safety;

/**
 * The commit index of one term. Separate from {@link Term} so that log entries do not retain the votes of an evicted
 * term. Guarded by the checker's lock.
 */
final class TermCommit {
    private final long number;
    private long commit;

    TermCommit(long number) {
        this.number = number;
    }

    /** Returns the term number. */
    long number() {
        return number;
    }

    /** Returns the highest index known to be committed in this term. */
    long commit() {
        return commit;
    }

    /** Marks the leader's entries up to {@code index} as committed, including those not observed yet. */
    void recordCommit(long index) {
        commit = Math.max(commit, index);
    }
}
