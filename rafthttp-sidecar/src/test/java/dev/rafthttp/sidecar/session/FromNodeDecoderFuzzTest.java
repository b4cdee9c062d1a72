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
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ArgumentsSource;
import org.junit.jupiter.params.provider.CsvSource;

/** Fuzzes the decoder of the node's frames. */
public class FromNodeDecoderFuzzTest {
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
    @CsvSource({"2000000, 262144, TOO_LARGE", "900000, 262144, MEMORY_LIMIT", "900000, 0, MEMORY_LIMIT"})
    void shouldSkipOnlyFrameThatDoesNotFitWhereverItsHeaderIsSplit(int bytes, int quotaBytes, DropReason reason)
            throws IOException {
        RaftMessage route = RaftMessage.newBuilder().setMember(-1).setGroup(-2).build();
        FromNode ping = FromNode.newBuilder().setPing(Ping.getDefaultInstance()).build();
        ByteArrayOutputStream input = new ByteArrayOutputStream();
        FromNode.newBuilder()
                .setMessage(route.toBuilder().setRaftpb(ByteString.copyFrom(new byte[bytes])))
                .build()
                .writeDelimitedTo(input);
        ping.writeDelimitedTo(input);
        byte[] all = input.toByteArray();

        for (int split = 0; split < 70; split++) {
            List<byte[]> reads = List.of(Arrays.copyOf(all, split), Arrays.copyOfRange(all, split, all.length));
            assertThat(decode(reads, quotaBytes)).containsExactly(List.of(route, reason), ping);
        }
    }

    private static List<Object> decode(List<byte[]> chunks) {
        return decode(chunks, 256 << 10);
    }

    /** Returns the frames, the skipped frames and the error, in order. */
    private static List<Object> decode(List<byte[]> chunks, int quotaBytes) {
        List<Object> outcome = new ArrayList<>();
        MemoryBudget budget = new MemoryBudget(1 << 20);
        try (Quota.Charge memory = new Quota(budget, "frames", quotaBytes).open()) {
            FromNodeDecoder decoder = new FromNodeDecoder(LIMIT_BYTES, memory);
            FromNodeDecoder.Sink sink = new FromNodeDecoder.Sink() {
                @Override
                public void onFrame(FromNode frame) {
                    assertThat(budget.usedBytes()).isZero();
                    outcome.add(frame);
                }

                @Override
                public void onSkipped(FromNodeDecoder.Skipped frame) {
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
