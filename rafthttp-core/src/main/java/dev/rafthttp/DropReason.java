package dev.rafthttp;

/**
 * Why a message was dropped. Every message that is not delivered is counted under one of these reasons, or as in doubt.
 */
public enum DropReason {
    /** The lane's queue was full. */
    QUEUE_FULL("queue_full"),
    /** No stream was attached and the pipeline's queue was full. */
    NO_ROUTE("no_route"),
    /** It was queued when its stream was lost, or when the dial or post ahead of it failed. */
    STREAM_LOST("stream_lost"),
    /** There was no connection to the peer for its post, or for the stream of its group, so nothing of it was written. */
    UNREACHABLE("unreachable"),
    /** The peer responded to a {@code POST} with something other than success. */
    REFUSED("refused"),
    /** It was larger than this member or the peer allows. */
    TOO_LARGE("too_large"),
    /** The peer was paused, in either direction. */
    PAUSED("paused"),
    /** It was addressed to a member that is not a peer. */
    UNKNOWN_PEER("unknown_peer"),
    /** The queue of received proposals was full, because Raft is slower than its clients. */
    PROPOSALS_FULL("proposals_full"),
    /** It belongs to a group, and did not fit in the receiver's backlog, because that group's Raft is too slow. */
    BACKLOG_FULL("backlog_full"),
    /** The peer was removed or the transport closed while the message waited. */
    CLOSED("closed"),
    /** Its {@code to} is not the member that received it. */
    TO_MISMATCH("to_mismatch"),
    /** Its {@code from} is not the member that sent it, and Raft does not forward messages of its type. */
    FROM_MISMATCH("from_mismatch"),
    /** It is from a member that has been removed from the cluster. */
    FROM_REMOVED("from_removed"),
    /** Raft only sends its type to itself, such as MsgHup, MsgBeat and MsgUnreachable. */
    LOCAL_TYPE("local_type"),
    /**
     * It came on a stream or post for other types: a msgapp stream carries only MsgApp, in groups also MsgProp and MsgSnap, and the post of a snapshot only
     * MsgSnap.
     */
    WRONG_LANE("wrong_lane"),
    /** The number of its type is unknown, and unknown types are not enabled on the builder. */
    UNKNOWN_TYPE("unknown_type"),
    /** It has zero bytes. */
    EMPTY("empty"),

    /** It belongs to a group, and the peer takes none: it is etcd, a relay or a remote, or has groups disabled. */
    GROUPS_UNSUPPORTED("groups_unsupported"),

    /** It reached a sidecar whose node was detaching. */
    NO_NODE("no_node"),

    /** A node posted it to its sidecar, which could not parse it. */
    MALFORMED("malformed"),

    /** A node posted it to its sidecar while other posts used up the memory limit. */
    MEMORY_LIMIT("memory_limit"),

    /** A node posted a large MsgSnap, and its sidecar could not write it to the snapshot directory. */
    SPOOL_FAILED("spool_failed");

    private final String label;

    DropReason(String label) {
        this.label = label;
    }

    /** The name in logs, metrics and JSON. */
    public String label() {
        return label;
    }
}
