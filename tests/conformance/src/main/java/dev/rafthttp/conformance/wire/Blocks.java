package dev.rafthttp.conformance.wire;

import com.github.luben.zstd.EndDirective;
import com.github.luben.zstd.ZstdCompressCtx;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.zip.CRC32C;

/** Encodes the blocks of one stream. Can also produce deliberately invalid blocks. Not thread-safe. */
public final class Blocks implements AutoCloseable {
    public static final int PLAIN = 0;
    public static final int SMALL = 1;
    public static final int LARGE = 2;

    /** Maximum decoded size of a {@link #SMALL} block. Other kinds are limited to {@link #MAX_BYTES}. */
    public static final int SMALL_BYTES = 16_384;

    public static final int MAX_BYTES = 131_072;

    static final int WINDOW_LOG = 20;

    private final boolean hasChecksums;
    private final CRC32C checksum = new CRC32C();
    private final ZstdCompressCtx zstd = new ZstdCompressCtx().setWindowLog(WINDOW_LOG);

    public Blocks(boolean hasChecksums) {
        this.hasChecksums = hasChecksums;
    }

    public static byte[] header(int kind, int length) {
        int fields = kind << 18 | length;
        return Arrays.copyOfRange(
                ByteBuffer.allocate(4).putInt(fields << 4 | fields % 13).array(), 1, 4);
    }

    public byte[] plain(byte[] frames) {
        return block(PLAIN, frames);
    }

    /** Returns a compressed block that shares its window with the preceding compressed blocks. */
    public byte[] compressed(int kind, byte[] frames) {
        ByteBuffer output = ByteBuffer.allocate(2 * MAX_BYTES);
        zstd.compressByteBufferStream(output, ByteBuffer.wrap(frames), EndDirective.FLUSH);
        return block(kind, Arrays.copyOf(output.array(), output.position()));
    }

    public byte[] block(int kind, byte[] payload) {
        byte[] block = Frames.join(header(kind, payload.length), payload);
        checksum.update(block);
        return hasChecksums
                ? Frames.join(
                        block,
                        ByteBuffer.allocate(4).putInt((int) checksum.getValue()).array())
                : block;
    }

    @Override
    public void close() {
        zstd.close();
    }
}
