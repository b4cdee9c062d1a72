package dev.rafthttp.conformance.wire;

import dev.rafthttp.raftpb.MessageType;

/** The two stream types between a pair of members. */
public enum StreamKind {
    /** Carries MsgApp messages in msgappv2 frames. */
    MSGAPP("/raft/stream/msgapp/", "/raft/stream/msgappv2"),
    /** Carries all other messages. */
    MESSAGE("/raft/stream/message/", "/raft/stream/message");

    private final String pullPrefix;
    private final String pushPath;

    StreamKind(String pullPrefix, String pushPath) {
        this.pullPrefix = pullPrefix;
        this.pushPath = pushPath;
    }

    /** Returns the request path in etcd's dialect. */
    public String pullPath(long reader) {
        return pullPrefix + Long.toHexString(reader);
    }

    /** Returns the request path in the push dialect. */
    public String pushPath() {
        return pushPath;
    }

    /** Returns the frame that keeps an idle stream alive. */
    public byte[] linkHeartbeat() {
        return switch (this) {
            case MSGAPP -> new byte[] {0};
            case MESSAGE ->
                Frames.message(RaftMessage.of(MessageType.MsgHeartbeat, 0, 0).bytes());
        };
    }
}
