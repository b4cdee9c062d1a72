package dev.rafthttp.internal.health;

/**
 * Whether a peer is down. A dot means that the state does not change, and CLOSE leads from every state to CLOSED, which
 * is final.
 *
 * <pre>
 *                 REACHED  DIALED_IN  PARTLY_REACHED  FAILED    DISCONNECTED  SILENCE  LONG_SILENCE
 * IDLE            UP       ONE_WAY    DEGRADED        DOWN      .             .        .
 * ONE_WAY         UP       .          DEGRADED        DEGRADED  IDLE          SILENT   .
 * UP              .        .          DEGRADED        DEGRADED  IDLE          SILENT   .
 * DEGRADED        UP       ONE_WAY    .               .         DOWN          SILENT   .
 * SILENT          UP       ONE_WAY    DEGRADED        .         DOWN          .        UNRESPONSIVE
 * UNRESPONSIVE    UP       ONE_WAY    DEGRADED        .         DOWN          .        .
 * DOWN            UP       ONE_WAY    DEGRADED        .         .             .        .
 * </pre>
 */
enum PeerState {
    /** There is no connection, but nothing has failed. */
    IDLE,
    /** The peer has dialed this member, whose own dials may still fail. Only in etcd's dialect. */
    ONE_WAY,
    UP,
    /** The peer is reachable, but a stream that this member dials has failed and not reopened. */
    DEGRADED,
    /** The open streams are silent. Raft is told, but the peer still counts as active. */
    SILENT,
    /** The open streams have been silent for so long that the peer counts as inactive. */
    UNRESPONSIVE,
    DOWN,
    /** The peer has been removed, or the transport closed. */
    CLOSED;

    /** What has been observed about the peer. */
    enum Signal {
        /** A stream that this member dials opened or was heard, or a post succeeded. */
        REACHED,
        /** The peer opened a stream for this member to write, or a silence ended on only such streams. */
        DIALED_IN,
        /** Either of those, while another stream that this member dials is still down. */
        PARTLY_REACHED,
        /** A dial failed, a dialed stream was lost, or a post to an inactive peer got no response. */
        FAILED,
        /** The last stream closed, or a post failed while there was none. */
        DISCONNECTED,
        /** See {@link FailureDetector#reportNanos}. */
        SILENCE,
        /** See {@link FailureDetector#inactiveNanos}. */
        LONG_SILENCE,
        CLOSE
    }

    PeerState next(Signal signal) {
        if (this == CLOSED) {
            return CLOSED;
        }
        return switch (signal) {
            case REACHED -> UP;
            case DIALED_IN -> this == UP ? UP : ONE_WAY;
            case PARTLY_REACHED -> DEGRADED;
            case FAILED ->
                switch (this) {
                    case IDLE -> DOWN;
                    case ONE_WAY, UP -> DEGRADED;
                    default -> this;
                };
            case DISCONNECTED -> this == IDLE || this == ONE_WAY || this == UP ? IDLE : DOWN;
            case SILENCE -> isActive() ? SILENT : this;
            case LONG_SILENCE -> this == SILENT ? UNRESPONSIVE : this;
            case CLOSE -> CLOSED;
        };
    }

    /** Returns whether the status shows the peer as active. */
    boolean isActive() {
        return this == ONE_WAY || this == UP || this == DEGRADED || this == SILENT;
    }

    /** Returns whether the log summarizes failures, instead of showing each. */
    boolean isOutage() {
        return this == DEGRADED || this == UNRESPONSIVE || this == DOWN;
    }
}
