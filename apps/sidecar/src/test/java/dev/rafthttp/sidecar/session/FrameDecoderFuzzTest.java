package dev.rafthttp.sidecar.session;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.rafthttp.DropReason;
import dev.rafthttp.internal.memory.MemoryBudget;
import dev.rafthttp.internal.memory.Quota;
import dev.rafthttp.session.FromNode;
import dev.rafthttp.session.Ping;
import dev.rafthttp.session.RaftMessage;
import dev.rafthttp.testkit.Cost;
import dev.rafthttp.testkit.FuzzCorpus;
import dev.rafthttp.testkit.RandomChunks;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.net.ProtocolException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ArgumentsSource;
import org.junit.jupiter.params.provider.CsvSource;

/** Fuzzes the decoder of the node's frames. */
public class FrameDecoderFuzzTest {
    private static final int ALLOCATED_PER_BYTE = 20_000;
    private static final int LIMIT_BYTES = 1 << 10;

    /** Jazzer entry point. */
    public static void fuzzerTestOneInput(byte[] input) {
        Cost.check(
                input,
                ALLOCATED_PER_BYTE,
                each -> assertThat(decode(RandomChunks.of(each))).isEqualTo(decode(List.of(each))));
    }

    @ParameterizedTest
    @ArgumentsSource(FuzzCorpus.class)
    void shouldProduceSameOutcomeRegardlessOfChunkBoundaries(byte[] input) {
        fuzzerTestOneInput(input);
    }

    @ParameterizedTest
    @CsvSource({"2000000, TOO_LARGE", "900000, MEMORY_LIMIT"})
    void shouldSkipOnlyFrameThatDoesNotFit(int bytes, DropReason reason) throws IOException {
        RaftMessage route = RaftMessage.newBuilder().setMember(-1).setGroup(-2).build();
        FromNode ping = FromNode.newBuilder().setPing(Ping.getDefaultInstance()).build();
        ByteArrayOutputStream input = new ByteArrayOutputStream();
        FromNode.newBuilder()
                .setMessage(route.toBuilder().setRaftpb(ByteString.copyFrom(new byte[bytes])))
                .build()
                .writeDelimitedTo(input);
        ping.writeDelimitedTo(input);

        assertThat(decode(List.of(input.toByteArray()))).containsExactly(List.of(route, reason), ping);
    }

    /** Returns the frames, the skipped frames and the error, in order. */
    private static List<Object> decode(List<byte[]> chunks) {
        List<Object> outcome = new ArrayList<>();
        MemoryBudget budget = new MemoryBudget(1 << 20);
        try (Quota.Charge memory = new Quota(budget, "frames", 256 << 10).open()) {
            FrameDecoder decoder = new FrameDecoder(LIMIT_BYTES, memory);
            FrameDecoder.Sink sink = new FrameDecoder.Sink() {
                @Override
                public void onFrame(FromNode frame) {
                    assertThat(budget.usedBytes()).isZero();
                    outcome.add(frame);
                }

                @Override
                public void onSkipped(FrameDecoder.Skipped frame) {
                    assertThat(budget.usedBytes()).isZero();
                    outcome.add(List.of(frame.route(), frame.reason()));
                }
            };
            for (byte[] chunk : chunks) {
                for (ByteBuffer in = ByteBuffer.wrap(chunk); in.hasRemaining(); ) {
                    decoder.decode(in, sink);
                }
            }
        } catch (ProtocolException e) {
            outcome.add(String.valueOf(e.getMessage()));
        }
        return outcome;
    }
}
