package dev.rafthttp.cli.decode;

import dev.rafthttp.Envelope;
import dev.rafthttp.MemberId;
import dev.rafthttp.StreamType;
import dev.rafthttp.internal.codec.AbstractFrameDecoder;
import dev.rafthttp.internal.codec.BlockDecoder;
import dev.rafthttp.internal.codec.FrameDecoder;
import dev.rafthttp.internal.codec.FrameLimits;
import dev.rafthttp.internal.codec.GroupDecoder;
import dev.rafthttp.internal.codec.GroupFrames;
import dev.rafthttp.internal.codec.MessageDecoder;
import dev.rafthttp.internal.codec.MsgAppV2Decoder;
import dev.rafthttp.internal.error.CorruptFrameException;
import dev.rafthttp.internal.error.FrameTooLargeException;
import dev.rafthttp.internal.log.LogText;
import dev.rafthttp.internal.memory.MemoryBudget;
import dev.rafthttp.internal.protocol.Protocol;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.raftpb.MessageType;
import dev.rafthttp.spi.Compression;
import java.nio.ByteBuffer;
import java.util.Collection;
import java.util.Optional;

/**
 * Decodes the captured HTTP body of a stream or a snapshot, from its first byte. Holds at most one frame in memory. Not
 * thread-safe, and unusable after an exception.
 */
final class CaptureDecoder implements AutoCloseable {
    /** A placeholder sender for the envelopes of group frames. It is never passed to the listener. */
    private static final MemberId ANY_SENDER = new MemberId(1);

    private final FrameDecoder frames;

    /** Decodes the body: either {@link #frames} or a block decoder that wraps it. */
    private final FrameDecoder body;

    private final boolean snapshot;
    private final Listener listener;
    private final Sink sink = new Sink();
    private long frameOffset;
    private long snapshotBytes;

    /** Receives the frames on the decoding thread. Offsets and sizes are in bytes, after decompression. */
    interface Listener {
        /**
         * Receives a Raft message. If one frame encodes several repeated heartbeats, the frame size is reported with
         * the first heartbeat, and the others have size 0.
         *
         * @param group the unsigned group ID; 0 for the default group
         */
        void message(long offset, long size, long group, Message message);

        void linkHeartbeat(long offset, long size);

        /** Receives the location of the data that follows a snapshot message. Called by {@link CaptureDecoder#end}. */
        void snapshotData(long offset, long size);
    }

    private CaptureDecoder(FrameDecoder frames, FrameDecoder body, boolean snapshot, Listener listener) {
        this.frames = frames;
        this.body = body;
        this.snapshot = snapshot;
        this.listener = listener;
    }

    /**
     * Returns a decoder for a stream body.
     *
     * @param from the sender's member ID, which short msgappv2 frames omit; 0 if unknown
     * @param to the receiver's member ID; 0 if unknown
     * @param extensions the tokens of the response's {@code X-Rafthttp-Extensions} header; empty for etcd
     * @param compression the negotiated compression, if any
     */
    static CaptureDecoder ofStream(
            StreamType type,
            long from,
            long to,
            Collection<String> extensions,
            Optional<Compression> compression,
            Listener listener) {
        AbstractFrameDecoder plain = type == StreamType.MSGAPP
                ? new MsgAppV2Decoder(to, from, FrameLimits.DEFAULT)
                : new MessageDecoder(FrameLimits.DEFAULT);
        FrameDecoder frames = extensions.contains(Protocol.GROUPS)
                ? new GroupDecoder(plain, ANY_SENDER, GroupFrames.MAX_SLOTS)
                : plain;
        boolean checksums = extensions.contains(Protocol.CRC32C) || extensions.contains(Protocol.CRC32C_OPTIONAL);
        FrameDecoder body = checksums || compression.isPresent()
                ? new BlockDecoder(frames, checksums, compression, MemoryBudget.unlimited(), () -> {})
                : frames;
        return new CaptureDecoder(frames, body, false, listener);
    }

    /** Returns a decoder for the body of {@code POST /raft/snapshot}: a MsgSnap followed by the snapshot data. */
    static CaptureDecoder ofSnapshot(Listener listener) {
        FrameDecoder frames = new MessageDecoder(FrameLimits.DEFAULT);
        return new CaptureDecoder(frames, frames, true, listener);
    }

    /**
     * Consumes the next bytes of the body, which may be split anywhere.
     *
     * @throws CorruptFrameException if the bytes are not frames
     * @throws FrameTooLargeException if a frame is larger than the default message limit for this heap
     */
    public void decode(ByteBuffer bytes) {
        if (!isInSnapshotData()) {
            body.decode(bytes, sink);
        }
        if (isInSnapshotData()) {
            snapshotBytes += bytes.remaining();
            bytes.position(bytes.limit());
        }
    }

    /**
     * Marks the end of the body.
     *
     * @throws CorruptFrameException if the capture is truncated
     */
    public void end() {
        if (isInSnapshotData()) {
            listener.snapshotData(frameOffset, snapshotBytes);
        } else if (snapshot) {
            throw new CorruptFrameException(frames.offset(), "capture truncated in the snapshot message");
        } else if (!frames.isAtFrameBoundary()) {
            throw new CorruptFrameException(
                    frames.offset(), "capture truncated in the frame starting at offset " + frameOffset);
        } else if (!body.isAtFrameBoundary()) {
            throw new CorruptFrameException(body.offset(), "capture truncated in a block");
        }
    }

    private boolean isInSnapshotData() {
        return snapshot && frameOffset > 0;
    }

    /** Releases the decompressor's native memory. */
    @Override
    public void close() {
        body.close();
    }

    private final class Sink implements FrameDecoder.FrameSink {
        @Override
        public boolean message(Message message, int encodedBytes) {
            return emit(0, message);
        }

        @Override
        public boolean envelope(Envelope envelope, int encodedBytes) {
            return emit(envelope.group(), envelope.message());
        }

        private boolean emit(long group, Message message) {
            checkType(LogText.type(message));
            listener.message(frameOffset, frames.offset() - frameOffset, group, message);
            frameOffset = frames.offset();
            return !snapshot;
        }

        @Override
        public void linkHeartbeat() {
            checkType(MessageType.MsgHeartbeat.name());
            listener.linkHeartbeat(frameOffset, frames.offset() - frameOffset);
            frameOffset = frames.offset();
        }

        private void checkType(String type) {
            if (snapshot && !type.equals(MessageType.MsgSnap.name())) {
                throw new CorruptFrameException(0, "expected MsgSnap, but got " + type);
            }
        }
    }
}
