package dev.rafthttp.safety;

/** A bug to inject into a {@link RaftModel}, and the primary property that it violates. */
enum Mutation {
    NONE(null),
    /** A member grants votes even after voting for another candidate. */
    DOUBLE_VOTE(SafetyProperty.SINGLE_VOTE),
    /** Two votes form a quorum, even with five voters. */
    TWO_LEADERS(SafetyProperty.ELECTION_SAFETY),
    /** A member loses its latest entries on restart. */
    LOST_ENTRY(SafetyProperty.LEADER_COMPLETENESS),
    /** A member corrupts an entry on restart. */
    REWRITTEN_ENTRY(SafetyProperty.LOG_MATCHING),
    /** A member reverts to an earlier term on restart. */
    FORGOTTEN_TERM(SafetyProperty.CURRENT_TERM),
    /** A leader commits entries without waiting for a quorum. */
    EARLY_COMMIT(SafetyProperty.LEADER_COMPLETENESS);

    private final SafetyProperty violated;

    Mutation(SafetyProperty violated) {
        this.violated = violated;
    }

    SafetyProperty violated() {
        return violated;
    }
}
