package dev.rafthttp.conformance.wire;

/** The types of {@code raftpb.Message}, in the order of their numbers. */
public enum MessageType {
    MsgHup,
    MsgBeat,
    MsgProp,
    MsgApp,
    MsgAppResp,
    MsgVote,
    MsgVoteResp,
    MsgSnap,
    MsgHeartbeat,
    MsgHeartbeatResp,
    MsgUnreachable,
    MsgSnapStatus,
    MsgCheckQuorum,
    MsgTransferLeader,
    MsgTimeoutNow,
    MsgReadIndex,
    MsgReadIndexResp,
    MsgPreVote,
    MsgPreVoteResp,
    MsgStorageAppend,
    MsgStorageAppendResp,
    MsgStorageApply,
    MsgStorageApplyResp,
    MsgForgetLeader;

    /** Whether Raft sends the type only to itself. */
    public boolean isLocal() {
        return switch (this) {
            case MsgHup,
                    MsgBeat,
                    MsgUnreachable,
                    MsgSnapStatus,
                    MsgCheckQuorum,
                    MsgStorageAppend,
                    MsgStorageAppendResp,
                    MsgStorageApply,
                    MsgStorageApplyResp,
                    MsgForgetLeader -> true;
            default -> false;
        };
    }
}
