package dev.rafthttp.conformance.wire;

import com.github.luben.zstd.EndDirective;
import com.github.luben.zstd.ZstdCompressCtx;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.zip.CRC32C;

/** Writes the blocks of one stream, which may be wrong on purpose. Not for several threads. */
public final class Blocks implements AutoCloseable {
    public static final int PLAIN = 0;
    public static final int SMALL = 1;
    public static final int LARGE = 2;

    /** The most bytes of frames in a block of the kind {@link #SMALL}, and in any other. */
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

    /** Compresses with the help of the compressed blocks before it. */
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
