package dev.rafthttp.conformance.wire;

import com.github.luben.zstd.ZstdDecompressCtx;
import com.github.luben.zstd.ZstdException;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.zip.CRC32C;

/** Decodes a stream of blocks into frame bytes. Throws on an invalid block and at end of stream. Not thread-safe. */
public final class BlockReader extends InputStream {
    private final DataInputStream in;
    private final boolean hasChecksums;
    private final boolean hasZstd;
    private final CRC32C checksum = new CRC32C();
    private final ZstdDecompressCtx zstd = new ZstdDecompressCtx().setLongMax(Blocks.WINDOW_LOG);
    private ByteBuffer frames = ByteBuffer.allocate(0);

    public BlockReader(InputStream in, boolean hasChecksums, boolean hasZstd) {
        this.in = new DataInputStream(in);
        this.hasChecksums = hasChecksums;
        this.hasZstd = hasZstd;
    }

    @Override
    public int read() throws IOException {
        return frames().get() & 0xFF;
    }

    @Override
    public int read(byte[] into, int offset, int length) throws IOException {
        int count = length == 0 ? 0 : Math.min(length, frames().remaining());
        frames.get(into, offset, count);
        return count;
    }

    private ByteBuffer frames() throws IOException {
        while (!frames.hasRemaining()) {
            byte[] header = new byte[3];
            in.readFully(header);
            int fields = ByteBuffer.allocate(4).put(1, header).getInt() >>> 4;
            int kind = fields >>> 18;
            byte[] payload = new byte[fields % (1 << 18)];
            require(Arrays.equals(header, Blocks.header(kind, payload.length)), "incorrect check bits in header");
            require(
                    payload.length > 0 && kind <= (hasZstd ? Blocks.LARGE : Blocks.PLAIN),
                    "unsupported block kind or empty payload (kind " + kind + ", payload size " + payload.length
                            + " bytes)");
            in.readFully(payload);
            checksum.update(header);
            checksum.update(payload);
            require(!hasChecksums || in.readInt() == (int) checksum.getValue(), "checksum mismatch");
            frames = kind == Blocks.PLAIN ? ByteBuffer.wrap(payload) : decompress(ByteBuffer.wrap(payload));
            require(
                    frames.remaining() <= (kind == Blocks.SMALL ? Blocks.SMALL_BYTES : Blocks.MAX_BYTES),
                    "decoded size exceeds the limit for block kind " + kind);
        }
        return frames;
    }

    private ByteBuffer decompress(ByteBuffer payload) throws IOException {
        ByteBuffer output = ByteBuffer.allocate(Blocks.MAX_BYTES + 1);
        try {
            while (payload.hasRemaining() && output.hasRemaining()) {
                zstd.decompressByteBufferStream(output, payload);
            }
        } catch (ZstdException e) {
            throw new IOException("invalid block: corrupt zstd data", e);
        }
        return output.flip();
    }

    private static void require(boolean holds, String reason) throws IOException {
        if (!holds) {
            throw new IOException("invalid block: " + reason);
        }
    }

    /** Releases the decompressor without closing the underlying stream. */
    @Override
    public void close() {
        zstd.close();
    }
}
