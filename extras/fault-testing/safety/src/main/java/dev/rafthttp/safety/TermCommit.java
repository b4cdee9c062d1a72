package dev.rafthttp.safety;

/**
 * The commit index of one term. Separate from {@link Term} so that log entries do not retain the votes of an evicted
 * term. Guarded by the checker's lock.
 */
final class TermCommit {
    private final long number;
    private final boolean isShared;
    private long commit;

    TermCommit(long number, boolean isShared) {
        this.number = number;
        this.isShared = isShared;
    }

    /** Returns whether the term can have other leaders, each with a commit index of its own. */
    boolean isShared() {
        return isShared;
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
