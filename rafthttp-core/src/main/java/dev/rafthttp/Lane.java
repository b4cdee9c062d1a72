package dev.rafthttp;

import dev.rafthttp.raftpb.MessageType;

/** One of the three ways to a peer. */
public enum Lane {
    /** The msgappv2 stream: MsgApp, and in groups all types that carry data. etcd's {@code streamMsgAppV2}. */
    MSGAPP("msgapp"),
    /** The message stream: every type. etcd's {@code streamMessage}. */
    MESSAGE("message"),
    /**
     * One {@code POST /raft} per message: MsgSnap always, and other messages while no stream is attached. etcd's
     * {@code pipeline}.
     */
    PIPELINE("pipeline");

    private final String label;

    Lane(String label) {
        this.label = label;
    }

    /** The lane of a type of messages while all streams are attached. */
    public static Lane of(MessageType type) {
        return switch (type) {
            case MsgApp -> MSGAPP;
            case MsgSnap -> PIPELINE;
            default -> MESSAGE;
        };
    }

    /** The lane of a type of messages in a group. There is no fallback, so all of them keep their order. */
    public static Lane inGroup(MessageType type) {
        return type == MessageType.MsgApp || type == MessageType.MsgProp || type == MessageType.MsgSnap
                ? MSGAPP
                : MESSAGE;
    }

    /** The name in logs, metrics and JSON. */
    public String label() {
        return label;
    }
}
