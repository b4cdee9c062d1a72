package dev.rafthttp;

import dev.rafthttp.raftpb.MessageType;

/** One of the three paths to a peer, each with its own queue and connections. */
public enum Lane {
    /**
     * The stream for MsgApp; etcd's {@code streamMsgAppV2}. Also carries MsgProp and MsgSnap if they belong to a group.
     */
    MSGAPP("msgapp"),
    /** The stream for all other messages; etcd's {@code streamMessage}. */
    MESSAGE("message"),
    /**
     * Sends each message in its own {@code POST /raft} request; etcd's {@code pipeline}. Carries MsgSnap. In {@link
     * Dialect#ETCD}, it also carries other messages while no stream is attached.
     */
    PIPELINE("pipeline");

    private final String label;

    Lane(String label) {
        this.label = label;
    }

    /** Returns the lane for an ungrouped message of the given type, assuming that all streams are attached. */
    public static Lane of(MessageType type) {
        return switch (type) {
            case MsgApp -> MSGAPP;
            case MsgSnap -> PIPELINE;
            default -> MESSAGE;
        };
    }

    /**
     * Returns the lane for a grouped message of the given type. To preserve their order, grouped messages never fall
     * back to another lane.
     */
    public static Lane inGroup(MessageType type) {
        return type == MessageType.MsgApp || type == MessageType.MsgProp || type == MessageType.MsgSnap
                ? MSGAPP
                : MESSAGE;
    }

    /** Returns the name used in logs, metrics and JSON. */
    public String label() {
        return label;
    }
}
