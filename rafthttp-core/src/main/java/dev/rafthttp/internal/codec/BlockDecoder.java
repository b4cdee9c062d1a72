package dev.rafthttp.internal.codec;

import dev.rafthttp.Envelope;
import dev.rafthttp.internal.codec.BlockHeader.Kind;
import dev.rafthttp.internal.codec.FrameDecoder.FrameSink;
import dev.rafthttp.internal.error.CorruptFrameException;
import dev.rafthttp.internal.error.FrameTooLargeException;
import dev.rafthttp.internal.error.PeerUnreachableException;
import dev.rafthttp.internal.memory.MemoryBudget;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.spi.Compression;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Objects;
import java.util.Optional;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * Decodes a stream of blocks and passes their content to a frame decoder. A block's checksum is verified before any of
 * its bytes are decompressed or decoded, and its kind bounds its decompressed size.
 *
 * <p>Confined to the reading thread, except for {@link #close}.
 */
public final class BlockDecoder implements FrameDecoder {
    private static final ByteBuffer NONE = ByteBuffer.allocate(0);

    private final FrameDecoder frames;
    private final @Nullable CRC32C checksum;
    private final Runnable onMismatch;

    private final BlockBuffer payloads;
    private final BlockBuffer outputs;
    private final ByteBuffer header = ByteBuffer.allocate(BlockHeader.BYTES);
    private final PauseTrackingSink sink = new PauseTrackingSink();

    /**
     * The decompressor, or null if the stream is uncompressed. Guarded by this, so that it cannot be freed while it is
     * in use.
     */
    private final Compression.@Nullable Decompressor decompressor;

    /** Kind of the current block; null until its header has been read. */
    private @Nullable Kind kind;

    private ByteBuffer payload = NONE;

    /** Verified bytes that have not been decoded yet. */
    private ByteBuffer verified = NONE;

    /** Guarded by this. */
    private boolean closed;

    private long offset;
    private long blockOffset;

    /** The number of bytes decompressed during the current {@code decode} call. */
    private int decompressedBytes;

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
        this.onMismatch = onMismatch;
        checksum = hasChecksums ? new CRC32C() : null;
        payloads = new BlockBuffer(budget);
        outputs = new BlockBuffer(budget);
        decompressor = compression.map(Compression::newDecompressor).orElse(null);
    }

    @Override
    public void decode(ByteBuffer in, FrameSink out) {
        sink.next = out;
        decompressedBytes = 0;
        if (sink.isPaused) {
            sink.isPaused = false;
            decodeVerified();
        }
        while (!sink.isPaused && collect(in)) {
            boolean isLong = kind == Kind.COMPRESSED_LARGE || decompressedBytes > BlockHeader.MAX_FRAME_BYTES;
            if (isLong && !out.allowLongStep()) {
                return;
            }
            open();
            decodeVerified();
        }
    }

    private void decodeVerified() {
        frames.decode(verified, sink);
        if (!verified.hasRemaining()) {
            verified = NONE;
            payloads.release();
            outputs.release();
        }
    }

    /** Buffers input and returns whether the block is complete. */
    private boolean collect(ByteBuffer in) {
        if (kind == null) {
            if (!fill(header, in)) {
                return false;
            }
            begin(BlockHeader.get(header));
        }
        return fill(payload, in);
    }

    private boolean fill(ByteBuffer target, ByteBuffer in) {
        int count = Math.min(target.remaining(), in.remaining());
        target.put(target.position(), in, in.position(), count).position(target.position() + count);
        in.position(in.position() + count);
        offset += count;
        return !target.hasRemaining();
    }

    private void begin(int value) {
        blockOffset = offset - BlockHeader.BYTES;
        verified = NONE;
        if (!BlockHeader.isIntact(value)) {
            throw damaged("block header check failed");
        }
        Kind parsedKind = BlockHeader.kind(value);
        int length = BlockHeader.length(value);
        if (parsedKind == null) {
            throw corrupt("unknown block kind");
        }
        if (length == 0 || length > parsedKind.maxPayloadBytes) {
            throw corrupt("invalid block length " + length + ": expected 1 to " + parsedKind.maxPayloadBytes);
        }
        payload = payloads.acquire(length + (checksum == null ? 0 : BlockHeader.CHECKSUM_BYTES));
        kind = parsedKind;
    }

    private void open() {
        Kind opened = Objects.requireNonNull(kind);
        payload.flip();
        if (checksum != null) {
            int length = payload.limit() - BlockHeader.CHECKSUM_BYTES;
            checksum.update(header.flip());
            checksum.update(payload.slice(0, length));
            if (payload.getInt(length) != (int) checksum.getValue()) {
                throw damaged("block of " + length + " bytes does not match its checksum");
            }
            payload.limit(length);
        }
        kind = null;
        header.clear();
        verified = opened == Kind.PLAIN ? payload : decompress(opened.maxFrameBytes);
    }

    private synchronized ByteBuffer decompress(int limit) {
        if (closed) {
            throw new PeerUnreachableException("the stream has been closed");
        }
        if (decompressor == null) {
            throw corrupt("compressed block on an uncompressed stream");
        }
        // Allocate one extra byte in order to detect output that exceeds the limit.
        ByteBuffer output = outputs.acquire(limit + 1);
        try {
            decompressor.decompress(payload, output);
        } catch (IOException e) {
            throw new CorruptFrameException(blockOffset, "cannot decompress block: " + e.getMessage(), e);
        }
        if (!output.hasRemaining()) {
            throw new FrameTooLargeException(
                    "block at offset " + blockOffset + " decompresses to more than the limit of " + limit + " bytes");
        }
        decompressedBytes += output.position();
        return output.flip();
    }

    private CorruptFrameException damaged(String reason) {
        onMismatch.run();
        return corrupt(reason + " (corrupted in transit)");
    }

    private CorruptFrameException corrupt(String reason) {
        return new CorruptFrameException(blockOffset, reason);
    }

    @Override
    public boolean isAtFrameBoundary() {
        return header.position() == 0 && !verified.hasRemaining() && frames.isAtFrameBoundary();
    }

    /** Returns the offset in the block stream. Errors from the wrapped decoder report offsets in the frame stream. */
    @Override
    public long offset() {
        return offset;
    }

    @Override
    public synchronized void close() {
        frames.close();
        payloads.close();
        outputs.close();
        if (decompressor != null && !closed) {
            decompressor.close();
        }
        closed = true;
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
        public boolean reserve(long totalBytes) {
            isPaused = !Objects.requireNonNull(next).reserve(totalBytes);
            return !isPaused;
        }

        @Override
        public boolean allowLongStep() {
            isPaused = !Objects.requireNonNull(next).allowLongStep();
            return !isPaused;
        }
    }
}
