package dev.rafthttp.cli.attach;

import com.google.protobuf.ByteString;
import dev.rafthttp.admin.json.RoutedMessage;
import dev.rafthttp.internal.log.LogText;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.session.End;
import dev.rafthttp.session.FetchSnapshot;
import dev.rafthttp.session.FromNode;
import dev.rafthttp.session.RaftMessage;
import dev.rafthttp.session.Result;
import dev.rafthttp.session.SendSnapshot;
import dev.rafthttp.session.SnapshotOffer;
import dev.rafthttp.session.ToNode;
import dev.rafthttp.sidecar.session.SessionSocket;
import java.io.IOException;
import java.util.function.Consumer;
import java.util.function.Predicate;

/** Transfers the snapshots of one session, with their data in {@code snapshot.data}. Thread-safe; methods block. */
record InlineSnapshots(Dialer dialer, long session) {
    private static final int CHUNK_BYTES = 1 << 20;

    /** A received snapshot becomes one line, which takes several times its size in memory. */
    private static final int MAX_RECEIVED_BYTES = 16 << 20;

    /** @throws IOException unless the recipient's node accepts the snapshot */
    void send(RoutedMessage routed) throws IOException {
        ByteString data = routed.message().getSnapshot().getData();
        Message.Builder message = routed.message().toBuilder();
        if (!data.isEmpty()) {
            message.getSnapshotBuilder().clearData();
        }
        try (SessionSocket socket = dialer.dial()) {
            socket.write(FromNode.newBuilder()
                    .setSendSnapshot(SendSnapshot.newBuilder()
                            .setSession(session)
                            .setMessage(RaftMessage.newBuilder()
                                    .setMember(routed.to())
                                    .setGroup(routed.group())
                                    .setRaftpb(message.build().toByteString()))
                            .setInline(true)
                            .setSize(data.size())));
            for (int start = 0; start < data.size(); start += CHUNK_BYTES) {
                socket.write(FromNode.newBuilder()
                        .setChunk(data.substring(start, Math.min(data.size(), start + CHUNK_BYTES))));
            }
            socket.write(FromNode.newBuilder().setEnd(End.getDefaultInstance()));
            String error = read(socket, ToNode::hasResult).getResult().getError();
            if (!error.isEmpty()) {
                throw new IOException(error);
            }
        }
    }

    /**
     * Fetches an offered snapshot, passes it to the consumer, and then accepts it.
     *
     * @throws IOException if the transfer fails or the snapshot is rejected
     */
    void fetch(SnapshotOffer offer, Consumer<Message> consumer) throws IOException {
        Message.Builder message = Message.parseFrom(offer.getMessage().getRaftpb()).toBuilder();
        try (SessionSocket socket = dialer.dial()) {
            socket.write(FromNode.newBuilder()
                    .setFetchSnapshot(
                            FetchSnapshot.newBuilder().setSession(session).setId(offer.getId())));
            String error = rejection(offer, message);
            ByteString.Output data = ByteString.newOutput();
            Predicate<ToNode> isData = frame -> frame.hasChunk() || frame.hasEnd();
            for (ToNode frame = read(socket, isData); !frame.hasEnd(); frame = read(socket, isData)) {
                if (error.isEmpty()) {
                    frame.getChunk().writeTo(data);
                }
            }
            if (data.size() > 0) {
                message.getSnapshotBuilder().setData(data.toByteString());
            }
            if (error.isEmpty()) {
                consumer.accept(message.build());
            }
            socket.write(FromNode.newBuilder().setResult(Result.newBuilder().setError(error)));
            if (!error.isEmpty()) {
                throw new IOException(error);
            }
        }
    }

    /** Returns why a snapshot cannot be printed, or the empty string. */
    private static String rejection(SnapshotOffer offer, Message.Builder message) {
        if (offer.getSize() > MAX_RECEIVED_BYTES) {
            return "snapshot data of " + offer.getSize() + " bytes exceeds the limit of rafthttp attach ("
                    + LogText.size(MAX_RECEIVED_BYTES) + ")";
        }
        return offer.getSize() > 0 && !message.getSnapshot().getData().isEmpty()
                ? "rafthttp attach cannot print a snapshot with both snapshot.data and separate data"
                : "";
    }

    /** Returns the next expected frame, and skips unknown ones. */
    private static ToNode read(SessionSocket socket, Predicate<ToNode> isExpected) throws IOException {
        while (true) {
            ToNode frame = socket.read(ToNode.parser());
            if (frame.hasGoodbye()) {
                throw new IOException(frame.getGoodbye().getDetail());
            }
            if (isExpected.test(frame)) {
                return frame;
            }
        }
    }
}
