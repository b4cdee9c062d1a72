package dev.rafthttp.internal.codec;

import static org.assertj.core.api.Assertions.assertThat;

import dev.rafthttp.Envelope;
import dev.rafthttp.MemberId;
import dev.rafthttp.internal.error.CorruptFrameException;
import dev.rafthttp.internal.error.FrameTooLargeException;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.testkit.Cost;
import dev.rafthttp.testkit.FuzzCorpus;
import dev.rafthttp.testkit.RandomChunks;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ArgumentsSource;

/** Fuzzes the group decoder on both stream types. Output and errors must not depend on how the input is split. */
public class GroupDecoderFuzzTest {
    private static final FrameLimits LIMITS = new FrameLimits(1 << 20);

    /** Jazzer entry point, run by {@code .ci/fuzz}. */
    public static void fuzzerTestOneInput(byte[] input) {
        Cost.check(input, 2 * FuzzedStream.ALLOCATED_PER_BYTE, bytes -> {
            for (boolean isMsgApp : List.of(true, false)) {
                assertThat(decode(isMsgApp, RandomChunks.of(bytes))).isEqualTo(decode(isMsgApp, List.of(bytes)));
            }
        });
    }

    private static List<Object> decode(boolean isMsgApp, List<byte[]> pieces) {
        List<Object> seen = new ArrayList<>();
        FrameDecoder.FrameSink sink = new FrameDecoder.FrameSink() {
            @Override
            public boolean message(Message message, int encodedBytes) {
                return seen.add(message);
            }

            @Override
            public boolean envelope(Envelope envelope, int encodedBytes) {
                return seen.add(envelope);
            }

            @Override
            public void linkHeartbeat() {
                seen.add("link heartbeat");
            }
        };

        AbstractFrameDecoder frames = isMsgApp ? new MsgAppV2Decoder(2, 1, LIMITS) : new MessageDecoder(LIMITS);
        try (GroupDecoder decoder = new GroupDecoder(frames, new MemberId(1), 8)) {
            pieces.forEach(piece -> decoder.decode(ByteBuffer.wrap(piece), sink));
            seen.add(decoder.isAtFrameBoundary());
        } catch (CorruptFrameException | FrameTooLargeException documented) {
            seen.add(documented.toString());
        }

        return seen;
    }

    @ParameterizedTest
    @ArgumentsSource(FuzzCorpus.class)
    void shouldSatisfyInvariantsForCorpusInput(byte[] input) {
        fuzzerTestOneInput(input);
    }
}
