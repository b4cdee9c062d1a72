package dev.rafthttp.internal.server;

import static org.assertj.core.api.Assertions.assertThat;

import dev.rafthttp.AccessLimits;
import dev.rafthttp.internal.memory.MemoryBudget;
import dev.rafthttp.internal.memory.Quota;
import dev.rafthttp.internal.protocol.RejectedException;
import dev.rafthttp.internal.protocol.RejectionReason;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.testkit.Cost;
import dev.rafthttp.testkit.FuzzCorpus;
import dev.rafthttp.testkit.RandomChunks;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.SequenceInputStream;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.Collections;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ArgumentsSource;

/** Fuzzes the parser for {@code POST /raft/snapshot} bodies. */
public class SnapshotBodyFuzzTest {
    private static final int ALLOCATED_PER_BYTE = 1_000;
    private static final int LIMIT = 4 << 10;
    private static final long BUDGET = 128 << 10;

    /** Jazzer entry point. */
    public static void fuzzerTestOneInput(byte[] input) {
        Cost.check(input, ALLOCATED_PER_BYTE, SnapshotBodyFuzzTest::check);
    }

    @ParameterizedTest
    @ArgumentsSource(FuzzCorpus.class)
    void shouldParseOrRejectAnyBody(byte[] input) {
        fuzzerTestOneInput(input);
    }

    private static void check(byte[] input) {
        Quota budget = new Quota(MemoryBudget.unlimited(), "snapshots", BUDGET);
        SnapshotBody body = new SnapshotBody(
                new SequenceInputStream(Collections.enumeration(RandomChunks.of(input).stream()
                        .map(piece -> (InputStream) new ByteArrayInputStream(piece))
                        .toList())),
                new MinDataRate(AccessLimits.DEFAULT, () -> 0));
        try (Quota.Charge charge = budget.open()) {
            Message message = body.readMessage(LIMIT, charge);
            int end = Long.BYTES + Math.toIntExact(ByteBuffer.wrap(input).getLong());
            assertThat(message).isEqualTo(Message.parseFrom(Arrays.copyOfRange(input, Long.BYTES, end)));
            assertThat(body.readAllBytes()).isEqualTo(Arrays.copyOfRange(input, end, input.length));
        } catch (RejectedException rejection) {
            assertThat(rejection.rejection().reason())
                    .isIn(RejectionReason.SNAPSHOT_NO_MESSAGE, RejectionReason.SNAPSHOT_OUT_OF_MEMORY);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        assertThat(budget.usedBytes()).isZero();
    }
}
