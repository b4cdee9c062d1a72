package dev.rafthttp.internal.peer.receive;

import static dev.rafthttp.fixture.TestMessages.app;
import static dev.rafthttp.internal.peer.PeerHarness.frames;
import static org.assertj.core.api.Assertions.assertThat;

import dev.rafthttp.StreamType;
import dev.rafthttp.internal.error.MemoryLimitException;
import dev.rafthttp.internal.memory.DecoderMemory;
import dev.rafthttp.internal.memory.MemoryBudget;
import dev.rafthttp.internal.peer.PeerHarness;
import java.io.IOException;
import java.nio.ByteBuffer;
import org.junit.jupiter.api.Test;

/** Tests inbound streams whose messages compete for memory. */
class StreamMemoryTest {
    private static final int MIB = 1 << 20;

    private final PeerHarness harness = new PeerHarness(builder -> builder.queue(4096, 8 * MIB), false);
    private final MemoryBudget budget = harness.memory();
    private final DecoderMemory.Reservation otherStream = budget.reserveForStream(StreamType.MESSAGE, () -> {});
    private final TestReader reader = new TestReader(harness, StreamType.MESSAGE);

    @Test
    void shouldPauseInsteadOfClosingWhileAnotherStreamHoldsMemory() {
        harness.peer.start();
        otherStream.tryReserve(2 * MIB, 0);

        reader.read(frames(app(1, MIB)));
        harness.pass(10_000);
        assertThat(reader.isWaiting()).isTrue();
        assertThat(reader.closeCause()).isNull();

        otherStream.release();
        assertThat(harness.processed()).containsExactly("MsgApp 1");
        assertThat(budget.usedBytes()).isZero();
    }

    @Test
    void shouldPauseUntilBothArraysOfGrowingBufferFit() {
        harness.peer.start();
        ByteBuffer frame = frames(app(1, 3 * MIB / 2));
        int last = frame.remaining() - 1;
        // Streams may use 9 1/8 MiB. That leaves room for the message, but not for half of it in addition.
        long others = 29 * MIB / 4;
        budget.charge(others);

        reader.read(frame.slice(0, MIB / 2));
        reader.read(frame.slice(MIB / 2, last - MIB / 2));
        assertThat(reader.isWaiting()).isTrue();

        budget.release(others);
        harness.pass(1_000);
        assertThat(budget.usedBytes()).isBetween((long) MIB, 3L * MIB / 2);
        reader.read(frame.slice(last, 1));
        assertThat(harness.processed()).containsExactly("MsgApp 1");
    }

    @Test
    void shouldCloseSlowStreamWhenAnotherStreamNeedsMemory() {
        harness.peer.start();
        ByteBuffer frame = frames(app(1, 2 * MIB));
        reader.read(frame.slice(0, MIB));
        assertThat(otherStream.tryReserve(2 * MIB, 0)).isFalse();

        for (int i = 0; i < 30 && reader.closeCause() == null; i++) {
            reader.read(frame.slice(MIB + i * 10_000, 10_000));
            harness.pass(100);
        }

        assertThat(reader.closeCause()).isInstanceOf(MemoryLimitException.class);
        assertThat(otherStream.tryReserve(2 * MIB, 0)).isTrue();
    }

    @Test
    void shouldChargeBackpressuredMessageUntilPeerIsClosed() {
        harness.raft.backpressure().holdWhen(message -> true);
        reader.read(frames(app(1, MIB)));

        reader.receiver().close(new IOException("connection reset"));
        assertThat(budget.usedBytes()).isGreaterThan(MIB / 2);

        harness.peer.close();
        assertThat(budget.usedBytes()).isZero();
    }
}
