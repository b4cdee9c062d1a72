package dev.rafthttp.internal.codec;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import dev.rafthttp.fixture.CountedDeflate;
import dev.rafthttp.fixture.TestMessages;
import dev.rafthttp.internal.codec.FrameDecoder.FrameSink;
import dev.rafthttp.internal.error.CorruptFrameException;
import dev.rafthttp.internal.error.FrameTooLargeException;
import dev.rafthttp.internal.memory.MemoryBudget;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.spi.Compression;
import dev.rafthttp.testkit.Seed;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.function.BooleanSupplier;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Decodes {@link BlockEncoder} output that has been fragmented or corrupted. */
class BlockDecoderTest {
    private static final long SEED = Seed.or(40);
    private static final int FLIPS = 10_000;

    private final Random random = new Random(SEED);
    private final CountedDeflate deflate = new CountedDeflate();
    private final MemoryBudget budget = MemoryBudget.unlimited();
    private final List<Message> received = new ArrayList<>();
    private boolean hasChecksums = true;
    private Optional<Compression> compression = Optional.empty();
    private BooleanSupplier pauses = () -> false;
    private boolean isPaused;
    private int mismatches;

    private final FrameSink sink = new FrameSink() {
        @Override
        public boolean message(Message message, int encodedBytes) {
            assertThat(isPaused).as("paused").isFalse();
            received.add(message);
            isPaused = pauses.getAsBoolean();
            return !isPaused;
        }

        @Override
        public void linkHeartbeat() {}
    };

    @AfterEach
    void assertNoLeaks() {
        assertThat(budget.usedBytes()).isZero();
        assertThat(deflate.nativeBytes()).isZero();
    }

    @ParameterizedTest
    @CsvSource({"true, false", "false, true", "true, true"})
    void shouldDeliverSameMessagesWhenInputIsSplitAndSinkPauses(boolean checksums, boolean compressed) {
        use(checksums, compressed);
        List<Message> sent = new ArrayList<>(messages(30, 100));
        sent.add(10, message(0, 300_000));
        sent.add(20, message(0, 20_000));
        byte[] stream = join(blocks(sent, 4));
        pauses = random::nextBoolean;

        for (int longest : new int[] {1, 7, 5_000, stream.length}) {
            received.clear();
            try (BlockDecoder decoder = decoder(budget)) {
                int at = 0;
                while (at < stream.length) {
                    int length = Math.min(1 + random.nextInt(longest), stream.length - at);
                    feed(decoder, ByteBuffer.wrap(stream, at, length));
                    at += length;
                }
                assertThat(decoder.isAtFrameBoundary()).isTrue();
                assertThat(decoder.offset()).isEqualTo(stream.length);
            }
            assertThat(received).as(Seed.howToRepeat(SEED)).isEqualTo(sent);
        }
    }

    @Test
    void shouldDeliverNothingUntilBlockIsComplete() {
        byte[] block = join(blocks(messages(3, 10), 3));
        try (BlockDecoder decoder = decoder(budget)) {
            for (int at = 0; at < block.length; at++) {
                assertThat(received).isEmpty();
                feed(decoder, ByteBuffer.wrap(block, at, 1));
                assertThat(decoder.isAtFrameBoundary()).isEqualTo(at == block.length - 1);
            }
        }
        assertThat(received).hasSize(3);
    }

    @ParameterizedTest
    @CsvSource({"0, 2", "0, 0", "1, 0"})
    void shouldDetectMissingOrRepeatedBlock(int first, int second) {
        List<Message> sent = messages(3, 10);
        List<byte[]> blocks = blocks(sent, 1);

        assertThatThrownBy(() -> decode(join(List.of(blocks.get(first), blocks.get(second)))))
                .isInstanceOf(CorruptFrameException.class)
                .hasMessageContaining("does not match its checksum");
        assertThat(received).isEqualTo(sent.subList(0, first == 0 ? 1 : 0));
        assertThat(mismatches).isOne();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void shouldDetectEveryBitFlipWhenChecksumsAreEnabled(boolean compressed) {
        use(true, compressed);
        List<Message> sent = messages(8, 150);

        assertThat(countUndetectedFlips(sent, join(blocks(sent, 2))))
                .as(Seed.howToRepeat(SEED))
                .isZero();
        assertThat(mismatches).as(Seed.howToRepeat(SEED)).isEqualTo(FLIPS);
    }

    @Test
    void shouldDeliverAlteredMessagesWhenChecksumsAreDisabled() {
        use(false, false);
        List<Message> sent = messages(8, 150);

        assertThat(countUndetectedFlips(sent, join(blocks(sent, 2)))).isGreaterThan(FLIPS / 2);
    }

    @Test
    void shouldYieldBeforeDecompressingLargeBlock() {
        use(true, true);
        ByteBuffer in = ByteBuffer.wrap(join(compressed(List.of(message(0, 100), message(1, 20_000)))));
        try (BlockDecoder decoder = decoder(budget)) {
            decoder.decode(in, onSelector());
            assertThat(received).hasSize(1);

            decoder.decode(in, sink);
            assertThat(received).hasSize(2);
        }
    }

    @Test
    void shouldYieldAfterDecompressingManySmallBlocks() {
        use(true, true);
        ByteBuffer in = ByteBuffer.wrap(join(compressed(messages(20, 15_000))));
        try (BlockDecoder decoder = decoder(budget)) {
            decoder.decode(in, onSelector());

            assertThat(received).hasSize(9);
        }
    }

    @Test
    void shouldYieldBeforeParsingLargeMessage() {
        ByteBuffer in = ByteBuffer.wrap(join(blocks(messages(1, 500_000), 1)));
        try (BlockDecoder decoder = decoder(budget)) {
            decoder.decode(in, onSelector());

            assertThat(received).isEmpty();
        }
    }

    @Test
    void shouldReleaseMemoryWhenLargeBlockIsComplete() {
        byte[] stream = join(blocks(messages(1, 100_000), 1));
        try (BlockDecoder decoder = decoder(budget)) {
            feed(decoder, ByteBuffer.wrap(stream, 0, 50_000));
            assertThat(budget.usedBytes()).isGreaterThan(100_000);

            feed(decoder, ByteBuffer.wrap(stream, 50_000, stream.length - 50_000));
            assertThat(budget.usedBytes()).isZero();
        }
    }

    @ParameterizedTest
    @CsvSource({
        "PLAIN, 0, expected 1 to 131072",
        "PLAIN, 131073, expected 1 to 131072",
        "COMPRESSED_SMALL, 16769, expected 1 to 16768",
        "COMPRESSED_SMALL, 1, compressed block on an uncompressed stream"
    })
    void shouldRejectBlockWhenHeaderIsInvalid(BlockHeader.Kind kind, int length, String reason) {
        use(false, false);
        ByteBuffer block = ByteBuffer.allocate(BlockHeader.BYTES + 1);
        BlockHeader.put(block, kind, length);

        assertThatThrownBy(() -> decode(block.array()))
                .isInstanceOf(CorruptFrameException.class)
                .hasMessageContaining(reason);
        assertThat(mismatches).isZero();
    }

    private void use(boolean checksums, boolean compressed) {
        hasChecksums = checksums;
        compression = compressed ? Optional.of(deflate) : Optional.empty();
    }

    /** Flips one random bit per trial and returns the number of trials in which an altered message was delivered. */
    private int countUndetectedFlips(List<Message> sent, byte[] stream) {
        int undetected = 0;
        for (int i = 0; i < FLIPS; i++) {
            byte[] corrupted = stream.clone();
            corrupted[random.nextInt(corrupted.length)] ^= (byte) (1 << random.nextInt(Byte.SIZE));
            received.clear();
            try {
                decode(corrupted);
            } catch (CorruptFrameException | FrameTooLargeException expected) {
                // Ignore the error. The messages that were delivered before it are checked below.
            }
            if (!received.equals(sent.subList(0, Math.min(received.size(), sent.size())))) {
                undetected++;
            }
        }
        return undetected;
    }

    private List<Message> messages(int count, int dataBytes) {
        return IntStream.range(0, count)
                .mapToObj(index -> message(index, dataBytes))
                .toList();
    }

    private Message message(int index, int dataBytes) {
        byte[] data = new byte[dataBytes];
        for (int at = 0; at < data.length; at++) {
            data[at] = (byte) random.nextInt(16);
        }
        Message.Builder message = TestMessages.app(index).toBuilder();
        message.getEntriesBuilder(0).setData(ByteString.copyFrom(data));
        return message.build();
    }

    /** Encodes messages as blocks. Every third block is left uncompressed. */
    private List<byte[]> blocks(List<Message> messages, int perBatch) {
        return blocks(messages, perBatch, 3);
    }

    private List<byte[]> compressed(List<Message> messages) {
        return blocks(messages, 1, Integer.MAX_VALUE);
    }

    private List<byte[]> blocks(List<Message> messages, int perBatch, int plainEvery) {
        List<byte[]> blocks = new ArrayList<>();
        FrameBuffer batch = new FrameBuffer();
        MessageEncoder frames = new MessageEncoder();
        try (BlockEncoder encoder = new BlockEncoder(hasChecksums, compression, MemoryBudget.unlimited())) {
            for (int from = 0; from < messages.size(); from += perBatch) {
                messages.subList(from, Math.min(from + perBatch, messages.size()))
                        .forEach(message -> frames.encode(message, batch));
                for (ByteBuffer piece = batch.next(); piece != null; piece = batch.next()) {
                    ByteBuffer block =
                            encoder.encode(piece, compression.isPresent() && (blocks.size() + 1) % plainEvery != 0);
                    blocks.add(Arrays.copyOf(block.array(), block.limit()));
                }
                batch.clear();
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return blocks;
    }

    private static byte[] join(List<byte[]> blocks) {
        ByteArrayOutputStream stream = new ByteArrayOutputStream();
        blocks.forEach(stream::writeBytes);
        return stream.toByteArray();
    }

    private BlockDecoder decoder(MemoryBudget memory) {
        return new BlockDecoder(
                new MessageDecoder(FrameLimits.DEFAULT), hasChecksums, compression, memory, () -> mismatches++);
    }

    private FrameDecoder.FrameSink onSelector() {
        return new FrameDecoder.FrameSink() {
            @Override
            public boolean message(Message message, int encodedBytes) {
                return sink.message(message, encodedBytes);
            }

            @Override
            public void linkHeartbeat() {}

            @Override
            public boolean allowLongStep() {
                return false;
            }
        };
    }

    private void decode(byte[] stream) {
        try (BlockDecoder decoder = decoder(budget)) {
            feed(decoder, ByteBuffer.wrap(stream));
        }
    }

    /** Decodes the input as a real reader would. Calls the decoder again after each pause, even if no input remains. */
    private void feed(BlockDecoder decoder, ByteBuffer in) {
        do {
            isPaused = false;
            decoder.decode(in, sink);
        } while (isPaused);
        if (in.hasRemaining()) {
            throw new AssertionError(in.remaining() + " bytes were not consumed");
        }
    }
}
