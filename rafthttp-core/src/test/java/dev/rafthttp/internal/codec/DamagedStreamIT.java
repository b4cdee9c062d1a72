package dev.rafthttp.internal.codec;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.fail;

import com.google.protobuf.ByteString;
import dev.rafthttp.fixture.RandomMessages;
import dev.rafthttp.fixture.RandomReplication;
import dev.rafthttp.internal.codec.RecordingSink.Frame;
import dev.rafthttp.internal.error.CorruptFrameException;
import dev.rafthttp.internal.error.FrameTooLargeException;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.testkit.Seed;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.function.Supplier;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Corrupts streams randomly. The decoder must either succeed or throw a documented exception, and must deliver all
 * earlier frames intact.
 *
 * <p>Corruption can produce another valid frame, because frames have no checksum. Block checksums or TLS detect that
 * case.
 */
@Tag("simulation")
class DamagedStreamIT {
    private static final int STREAMS = 100;
    private static final int CORRUPTIONS = 200;
    private static final int MESSAGES = 20;
    private static final long LEADER = 0x8e9e05c52164694dL;
    private static final long FOLLOWER = 3;
    private static final FrameLimits LIMITS = new FrameLimits(4 << 20);

    private int failed;
    private int survived;

    @Test
    void shouldPreserveEarlierFramesWhenMessageStreamIsCorrupted() {
        for (int i = 0; i < STREAMS; i++) {
            long seed = Seed.or(i);
            RandomMessages messages = new RandomMessages(seed);
            corrupt(seed, messages::next, new MessageEncoder(), () -> new MessageDecoder(LIMITS));
        }
        assertBothOutcomesOccurred();
    }

    @Test
    void shouldPreserveEarlierFramesWhenMsgAppV2StreamIsCorrupted() {
        for (int i = 0; i < STREAMS; i++) {
            long seed = Seed.or(i);
            RandomReplication messages = new RandomReplication(seed, LEADER, FOLLOWER);
            corrupt(
                    seed,
                    messages::next,
                    new MsgAppV2Encoder(LEADER, FOLLOWER, FrameLimits.DEFAULT),
                    () -> new MsgAppV2Decoder(FOLLOWER, LEADER, LIMITS));
        }
        assertBothOutcomesOccurred();
    }

    private void assertBothOutcomesOccurred() {
        assertThat(failed).isGreaterThan(STREAMS * CORRUPTIONS / 20);
        assertThat(survived).isGreaterThan(STREAMS * CORRUPTIONS / 20);
    }

    private void corrupt(
            long seed, Supplier<Message> messages, FrameEncoder encoder, Supplier<FrameDecoder> newDecoder) {
        FrameBuffer buffer = new FrameBuffer();
        ByteString stream = ByteString.EMPTY;
        List<Integer> ends = new ArrayList<>();
        for (int i = 0; i < MESSAGES; i++) {
            encoder.encode(messages.get(), buffer);
            stream = stream.concat(Wire.drain(buffer));
            ends.add(stream.size());
        }
        byte[] bytes = stream.toByteArray();
        if (bytes.length > 64 << 10) {
            return; // Skip large streams, which are slow to test and add no coverage.
        }
        RecordingSink whole = new RecordingSink();
        newDecoder.get().decode(stream.asReadOnlyByteBuffer(), whole);

        SplittableRandom random = new SplittableRandom(seed);
        SlicedInput network = new SlicedInput(seed);
        for (int i = 0; i < CORRUPTIONS; i++) {
            byte[] corrupted = bytes.clone();
            int first = corrupt(corrupted, random);
            int wholeFrames = (int) ends.stream().filter(end -> end <= first).count();
            int frameStart = wholeFrames == 0 ? 0 : ends.get(wholeFrames - 1);
            RecordingSink sink = new RecordingSink();
            decode(ByteString.copyFrom(corrupted), newDecoder.get(), network, sink, frameStart, seed);
            List<Frame> before = whole.frames().subList(0, wholeFrames);
            if (sink.frames().size() < wholeFrames
                    || !sink.frames().subList(0, wholeFrames).equals(before)) {
                fail("%s: corruption at %d changed an earlier frame", Seed.howToRepeat(seed), first);
            }
        }
    }

    private void decode(
            ByteString corrupted,
            FrameDecoder decoder,
            SlicedInput network,
            RecordingSink sink,
            int frameStart,
            long seed) {
        try {
            network.feed(corrupted, decoder, sink);
            survived++;
        } catch (CorruptFrameException e) {
            failed++;
            if (e.offset() < frameStart || e.offset() > corrupted.size()) {
                fail(
                        "%s: offset %d of %d, damaged frame at %d",
                        Seed.howToRepeat(seed), e.offset(), corrupted.size(), frameStart);
            }
        } catch (FrameTooLargeException e) {
            failed++;
        } catch (RuntimeException e) {
            throw new AssertionError(Seed.howToRepeat(seed), e);
        }
    }

    /** Applies one random corruption and returns its offset. */
    private static int corrupt(byte[] bytes, SplittableRandom random) {
        int at = random.nextInt(bytes.length);
        switch (random.nextInt(4)) {
            case 0 -> bytes[at] ^= (byte) (1 << random.nextInt(Byte.SIZE));
            case 1 -> bytes[at] = (byte) random.nextInt();
            case 2 -> {
                // Delete a few bytes by shifting the rest.
                int length = Math.min(1 + random.nextInt(20), bytes.length - at);
                System.arraycopy(bytes, at + length, bytes, at, bytes.length - at - length);
            }
            default -> {
                for (int i = at; i < Math.min(at + 8, bytes.length); i++) {
                    bytes[i] = (byte) (random.nextBoolean() ? 0xFF : 0x80);
                }
            }
        }
        return at;
    }
}
