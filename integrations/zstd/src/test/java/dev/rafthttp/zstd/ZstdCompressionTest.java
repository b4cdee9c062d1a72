package dev.rafthttp.zstd;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.github.luben.zstd.EndDirective;
import com.github.luben.zstd.ZstdCompressCtx;
import dev.rafthttp.spi.Compression;
import dev.rafthttp.spi.Compression.Compressor;
import dev.rafthttp.spi.Compression.Decompressor;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Random;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class ZstdCompressionTest {
    private final ZstdCompression zstd = new ZstdCompression();
    private final Compressor compressor = zstd.newCompressor();
    private final Decompressor decompressor = zstd.newDecompressor();
    private final Random random = new Random(1);

    @AfterEach
    void close() {
        compressor.close();
        decompressor.close();
        assertThat(zstd.nativeBytes()).isZero();
    }

    @ParameterizedTest
    @ValueSource(strings = {"heap", "slice", "read-only", "direct", "read-only direct"})
    void shouldRoundTripEachBlockForAllBufferTypes(String kind) throws IOException {
        for (int bytes : new int[] {1, 100, 16 << 10, 128 << 10}) {
            ByteBuffer block = randomBytes(bytes);
            ByteBuffer input = as(kind, block);

            ByteBuffer compressed = as(kind, compress(input, false));

            assertThat(decompress(compressed, bytes + 1)).isEqualTo(block);
            assertThat(input.hasRemaining()).isFalse();
            assertThat(compressed.hasRemaining()).isFalse();
        }
    }

    @Test
    void shouldShareHistoryAcrossBlocksUntilFrameEnds() throws IOException {
        ByteBuffer block = randomBytes(4 << 10);
        ByteBuffer stream = ByteBuffer.allocate(16 << 10).put(compress(block.duplicate(), false));

        ByteBuffer second = compress(block.duplicate(), true);
        assertThat(second.remaining()).isLessThan(50);
        ByteBuffer third = compress(block.duplicate(), true);
        assertThat(third.remaining()).isGreaterThan(block.remaining());

        assertThat(decompress(stream.put(second).put(third).flip(), 16 << 10).remaining())
                .isEqualTo(3 * block.remaining());
    }

    @Test
    void shouldRejectStreamWhenWindowExceedsLimit() {
        ByteBuffer stream = ByteBuffer.allocate(1 << 10);
        try (ZstdCompressCtx other = new ZstdCompressCtx().setWindowLog(21)) {
            other.compressByteBufferStream(stream, randomBytes(10), EndDirective.FLUSH);
        }

        assertThatThrownBy(() -> decompress(stream.flip(), 100))
                .isInstanceOf(IOException.class)
                .hasMessageContaining("too much memory");
    }

    /** Pre-1.0 zstd formats must be rejected, because their decoders ignore the window size limit. */
    @ParameterizedTest
    @ValueSource(bytes = {0x24, 0x25, 0x26, 0x27})
    void shouldRejectLegacyFormats(byte version) {
        byte[] stream = {version, (byte) 0xB5, 0x2F, (byte) 0xFD, 0, (byte) 0x88, 0x40, 0, 1, 'x'};

        assertThatThrownBy(() -> decompress(ByteBuffer.wrap(stream), 100))
                .isInstanceOf(IOException.class)
                .hasMessageContaining("Unknown frame descriptor");
    }

    @Test
    void shouldKeepNativeMemoryWithinStreamBudget() {
        assertThat(zstd.nativeBytes()).isBetween(3L << 20, (4L << 20) - 3 * (132 << 10));
    }

    private ByteBuffer randomBytes(int count) {
        byte[] bytes = new byte[count];
        random.nextBytes(bytes);
        return ByteBuffer.wrap(bytes);
    }

    private static ByteBuffer as(String kind, ByteBuffer bytes) {
        int before = kind.equals("slice") ? 5 : 0;
        int size = before + bytes.remaining();
        ByteBuffer whole = kind.endsWith("direct") ? ByteBuffer.allocateDirect(size) : ByteBuffer.allocate(size);
        ByteBuffer copy = whole.position(before).slice().put(bytes.duplicate()).flip();
        return kind.startsWith("read-only") ? copy.asReadOnlyBuffer() : copy;
    }

    private ByteBuffer compress(ByteBuffer input, boolean isLast) throws IOException {
        ByteBuffer output = ByteBuffer.allocate(Compression.maxCompressedBytes(input.remaining()));
        compressor.compress(input, output, isLast);
        return output.flip();
    }

    private ByteBuffer decompress(ByteBuffer input, int capacity) throws IOException {
        ByteBuffer output = ByteBuffer.allocate(capacity);
        decompressor.decompress(input, output);
        return output.flip();
    }
}
