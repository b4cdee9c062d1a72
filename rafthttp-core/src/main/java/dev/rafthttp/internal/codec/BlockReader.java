package dev.rafthttp.internal.codec;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.rafthttp.internal.codec.BlockHeader.Kind;
import dev.rafthttp.internal.error.CorruptFrameException;
import dev.rafthttp.internal.error.FrameTooLargeException;
import dev.rafthttp.internal.error.PeerException;
import dev.rafthttp.internal.memory.MemoryBudget;
import dev.rafthttp.spi.Compression;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Objects;
import java.util.Optional;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * Reads a sequence of blocks. A block's checksum is verified before any of its bytes are decompressed or returned, and
 * its kind bounds its decompressed size.
 *
 * <p>Confined to the reading thread, except for {@link #close}.
 */
public final class BlockReader implements AutoCloseable {
    private static final ByteBuffer NONE = ByteBuffer.allocate(0);

    private final @Nullable CRC32C checksum;
    private final Runnable onMismatch;

    private final BlockBuffer payloads;
    private final BlockBuffer outputs;
    private final ByteBuffer header = ByteBuffer.allocate(BlockHeader.BYTES);

    /**
     * The decompressor, or null if the stream is uncompressed. Guarded by this, so that it cannot be freed while it is
     * in use.
     */
    private final Compression.@Nullable Decompressor decompressor;

    /** Kind of the current block; null until its header has been read. */
    private @Nullable Kind kind;

    private ByteBuffer payload = NONE;

    @GuardedBy("this") private boolean closed;

    private long offset;
    private long blockOffset;

    /** @param onMismatch called for each block that was corrupted in transit */
    public BlockReader(
            boolean hasChecksums, Optional<Compression> compression, MemoryBudget budget, Runnable onMismatch) {
        this.onMismatch = onMismatch;
        checksum = hasChecksums ? new CRC32C() : null;
        payloads = new BlockBuffer(budget);
        outputs = new BlockBuffer(budget);
        decompressor = compression.map(Compression::newDecompressor).orElse(null);
    }

    /** Recycles the buffer that {@link #open} returned. */
    public void release() {
        payloads.release();
        outputs.release();
    }

    /** Returns the kind of the block that has been collected. */
    Kind kind() {
        return Objects.requireNonNull(kind);
    }

    /** Buffers input and returns whether the block is complete. */
    public boolean collect(ByteBuffer in) {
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

    /** Verifies the collected block, and returns its content. */
    public ByteBuffer open() {
        Kind opened = kind();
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
        return opened == Kind.PLAIN ? payload : decompress(opened.maxFrameBytes);
    }

    private synchronized ByteBuffer decompress(int limit) {
        if (closed) {
            throw PeerException.canceled("the stream has been closed");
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
        return output.flip();
    }

    private CorruptFrameException damaged(String reason) {
        onMismatch.run();
        return corrupt(reason + " (corrupted in transit)");
    }

    private CorruptFrameException corrupt(String reason) {
        return new CorruptFrameException(blockOffset, reason);
    }

    public boolean isAtBlockBoundary() {
        return header.position() == 0;
    }

    /** Returns the number of input bytes consumed. */
    public long offset() {
        return offset;
    }

    @Override
    public synchronized void close() {
        payloads.close();
        outputs.close();
        if (decompressor != null && !closed) {
            decompressor.close();
        }
        closed = true;
    }
}
