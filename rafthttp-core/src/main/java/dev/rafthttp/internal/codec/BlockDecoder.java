package dev.rafthttp.internal.codec;

import dev.rafthttp.Envelope;
import dev.rafthttp.internal.codec.BlockHeader.Kind;
import dev.rafthttp.internal.codec.FrameDecoder.FrameSink;
import dev.rafthttp.internal.memory.MemoryBudget;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.spi.Compression;
import java.nio.ByteBuffer;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Decodes a stream of blocks and passes their content to a frame decoder.
 *
 * <p>Confined to the reading thread, except for {@link #close}.
 */
public final class BlockDecoder implements FrameDecoder {
    private static final ByteBuffer NONE = ByteBuffer.allocate(0);

    private final FrameDecoder frames;
    private final BlockReader blocks;
    private final PauseTrackingSink sink = new PauseTrackingSink();

    /** Verified bytes that have not been decoded yet. */
    private ByteBuffer verified = NONE;

    /**
     * @param frames decodes the block contents; closed with this decoder
     * @param onMismatch called for each block that was corrupted in transit
     */
    public BlockDecoder(
            FrameDecoder frames,
            boolean hasChecksums,
            Optional<Compression> compression,
            MemoryBudget budget,
            Runnable onMismatch) {
        this.frames = frames;
        blocks = new BlockReader(hasChecksums, compression, budget, onMismatch);
    }

    @Override
    public void decode(ByteBuffer in, FrameSink out) {
        sink.next = out;
        int decompressedBytes = 0;
        if (sink.isPaused) {
            sink.isPaused = false;
            decodeVerified();
        }
        while (!sink.isPaused && blocks.collect(in)) {
            Kind kind = blocks.kind();
            boolean isLong = kind == Kind.COMPRESSED_LARGE || decompressedBytes > BlockHeader.MAX_FRAME_BYTES;
            if (isLong && !out.allowLongStep()) {
                return;
            }
            verified = blocks.open();
            decompressedBytes += kind == Kind.PLAIN ? 0 : verified.remaining();
            decodeVerified();
        }
    }

    private void decodeVerified() {
        frames.decode(verified, sink);
        if (!verified.hasRemaining()) {
            verified = NONE;
            blocks.release();
        }
    }

    @Override
    public boolean isAtFrameBoundary() {
        return blocks.isAtBlockBoundary() && !verified.hasRemaining() && frames.isAtFrameBoundary();
    }

    /** Returns the offset in the block stream. Errors from the wrapped decoder report offsets in the frame stream. */
    @Override
    public long offset() {
        return blocks.offset();
    }

    @Override
    public synchronized void close() {
        frames.close();
        blocks.close();
    }

    /** Forwards to the caller's sink and records whether it has paused decoding. */
    private static final class PauseTrackingSink implements FrameSink {
        private @Nullable FrameSink next;
        private boolean isPaused;

        @Override
        public boolean message(Message message, int encodedBytes) {
            isPaused = !Objects.requireNonNull(next).message(message, encodedBytes);
            return !isPaused;
        }

        @Override
        public boolean envelope(Envelope envelope, int encodedBytes) {
            isPaused = !Objects.requireNonNull(next).envelope(envelope, encodedBytes);
            return !isPaused;
        }

        @Override
        public void linkHeartbeat() {
            Objects.requireNonNull(next).linkHeartbeat();
        }

        @Override
        public boolean reserve(long totalBytes, int copiedBytes) {
            isPaused = !Objects.requireNonNull(next).reserve(totalBytes, copiedBytes);
            return !isPaused;
        }

        @Override
        public boolean allowLongStep() {
            isPaused = !Objects.requireNonNull(next).allowLongStep();
            return !isPaused;
        }
    }
}
