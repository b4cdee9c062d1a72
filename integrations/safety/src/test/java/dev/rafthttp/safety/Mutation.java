package dev.rafthttp.safety;

/** An error that the members of a {@link RaftModel} make, and what it violates first of all. */
enum Mutation {
    NONE(null),
    /** A member grants every vote, also after it has voted for another candidate. */
    DOUBLE_VOTE(SafetyProperty.SINGLE_VOTE),
    /** Two votes are enough to lead, also among five voters. */
    TWO_LEADERS(SafetyProperty.ELECTION_SAFETY),
    /** A member that restarts has lost its newest entries. */
    LOST_ENTRY(SafetyProperty.LEADER_COMPLETENESS),
    /** A member that restarts has another content in one of its entries. */
    REWRITTEN_ENTRY(SafetyProperty.LOG_MATCHING),
    /** A member that restarts has forgotten its last terms. */
    FORGOTTEN_TERM(SafetyProperty.CURRENT_TERM),
    /** A leader commits an entry when it has it, without waiting for others. */
    EARLY_COMMIT(SafetyProperty.LEADER_COMPLETENESS);

    private final SafetyProperty violated;

    Mutation(SafetyProperty violated) {
        this.violated = violated;
    }

    SafetyProperty violated() {
        return violated;
    }
}
