package dev.rafthttp;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import dev.rafthttp.raftpb.ConfChange;
import dev.rafthttp.raftpb.ConfChangeSingle;
import dev.rafthttp.raftpb.ConfChangeTransition;
import dev.rafthttp.raftpb.ConfChangeType;
import dev.rafthttp.raftpb.ConfChangeV2;
import dev.rafthttp.raftpb.HardState;
import org.junit.jupiter.api.Test;

/** Parses bytes encoded by go.etcd.io/raft 3.7.0. */
class RaftProtoTest {
    @Test
    void shouldParseHardState() throws InvalidProtocolBufferException {
        assertThat(HardState.parseFrom(ByteString.fromHex("0807100218ac02")))
                .isEqualTo(HardState.newBuilder()
                        .setTerm(7)
                        .setVote(2)
                        .setCommit(300)
                        .build());
    }

    @Test
    void shouldParseConfChange() throws InvalidProtocolBufferException {
        assertThat(ConfChange.parseFrom(ByteString.fromHex("080910031804220375726c")))
                .isEqualTo(ConfChange.newBuilder()
                        .setId(9)
                        .setType(ConfChangeType.ConfChangeAddLearnerNode)
                        .setNodeId(4)
                        .setContext(ByteString.copyFromUtf8("url"))
                        .build());
    }

    @Test
    void shouldParseConfChangeV2() throws InvalidProtocolBufferException {
        assertThat(ConfChangeV2.parseFrom(ByteString.fromHex("08021204080110031a0375726c")))
                .isEqualTo(ConfChangeV2.newBuilder()
                        .setTransition(ConfChangeTransition.ConfChangeTransitionJointExplicit)
                        .addChanges(ConfChangeSingle.newBuilder()
                                .setType(ConfChangeType.ConfChangeRemoveNode)
                                .setNodeId(3))
                        .setContext(ByteString.copyFromUtf8("url"))
                        .build());
    }
}
