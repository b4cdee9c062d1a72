package dev.rafthttp.relay;

import static org.assertj.core.api.Assertions.assertThat;

import dev.rafthttp.internal.codec.BlockDecoder;
import dev.rafthttp.internal.codec.FrameDecoder;
import dev.rafthttp.internal.codec.FrameDecoder.FrameSink;
import dev.rafthttp.internal.error.CorruptFrameException;
import dev.rafthttp.internal.error.FrameTooLargeException;
import dev.rafthttp.internal.memory.MemoryBudget;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.testkit.Cost;
import dev.rafthttp.testkit.FuzzCorpus;
import dev.rafthttp.testkit.RandomChunks;
import dev.rafthttp.zstd.ZstdCompression;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.zip.CRC32;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ArgumentsSource;

/**
 * Fuzzes the block decoder with zstd enabled. The first input byte enables checksums. The decoder must throw only
 * documented exceptions, produce the same output regardless of chunking and pauses, and release all memory.
 */
public class BlockDecoderFuzzTest {
    /**
     * The allocation limit per input byte. It is high because 72 bytes of input can cause the 132 KiB buffer to be
     * reallocated, and each input is decoded twice.
     */
    private static final int ALLOCATED_PER_BYTE = 5_000;

    private static final ZstdCompression ZSTD = new ZstdCompression();

    private record Outcome(long bytes, long digest, int mismatches, String end) {}

    /** The Jazzer entry point, run by {@code .ci/fuzz}. */
    public static void fuzzerTestOneInput(byte[] input) {
        Cost.check(input, ALLOCATED_PER_BYTE, BlockDecoderFuzzTest::check);
    }

    @ParameterizedTest
    @ArgumentsSource(FuzzCorpus.class)
    void shouldDecodeConsistentlyForAnyInput(byte[] input) {
        fuzzerTestOneInput(input);
    }

    private static void check(byte[] input) {
        if (input.length == 0) {
            return;
        }
        boolean hasChecksums = input[0] % 2 != 0;
        byte[] stream = Arrays.copyOfRange(input, 1, input.length);
        assertThat(decode(hasChecksums, RandomChunks.of(stream), true))
                .isEqualTo(decode(hasChecksums, List.of(stream), false));
    }

    private static Outcome decode(boolean hasChecksums, List<byte[]> chunks, boolean pauses) {
        MemoryBudget budget = MemoryBudget.unlimited();
        Digest frames = new Digest(pauses);
        AtomicInteger mismatches = new AtomicInteger();
        String end;
        try (BlockDecoder decoder =
                new BlockDecoder(frames, hasChecksums, Optional.of(ZSTD), budget, mismatches::incrementAndGet)) {
            for (byte[] chunk : chunks) {
                ByteBuffer in = ByteBuffer.wrap(chunk);
                do {
                    frames.isPaused = false;
                    decoder.decode(in, frames);
                } while (frames.isPaused);
                assertThat(in.remaining()).isZero();
            }
            end = "at " + decoder.offset() + ", " + decoder.isAtFrameBoundary();
        } catch (CorruptFrameException | FrameTooLargeException documented) {
            end = documented.toString();
        }
        assertThat(budget.usedBytes()).isZero();
        assertThat(ZSTD.nativeBytes()).isZero();
        return new Outcome(frames.bytes, frames.digest.getValue(), mismatches.get(), end);
    }

    /** A frame decoder and sink that accepts arbitrary bytes and hashes them. */
    private static final class Digest implements FrameDecoder, FrameSink {
        private static final int FRAME_BYTES = 500;

        /** The output size limit. It bounds the run time, because a few input bytes can expand to 128 KiB. */
        private static final int MAX_BYTES = 4 << 20;

        private final CRC32 digest = new CRC32();
        private final boolean pauses;
        private long bytes;
        private boolean isPaused;

        Digest(boolean pauses) {
            this.pauses = pauses;
        }

        @Override
        public void decode(ByteBuffer in, FrameSink out) {
            while (in.hasRemaining()) {
                int count = Math.min(FRAME_BYTES, in.remaining());
                digest.update(in.array(), in.arrayOffset() + in.position(), count);
                in.position(in.position() + count);
                bytes += count;
                if (bytes > MAX_BYTES) {
                    throw new FrameTooLargeException("output limit reached");
                }
                if (!out.message(Message.getDefaultInstance(), count)) {
                    return;
                }
            }
        }

        @Override
        public boolean message(Message message, int encodedBytes) {
            isPaused = pauses && digest.getValue() % 2 == 0;
            return !isPaused;
        }

        @Override
        public void linkHeartbeat() {}

        @Override
        public boolean isAtFrameBoundary() {
            return true;
        }

        @Override
        public long offset() {
            return bytes;
        }

        @Override
        public void close() {}
    }
}
