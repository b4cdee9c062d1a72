package dev.rafthttp.sidecarclient.internal;

import com.google.protobuf.ByteString;
import dev.rafthttp.Envelope;
import dev.rafthttp.MemberId;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.session.RaftMessage;
import java.io.IOException;
import java.net.ProtocolException;

/** Converts between Raft messages and the fields of frames. */
public final class Frames {
    private Frames() {}

    public static RaftMessage encode(Envelope envelope) {
        return RaftMessage.newBuilder()
                .setMember(envelope.peer().value())
                .setGroup(envelope.group())
                .setRaftpb(envelope.message().toByteString())
                .build();
    }

    public static Envelope decode(RaftMessage frame) throws IOException {
        return new Envelope(sender(frame), frame.getGroup(), Message.parseFrom(frame.getRaftpb()));
    }

    public static MemberId sender(RaftMessage frame) throws ProtocolException {
        if (frame.getMember() == 0) {
            throw new ProtocolException("the sidecar sent a message without a sender");
        }
        return new MemberId(frame.getMember());
    }

    /** Returns a MsgSnap with this data. An inline snapshot travels without its data, which follows in chunks. */
    public static Message withData(Message snapshot, ByteString data) {
        Message.Builder message = snapshot.toBuilder();
        if (!data.isEmpty()) {
            message.getSnapshotBuilder().setData(data);
        } else if (!snapshot.getSnapshot().getData().isEmpty()) {
            message.getSnapshotBuilder().clearData();
        }
        return message.build();
    }

    /** Limits a {@code uint64}, which Java may see as negative. */
    public static long atMost(long unsigned, long limit) {
        return Long.compareUnsigned(unsigned, limit) < 0 ? unsigned : limit;
    }
}
