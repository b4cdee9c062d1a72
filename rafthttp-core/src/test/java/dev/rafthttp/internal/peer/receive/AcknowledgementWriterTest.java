package dev.rafthttp.internal.peer.receive;

import static org.assertj.core.api.Assertions.assertThat;

import dev.rafthttp.StreamType;
import dev.rafthttp.fixture.PeerFixture;
import dev.rafthttp.fixture.ScriptedInbound;
import dev.rafthttp.fixture.TestMessages;
import dev.rafthttp.internal.codec.FrameBuffer;
import dev.rafthttp.internal.codec.MessageEncoder;
import dev.rafthttp.internal.config.TransportConfig;
import dev.rafthttp.internal.peer.PeerHarness;
import dev.rafthttp.internal.peer.PeerParts;
import dev.rafthttp.internal.peer.context.StreamSink;
import dev.rafthttp.testkit.ExpectedErrors;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.FieldSource;

/** Tests acknowledgement timing with a virtual clock and an output that the test can block. */
class AcknowledgementWriterTest {
    private static final Duration ACTIVE = Duration.ofMillis(100);
    private static final Duration IDLE = Duration.ofMillis(500);

    private static final TransportConfig CONFIG = PeerFixture.config(builder -> builder.acknowledgements(ACTIVE, IDLE));

    private final PeerHarness harness = new PeerHarness(builder -> builder.acknowledgements(ACTIVE, IDLE), false);
    private final Output out = new Output();
    private final List<Throwable> failures = new CopyOnWriteArrayList<>();
    private final AtomicInteger completions = new AtomicInteger();
    private StreamReceiver receiver;
    private AcknowledgementWriter acks;

    private static final class Output implements AcknowledgementWriter.Output {
        private final List<Long> written = new ArrayList<>();
        private final AtomicBoolean inUse = new AtomicBoolean();
        private volatile boolean overlapped;
        private boolean writable = true;
        private Runnable pendingWrite = () -> {};
        private Consumer<ByteBuffer> before = buffer -> {};
        private boolean failing;

        @Override
        public void write(ByteBuffer bytes, StreamSink.WriteCompletion completion) {
            before.accept(bytes);
            overlapped |= !inUse.compareAndSet(false, true);
            if (writable) {
                end(bytes, completion);
            } else {
                pendingWrite = () -> end(bytes, completion);
            }
        }

        private void end(ByteBuffer bytes, StreamSink.WriteCompletion completion) {
            inUse.set(false);
            if (failing) {
                completion.failed(new IOException("reset"));
                return;
            }
            while (bytes.hasRemaining()) {
                written.add(bytes.getLong());
            }
            completion.succeeded();
        }

        /** Unblocks the output and completes the pending write. */
        void unblock() {
            writable = true;
            pendingWrite.run();
        }
    }

    @BeforeEach
    void open() {
        harness.peer.start();
        accept(failures::add);
        acks.start();
    }

    private void accept(Consumer<Throwable> closed) {
        receiver = harness.peer
                .streams()
                .accept(
                        StreamType.MESSAGE,
                        PeerParts.attachment(harness.peer),
                        new ScriptedInbound(closed),
                        Duration.ofDays(1));
        acks = receiver.acknowledgeTo(out, CONFIG);
    }

    private void receiveMessages(int count) {
        for (int i = 0; i < count; i++) {
            receiver.receive(PeerHarness.frames(TestMessages.heartbeat(i)));
        }
    }

    private void receiveLinkHeartbeats(int count) {
        FrameBuffer buffer = new FrameBuffer();
        new MessageEncoder().encodeLinkHeartbeat(buffer);
        ByteBuffer one = Objects.requireNonNull(buffer.next());
        ByteBuffer all = ByteBuffer.allocate(count * one.remaining());
        while (all.hasRemaining()) {
            all.put(one.duplicate());
        }
        receiver.receive(all.flip());
    }

    private void pass(Duration time) {
        harness.fixture.scheduler.advance(time);
    }

    @Test
    void shouldWriteOneAckPerLinkHeartbeat() {
        receiveMessages(3);
        receiveLinkHeartbeats(2);

        assertThat(out.written).containsExactly(3L, 3L);
    }

    @Test
    void shouldLimitAcksWhenFloodedWithLinkHeartbeats() {
        receiveLinkHeartbeats(10_000);

        assertThat(out.written).hasSize(16);
    }

    @Test
    void shouldAckPeriodicallyWhenMessagesArrive() {
        for (int i = 0; i < 10; i++) {
            receiveMessages(1);
            pass(ACTIVE);
            assertThat(out.written).last().isEqualTo(i + 1L);
        }
        assertThat(out.written).hasSizeLessThanOrEqualTo(20);
    }

    @Test
    void shouldAckAtIdleIntervalWhenNoMessagesArrive() {
        pass(IDLE.multipliedBy(10));

        assertThat(out.written).hasSizeBetween(10, 12).containsOnly(0L);
    }

    @Test
    void shouldCoalesceAcksWhenOutputIsBlocked() {
        out.writable = false;
        for (int i = 0; i < 5; i++) {
            receiveMessages(1);
            pass(ACTIVE);
        }
        assertThat(out.written).isEmpty();

        out.unblock();
        pass(ACTIVE);

        assertThat(out.written).containsExactly(1L, 5L);
    }

    @Test
    void shouldReportFailureOnceAndStopWhenWriteFails() {
        out.failing = true;
        pass(IDLE.multipliedBy(3));
        out.failing = false;
        pass(IDLE.multipliedBy(3));

        assertThat(failures)
                .singleElement()
                .satisfies(cause -> assertThat(cause).hasMessage("reset"));
        assertThat(out.written).isEmpty();
    }

    @Test
    void shouldWriteFinalAckAndStopWhenFinished() {
        receiveMessages(2);
        acks.finish(completions::incrementAndGet);
        receiveMessages(1);
        receiveLinkHeartbeats(1);
        pass(IDLE.multipliedBy(3));

        assertThat(out.written).containsExactly(2L);
        assertThat(completions).hasValue(1);
    }

    @Test
    void shouldRunCompletionCallbackWhenFinalAckIsWritten() {
        out.writable = false;
        receiveMessages(2);
        acks.finish(completions::incrementAndGet);
        assertThat(completions).hasValue(0);

        out.unblock();

        assertThat(out.written).containsExactly(2L);
        assertThat(completions).hasValue(1);
    }

    @Test
    void shouldRunCompletionCallbackWhenFinalAckFails() {
        out.writable = false;
        receiveMessages(2);
        acks.finish(completions::incrementAndGet);
        out.failing = true;

        out.unblock();

        assertThat(failures).hasSize(1);
        assertThat(completions).hasValue(1);
    }

    @Test
    void shouldNotWriteBeforeHeadersAreFlushed() {
        accept(cause -> {});
        receiveLinkHeartbeats(1);
        pass(IDLE);
        assertThat(out.written).isEmpty();

        acks.start();

        assertThat(out.written).containsExactly(0L);
    }

    @Test
    void shouldSerializeWritesFromConcurrentTicks() {
        int calls = 20_000;
        Runnable ticker = () -> {
            for (int i = 0; i < calls; i++) {
                PeerParts.mailbox(harness.peer)
                        .execute(() -> acks.tick(harness.fixture.scheduler.nanoTime() + IDLE.toNanos()));
            }
        };
        CompletableFuture.allOf(
                        CompletableFuture.runAsync(ticker),
                        CompletableFuture.runAsync(ticker),
                        CompletableFuture.runAsync(ticker))
                .join();
        acks.finish(completions::incrementAndGet);
        harness.settle();

        assertThat(out.overlapped).isFalse();
        assertThat(out.written).isNotEmpty();
        assertThat(completions).hasValue(1);
    }

    static final List<Throwable> FAILURES =
            List.of(new IllegalStateException("broken"), new StackOverflowError("deep"));

    private static void sneakyThrow(Throwable failure) {
        if (failure instanceof Error error) {
            throw error;
        }
        throw (RuntimeException) failure;
    }

    @ParameterizedTest
    @FieldSource("FAILURES")
    void shouldReportFailureOnceWhenOutputThrows(Throwable failure) {
        out.before = buffer -> sneakyThrow(failure);
        receiveMessages(1);
        pass(IDLE.multipliedBy(3));

        assertThat(failures).singleElement().satisfies(e -> assertThat(e).hasCause(failure));
        acks.finish(completions::incrementAndGet);
        assertThat(completions).hasValue(1);
    }

    @ParameterizedTest
    @FieldSource("FAILURES")
    @ExpectedErrors({"IllegalStateException: broken", "StackOverflowError: deep"})
    void shouldRunCompletionCallbackWhenCloseCallbackThrows(Throwable failure) {
        accept(cause -> sneakyThrow(failure));
        acks.start();
        out.failing = true;
        receiveMessages(1);
        pass(IDLE);

        acks.finish(completions::incrementAndGet);

        assertThat(completions).hasValue(1);
    }

    @ParameterizedTest
    @FieldSource("FAILURES")
    @ExpectedErrors({"IllegalStateException: broken", "StackOverflowError: deep"})
    void shouldStopWritingWhenCompletionCallbackThrows(Throwable failure) {
        acks.finish(() -> sneakyThrow(failure));
        int written = out.written.size();

        receiveMessages(3);
        pass(IDLE.multipliedBy(3));

        assertThat(out.written).hasSize(written);
        assertThat(failures).isEmpty();
    }
}
