package dev.rafthttp.internal.server;

import com.google.protobuf.UnknownFieldSet;
import dev.rafthttp.StreamType;
import dev.rafthttp.fixture.StreamBodies;
import dev.rafthttp.internal.codec.FrameBuffer;
import dev.rafthttp.internal.codec.FrameEncoder;
import dev.rafthttp.internal.codec.FrameLimits;
import dev.rafthttp.internal.codec.MessageEncoder;
import dev.rafthttp.internal.codec.MsgAppV2Encoder;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.raftpb.MessageType;

/** Encodes the frames of one stream from peer 2 to member 1. */
final class Frames {
    private final FrameEncoder encoder;
    private final StreamType type;

    Frames(StreamType type) {
        this.type = type;
        this.encoder = type == StreamType.MSGAPP
                ? new MsgAppV2Encoder(ReceivingMember.PEER.value(), ReceivingMember.ID.value(), FrameLimits.DEFAULT)
                : new MessageEncoder();
    }

    /** Returns a message of a type that this stream carries. */
    Message message(long index) {
        return message(type == StreamType.MSGAPP ? MessageType.MsgApp : MessageType.MsgHeartbeat, index);
    }

    static Message message(MessageType type, long index) {
        return Message.newBuilder()
                .setType(type)
                .setFrom(ReceivingMember.PEER.value())
                .setTo(ReceivingMember.ID.value())
                .setTerm(1)
                .setLogTerm(1)
                .setIndex(index)
                .setCommit(0)
                .build();
    }

    /** Returns a message with a type from a future Raft version. */
    static Message ofUnknownType() {
        UnknownFieldSet.Field type =
                UnknownFieldSet.Field.newBuilder().addVarint(99).build();
        return message(MessageType.MsgHup, 1).toBuilder()
                .clearType()
                .setUnknownFields(UnknownFieldSet.newBuilder()
                        .addField(Message.TYPE_FIELD_NUMBER, type)
                        .build())
                .build();
    }

    byte[] of(Message... messages) {
        FrameBuffer buffer = new FrameBuffer();
        for (Message message : messages) {
            encoder.encode(message, buffer);
        }
        return StreamBodies.bytes(buffer);
    }

    byte[] linkHeartbeats(int count) {
        FrameBuffer buffer = new FrameBuffer();
        for (int i = 0; i < count; i++) {
            encoder.encodeLinkHeartbeat(buffer);
        }
        return StreamBodies.bytes(buffer);
    }
}
