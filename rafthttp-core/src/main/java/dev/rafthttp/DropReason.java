package dev.rafthttp;

/**
 * The reason for dropping a message. Every undelivered message is counted, either as dropped for one of these reasons
 * or as in doubt.
 */
public enum DropReason {
    /** The lane's queue was full or, for a snapshot, too many others were being sent to the peer. */
    QUEUE_FULL("queue_full"),
    /**
     * The message was still queued when its stream was lost, or when an earlier connection attempt or POST request
     * failed.
     */
    STREAM_LOST("stream_lost"),
    /** The last dial of the message's stream had failed, or its post could not connect, so nothing was written. */
    UNREACHABLE("unreachable"),
    /** The peer responded to the post with an error. */
    REJECTED("rejected"),
    /** The message exceeded the size limit of either the local member or the peer. */
    TOO_LARGE("too_large"),
    /**
     * The recipient was not a known peer. Messages addressed to the local member or to ID 0 are also dropped for this
     * reason.
     */
    UNKNOWN_PEER("unknown_peer"),
    /** The queue of received proposals was full, because Raft did not keep up. */
    PROPOSALS_FULL("proposals_full"),
    /** The group's backlog at the receiver was full, because its Raft node did not keep up. */
    BACKLOG_FULL("backlog_full"),
    /** The peer was removed, or the transport was closed, while the message was queued. */
    CLOSED("closed"),
    /** The {@code to} field did not match the receiving member. */
    TO_MISMATCH("to_mismatch"),
    /**
     * The {@code from} field did not match the sending member, and the message was not of a type that Raft forwards.
     */
    FROM_MISMATCH("from_mismatch"),
    /** The message originated from a member that was removed from the cluster. */
    FROM_REMOVED("from_removed"),
    /** The message's type is local to a Raft node, such as MsgHup, MsgBeat or MsgUnreachable. */
    LOCAL_TYPE("local_type"),
    /**
     * The message's type is not allowed on the stream or post that carried it. A msgapp stream carries only MsgApp,
     * plus MsgProp and MsgSnap if they belong to a group. A snapshot post carries only MsgSnap.
     */
    WRONG_LANE("wrong_lane"),
    /** The message's type is unknown, and the builder's {@code unknownTypes} option is disabled. */
    UNKNOWN_TYPE("unknown_type"),
    /** The encoded message was empty. */
    EMPTY("empty"),

    /** The message belongs to a group, but the peer does not support groups. */
    GROUPS_UNSUPPORTED("groups_unsupported"),

    /**
     * The message arrived while the transport was not accepting messages, for example because the Raft node was
     * detaching from its sidecar.
     */
    NO_NODE("no_node"),

    /** A sidecar could not parse a message from its node. */
    MALFORMED("malformed"),

    /**
     * The memory budget was exhausted. Messages for stalled recipients are dropped first, followed by messages in the
     * largest queues.
     */
    MEMORY_LIMIT("memory_limit");

    private final String label;

    DropReason(String label) {
        this.label = label;
    }

    /** Returns the name used in logs, metrics and JSON. */
    public String label() {
        return label;
    }
}
