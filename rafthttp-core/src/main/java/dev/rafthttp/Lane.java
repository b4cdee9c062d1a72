package dev.rafthttp;

import dev.rafthttp.raftpb.MessageType;

/** One of the three paths to a peer, each with its own queue and connections. */
public enum Lane {
    /** The stream for MsgApp, and for MsgProp and MsgSnap in groups; etcd's {@code streamMsgAppV2}. */
    MSGAPP("msgapp"),
    /** The stream for all other messages; etcd's {@code streamMessage}. */
    MESSAGE("message"),
    /**
     * One {@code POST /raft} per message; etcd's {@code pipeline}. Carries MsgSnap, and other messages while no stream
     * is attached.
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
     * Returns the lane for a message type in a group. Groups never fall back to another lane, which preserves order.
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
