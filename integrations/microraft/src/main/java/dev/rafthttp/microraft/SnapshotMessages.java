package dev.rafthttp.microraft;

import com.google.protobuf.ByteString;
import dev.rafthttp.Envelope;
import dev.rafthttp.RaftCallback;
import dev.rafthttp.RaftTransport;
import dev.rafthttp.SnapshotSource;
import dev.rafthttp.microraft.internal.node.NodeMessage;
import dev.rafthttp.microraft.internal.node.Payload;
import dev.rafthttp.microraft.proto.MessageContext;
import dev.rafthttp.microraft.proto.SnapshotOffer;
import dev.rafthttp.raftpb.Message;
import io.microraft.model.message.InstallSnapshotRequest;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletionStage;

/**
 * Puts a run of a snapshot's chunks into a MsgSnap, and takes it out again. A large run travels as the data of a
 * snapshot upload, which the transport can resume. No method copies a chunk. Stateless.
 */
final class SnapshotMessages {
    /** A run of this size is uploaded. A smaller one is a message, which passes a proxy with a body limit of 1 MB. */
    private static final int LARGE_BYTES = 512 << 10;

    /** The limit for one chunk, because the state machine's copy and the rest of the snapshot need room too. */
    private static final long MAX_BYTES =
            Math.min(Integer.MAX_VALUE, Runtime.getRuntime().maxMemory() / 4);

    /** An upload is read into arrays that are small enough for any garbage collector to move. */
    private static final int READ_BYTES = 128 << 10;

    private SnapshotMessages() {}

    /** Adds the chunks of a snapshot, if it has any, to its converted offer. */
    static Message withChunks(Message offer, NodeMessage.Snapshot snapshot) throws IOException {
        if (snapshot.chunks().isEmpty()) {
            return offer;
        }
        List<ByteString> pieces = new ArrayList<>();
        for (Payload chunk : snapshot.chunks()) {
            if (snapshot.isRun()) {
                pieces.add(toBytes(chunk.bytes().size()));
            }
            pieces.add(chunk.bytes());
        }
        MessageContext.Builder context = contextOf(offer);
        context.getOfferBuilder().setChunkIndex(snapshot.firstChunk()).setRun(snapshot.isRun());
        return with(offer, context, ByteString.copyFrom(pieces));
    }

    static NodeMessage.Snapshot read(Message message, RaftpbMapping mapping) throws IOException {
        MessageContext.Builder context = contextOf(message);
        SnapshotOffer offer = context.getOffer();
        ByteString data = message.getSnapshot().getData();
        List<Payload> chunks =
                offer.getRun() ? chunksOf(data) : offer.hasChunkIndex() ? List.of(new Payload(data)) : List.of();
        if (Integer.toUnsignedLong(offer.getChunkIndex()) + chunks.size() > offer.getTotalChunks()) {
            throw new IOException("a snapshot of " + offer.getTotalChunks() + " chunks cannot have " + chunks.size()
                    + " from chunk " + Integer.toUnsignedString(offer.getChunkIndex()) + " on");
        }
        context.getOfferBuilder().clearChunkIndex();
        InstallSnapshotRequest request =
                (InstallSnapshotRequest) mapping.read(with(message, context, ByteString.EMPTY));
        return new NodeMessage.Snapshot(request, offer.getChunkIndex(), chunks, offer.getRun());
    }

    private static List<Payload> chunksOf(ByteString run) throws IOException {
        List<Payload> chunks = new ArrayList<>();
        DataInputStream in = new DataInputStream(run.newInput());
        for (int start = 0; start < run.size(); ) {
            int length = in.readInt();
            start += Integer.BYTES;
            if (length < 0 || length > run.size() - start) {
                throw new IOException("a snapshot chunk of " + length + " bytes exceeds its run of " + run.size());
            }
            in.skipNBytes(length);
            chunks.add(new Payload(run.substring(start, start + length)));
            start += length;
        }
        return chunks;
    }

    /**
     * Sends a MsgSnap without blocking.
     *
     * @param maxMessageBytes the recipient's message size limit, above which even a small run is uploaded
     * @return a stage that is incomplete while an upload lasts. The transport logs its failure
     */
    static CompletionStage<?> send(RaftTransport transport, Envelope envelope, long maxMessageBytes)
            throws IOException {
        Message whole = envelope.message();
        ByteString data = whole.getSnapshot().getData();
        if (data.isEmpty()
                || (data.size() < LARGE_BYTES
                        && whole.getSerializedSize() + Payload.FRAMING_BYTES <= maxMessageBytes)) {
            transport.send(envelope);
            return RaftCallback.ACCEPTED;
        }
        // Without its data, the message must be a valid offer. An empty run is, but a single chunk would just be empty.
        MessageContext.Builder context = contextOf(whole);
        if (!context.getOffer().getRun()) {
            data = toBytes(context.getOffer().getChunkIndex()).concat(data);
            context.getOfferBuilder().clearChunkIndex();
        }
        return transport.sendSnapshot(
                new Envelope(envelope.peer(), envelope.group(), with(whole, context, ByteString.EMPTY)),
                SnapshotSource.of(data));
    }

    /**
     * Returns the message that {@link #send} has split into an upload.
     *
     * @throws IOException if the message or the data is corrupt, or too large for the heap
     */
    static Message join(Message announcement, InputStream data, long size) throws IOException {
        if (size > MAX_BYTES) {
            throw new IOException(
                    "snapshot chunk of " + size + " bytes from member " + Long.toHexString(announcement.getFrom())
                            + " exceeds the limit of " + MAX_BYTES + " bytes (25% of the maximum heap size)");
        }
        MessageContext.Builder context = contextOf(announcement);
        if (!context.getOffer().getRun()) {
            context.getOfferBuilder().setChunkIndex(new DataInputStream(data).readInt());
        }
        return with(announcement, context, ByteString.readFrom(data, READ_BYTES));
    }

    private static ByteString toBytes(int number) {
        return ByteString.copyFrom(ByteBuffer.allocate(Integer.BYTES).putInt(0, number));
    }

    private static MessageContext.Builder contextOf(Message message) throws IOException {
        return MessageContext.parseFrom(message.getContext()).toBuilder();
    }

    private static Message with(Message message, MessageContext.Builder context, ByteString data) {
        Message.Builder changed = message.toBuilder().setContext(context.build().toByteString());
        if (data.isEmpty()) {
            changed.getSnapshotBuilder().clearData();
        } else {
            changed.getSnapshotBuilder().setData(data);
        }
        return changed.build();
    }
}
