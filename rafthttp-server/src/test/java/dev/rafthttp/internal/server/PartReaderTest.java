package dev.rafthttp.internal.server;

import static org.assertj.core.api.Assertions.assertThat;

import dev.rafthttp.internal.memory.MemoryBudget;
import dev.rafthttp.internal.protocol.Rejection;
import dev.rafthttp.internal.protocol.RejectionReason;
import dev.rafthttp.internal.protocol.UploadResponse;
import dev.rafthttp.internal.protocol.UploadResponse.Status;
import dev.rafthttp.testkit.ManualExecutor;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Queue;
import java.util.Random;
import java.util.function.Consumer;
import org.eclipse.jetty.io.content.AsyncContent;
import org.eclipse.jetty.util.Callback;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests how a part is cut into pieces, with a disk that writes only when the test says so. */
class PartReaderTest implements PartReader.Part {
    private static final int RECORD_BYTES = 16 << 10;
    private static final Rejection DAMAGED = Rejection.explained(RejectionReason.CHECKSUM_MISMATCH, "damaged");

    private final MemoryBudget budget = new MemoryBudget(16 << 20);
    private final ManualExecutor executor = new ManualExecutor();
    private final AsyncContent body = new AsyncContent();
    private final Random random = new Random(1);
    private final ByteArrayOutputStream sent = new ByteArrayOutputStream();
    private final ByteArrayOutputStream stored = new ByteArrayOutputStream();
    private final Queue<Consumer<UploadResponse>> writes = new ArrayDeque<>();
    private final List<Integer> pieces = new ArrayList<>();
    private final List<Object> outcomes = new ArrayList<>();
    private long peakBytes;

    @Override
    public void store(long position, ByteBuffer piece, boolean isLast, Consumer<UploadResponse> then) {
        pieces.add(piece.remaining());
        peakBytes = Math.max(peakBytes, budget.requests().usedBytes());
        // Copy the piece late, to detect a buffer that is reused too early.
        writes.add(response -> {
            assertThat(position).isEqualTo(stored.size());
            stored.write(piece.array(), piece.position(), piece.remaining());
            then.accept(response);
        });
    }

    @Override
    public void respond(UploadResponse response) {
        outcomes.add(response);
    }

    @Override
    public void reject(Rejection rejected) {
        outcomes.add(rejected);
    }

    @Override
    public void abort() {
        outcomes.add("aborted");
    }

    @ParameterizedTest
    @CsvSource({"0, 256, 576", "8, 32, 128"})
    void shouldUseLargePiecesOnlyWhileMemoryIsPlentiful(int usedMiB, int pieceKiB, int chargedKiB) {
        budget.charge(usedMiB << 20);
        arrive(2 << 20);
        body.close();

        start();
        writeAll();

        assertThat(stored.toByteArray()).isEqualTo(sent.toByteArray());
        assertThat(outcomes).containsExactly(Status.DONE);
        assertThat(Collections.max(pieces)).isEqualTo(pieceKiB << 10);
        assertThat(peakBytes).isEqualTo(chargedKiB << 10);
        assertThat(budget.usedBytes()).isEqualTo(usedMiB << 20);
    }

    @Test
    void shouldReadOnePieceAheadOfDisk() {
        arrive(2 << 20);

        start();

        assertThat(writes).hasSize(2);
    }

    @Test
    void shouldStoreBytesOfSlowLinkAtOnceInSmallBuffers() {
        start();

        for (int bytes : List.of(1, 1400, 20)) {
            arrive(bytes);
            writeAll();
            assertThat(stored.toByteArray()).isEqualTo(sent.toByteArray());
        }

        assertThat(peakBytes).isEqualTo(128 << 10);
    }

    @Test
    void shouldRejectWithoutWaitingForMoreBytes() {
        start();
        arrive(100);

        write(DAMAGED);

        assertThat(outcomes).containsExactly(DAMAGED);
        assertThat(budget.usedBytes()).isZero();
    }

    @Test
    void shouldRespondWithFirstRejectionWhenBodyHasEnded() {
        arrive(40 << 10);
        body.close();
        start();

        write(DAMAGED);
        write(Rejection.explained(RejectionReason.OFFSET_MISMATCH, "follows the damage"));

        assertThat(outcomes).containsExactly(DAMAGED);
    }

    @Test
    void shouldAbortAndReleaseMemoryWhenConnectionFails() {
        start();
        arrive(RECORD_BYTES);

        body.fail(new IOException("reset"));
        writeAll();

        assertThat(stored.toByteArray()).isEqualTo(sent.toByteArray());
        assertThat(outcomes).containsExactly("aborted");
        assertThat(budget.usedBytes()).isZero();
    }

    private void start() {
        new PartReader(body, executor, budget.unauthenticatedRequests().open(), this).start();
        executor.runAll();
    }

    private void arrive(int bytes) {
        for (int left = bytes; left > 0; left -= RECORD_BYTES) {
            byte[] record = new byte[Math.min(left, RECORD_BYTES)];
            random.nextBytes(record);
            sent.writeBytes(record);
            body.write(false, ByteBuffer.wrap(record), Callback.NOOP);
        }
        executor.runAll();
    }

    private void write(UploadResponse response) {
        writes.remove().accept(response);
        executor.runAll();
    }

    private void writeAll() {
        while (!writes.isEmpty()) {
            write(Status.DONE);
        }
    }
}
