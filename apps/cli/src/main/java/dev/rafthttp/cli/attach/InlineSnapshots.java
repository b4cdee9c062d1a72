package dev.rafthttp.cli.attach;

import static dev.rafthttp.sidecarclient.internal.Connection.CHUNK_BYTES;

import com.google.protobuf.ByteString;
import dev.rafthttp.admin.json.RoutedMessage;
import dev.rafthttp.internal.log.LogText;
import dev.rafthttp.internal.memory.SnapshotMemory;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.session.End;
import dev.rafthttp.session.FromNode;
import dev.rafthttp.session.RaftMessage;
import dev.rafthttp.session.Result;
import dev.rafthttp.session.SendSnapshot;
import dev.rafthttp.session.SnapshotOffer;
import dev.rafthttp.session.ToNode;
import dev.rafthttp.session.Welcome;
import dev.rafthttp.sidecarclient.internal.Connection;
import dev.rafthttp.sidecarclient.internal.Endpoint;
import dev.rafthttp.sidecarclient.internal.Frames;
import dev.rafthttp.sidecarclient.internal.SnapshotChunks;
import java.io.IOException;
import java.io.OutputStream;
import java.util.function.Consumer;

/** Transfers the snapshots of one session, with their data in {@code snapshot.data}. Thread-safe; methods block. */
record InlineSnapshots(Endpoint endpoint, Welcome session) {
    /** A received snapshot becomes one line, which takes several times its size in memory. */
    private static final int MAX_RECEIVED_BYTES = 16 << 20;

    private static final SnapshotMemory MEMORY = new SnapshotMemory(MAX_RECEIVED_BYTES);

    /** @throws IOException unless the recipient's node accepts the snapshot */
    void send(RoutedMessage routed) throws IOException {
        ByteString data = routed.message().getSnapshot().getData();
        Message message = Frames.withData(routed.message(), ByteString.EMPTY);
        try (Connection connection = Connection.forTransfer(endpoint, JsonNode::failure)) {
            connection.open();
            connection.writeAndFlush(FromNode.newBuilder()
                    .setSendSnapshot(SendSnapshot.newBuilder()
                            .setSession(session.getSession())
                            .setMessage(RaftMessage.newBuilder()
                                    .setMember(routed.to())
                                    .setGroup(routed.group())
                                    .setRaftpb(message.toByteString()))
                            .setInline(true)
                            .setSize(data.size())));
            for (int start = 0; start < data.size(); start += CHUNK_BYTES) {
                connection.writeAndFlush(FromNode.newBuilder()
                        .setChunk(data.substring(start, Math.min(data.size(), start + CHUNK_BYTES))));
            }
            connection.writeAndFlush(FromNode.newBuilder().setEnd(End.getDefaultInstance()));
            String error =
                    connection.expect(ToNode.FrameCase.RESULT).getResult().getError();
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
        Message message = Message.parseFrom(offer.getMessage().getRaftpb());
        try (Connection connection = Connection.forTransfer(endpoint, JsonNode::failure)) {
            SnapshotChunks chunks = connection.fetch(session, offer);
            String error = rejection(chunks.size(), message);
            if (error.isEmpty()) {
                SnapshotMemory.Reservation reservation = MEMORY.reserve(chunks.size());
                try {
                    reservation.granted().toCompletableFuture().join();
                    ByteString data = chunks.readAll();
                    consumer.accept(data.isEmpty() ? message : Frames.withData(message, data));
                } finally {
                    reservation.release();
                }
            } else {
                chunks.transferTo(OutputStream.nullOutputStream());
            }
            connection.writeAndFlush(
                    FromNode.newBuilder().setResult(Result.newBuilder().setError(error)));
            if (!error.isEmpty()) {
                throw new IOException(error);
            }
        }
    }

    /** Returns why a snapshot cannot be printed, or the empty string. */
    private static String rejection(long size, Message message) {
        if (size > MAX_RECEIVED_BYTES) {
            return "snapshot data of " + size + " bytes exceeds the limit of rafthttp attach ("
                    + LogText.size(MAX_RECEIVED_BYTES) + ")";
        }
        return size > 0 && !message.getSnapshot().getData().isEmpty()
                ? "rafthttp attach cannot print a snapshot with both snapshot.data and separate data"
                : "";
    }
}
