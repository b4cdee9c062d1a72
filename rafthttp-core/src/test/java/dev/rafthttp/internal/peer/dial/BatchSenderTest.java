package dev.rafthttp.internal.peer.dial;

import static dev.rafthttp.fixture.TestMessages.heartbeat;
import static dev.rafthttp.fixture.TestMessages.proposal;
import static org.assertj.core.api.Assertions.assertThat;

import dev.rafthttp.Lane;
import dev.rafthttp.RaftTransportException;
import dev.rafthttp.StreamType;
import dev.rafthttp.internal.error.FrameTooLargeException;
import dev.rafthttp.internal.error.PeerException;
import dev.rafthttp.internal.peer.PeerHarness;
import dev.rafthttp.internal.protocol.Acknowledgement;
import dev.rafthttp.internal.protocol.Batch;
import dev.rafthttp.internal.protocol.Batch.Position;
import dev.rafthttp.internal.protocol.Protocol;
import dev.rafthttp.raftpb.Message;
import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

class BatchSenderTest {
    private static final PeerException RESET = PeerException.unreachable("connection reset");

    private final PeerHarness harness = new PeerHarness();
    private final Queue<Post> inFlight = new ArrayDeque<>();
    private final List<String> events = new ArrayList<>();

    /** The concatenated bodies of all posts that the test has responded to. */
    private final ByteArrayOutputStream accepted = new ByteArrayOutputStream();

    private final BatchSender sender = new BatchSender(
            harness.fixture.environment(),
            harness.peer.id(),
            harness.peer.streams()::attach,
            StreamType.MESSAGE,
            (batch, outcome) -> {
                assertThat(inFlight).isEmpty();
                inFlight.add(new Post(batch, outcome));
                return () -> events.add("aborted");
            },
            new DialedStream.Listener() {
                @Override
                public void opened() {
                    events.add("opened");
                }

                @Override
                public void lost() {
                    events.add("lost");
                }

                @Override
                public void rejected(RaftTransportException cause) {
                    events.add("rejected: " + cause.getMessage());
                }

                @Override
                public void expired() {}

                @Override
                public void acknowledged(long roundTripNanos) {}

                @Override
                public CompletableFuture<Void> handover() {
                    return CompletableFuture.completedFuture(null);
                }

                @Override
                public boolean hasSuccessor() {
                    return false;
                }
            });

    private record Post(Batch batch, BatchSender.Outcome outcome) {}

    private Batch next() {
        harness.settle();
        return inFlight.element().batch;
    }

    private Batch respond(long delivered, boolean isConsumed) {
        Batch batch = next();
        assertThat(batch.offset()).isEqualTo(accepted.size());
        accepted.writeBytes(batch.body().array());
        inFlight.remove().outcome.responded(new Batch.Response(new Acknowledgement(delivered, 0, 0), isConsumed));
        harness.pass(1);
        return batch;
    }

    private void fail(RaftTransportException cause) {
        harness.settle();
        inFlight.remove().outcome.failed(cause);
        harness.pass(100);
    }

    private void open() {
        sender.open();
        assertThat(respond(0, true).position()).isEqualTo(Position.FIRST);
    }

    /** Responds to posts until the sender is idle, and returns the batch sizes. */
    private List<Integer> drain() {
        List<Integer> sizes = new ArrayList<>();
        for (harness.settle(); !inFlight.isEmpty(); ) {
            sizes.add(respond(0, true).body().remaining());
        }
        return sizes;
    }

    private void assertAccepted(Message... messages) {
        assertThat(ByteBuffer.wrap(accepted.toByteArray())).isEqualTo(PeerHarness.framesAsGiven(messages));
    }

    @Test
    void shouldBatchMessagesWhilePostIsInFlight() {
        open();
        harness.send(heartbeat(1), heartbeat(2), heartbeat(3));

        respond(1, true);
        assertAccepted(heartbeat(1));
        respond(3, true);

        assertAccepted(heartbeat(1), heartbeat(2), heartbeat(3));
        assertThat(inFlight).isEmpty();
        assertThat(harness.status(Lane.MESSAGE).batched()).isTrue();
        assertThat(harness.status(Lane.MESSAGE).delivered()).isEqualTo(3);
    }

    @Test
    void shouldGrowBatchesToLimitWhenMessageIsLarge() {
        open();

        harness.send(proposal(1, 4 << 20));

        assertThat(Collections.max(drain())).isEqualTo(Protocol.MAX_BATCH_BYTES);
        assertAccepted(proposal(1, 4 << 20));
    }

    @Test
    void shouldShrinkBatchesWhenLinkIsSlow() {
        open();
        harness.send(proposal(1, 1 << 20));

        for (int i = 0; i < 6; i++) {
            harness.pass(1000);
            respond(0, true);
        }

        assertThat(next().body().remaining()).isEqualTo(8 << 10);
    }

    @Test
    void shouldCapBatchSizeWhenProxyReturns413() {
        open();
        harness.send(proposal(1, 1 << 20));

        while (next().body().remaining() <= 32 << 10) {
            respond(0, true);
        }
        fail(new FrameTooLargeException("413"));

        assertThat(Collections.max(drain())).isEqualTo(32 << 10);
        assertAccepted(proposal(1, 1 << 20));
    }

    @Test
    void shouldRetrySameBytesWhenPostFails() {
        open();
        for (int i = 1; i <= 2; i++) {
            harness.send(heartbeat(i));
            Batch first = next();
            fail(RESET);
            fail(RESET);
            fail(RESET);
            assertThat(respond(i, true)).isEqualTo(first);
        }

        assertThat(events).containsExactly("opened");
        assertThat(harness.raft.unreachable()).isEmpty();
    }

    @Test
    void shouldCloseStreamWhenPostFailsFourTimes() {
        open();
        harness.send(heartbeat(1));

        for (int i = 0; i < 4; i++) {
            fail(RESET);
        }

        assertThat(events).containsExactly("opened", "lost");
        assertThat(inFlight).isEmpty();
        assertThat(harness.status(Lane.MESSAGE).inDoubt()).isOne();
        assertThat(harness.status(Lane.MESSAGE).batched()).isFalse();
    }

    @Test
    void shouldCloseStreamWithoutRetryWhenBatchIsRejected() {
        open();
        harness.send(heartbeat(1));

        inFlight.remove().outcome.rejected(RESET);
        harness.pass(100);

        assertThat(events).containsExactly("opened", "lost");
        assertThat(inFlight).isEmpty();
    }

    @Test
    void shouldSendEmptyBatchesUnderBackpressure() {
        Message[] messages =
                LongStream.range(0, 20).mapToObj(i -> proposal(i, 50 << 10)).toArray(Message[]::new);
        open();
        harness.send(messages);
        respond(0, false);

        for (int i = 0; i < 5; i++) {
            assertThat(respond(0, false).body().remaining()).isZero();
            int millis = 1;
            for (; inFlight.isEmpty() && millis < 1_000; millis++) {
                harness.pass(1);
            }
            assertThat(millis).as("backoff").isBetween(8 << Math.min(i, 3), 250);
        }

        assertThat(harness.status(Lane.MESSAGE).queuedMessages()).isGreaterThan(12);
        drain();
        assertAccepted(messages);
    }

    @Test
    void shouldDeferLastBatchUnderBackpressure() {
        open();
        harness.send(heartbeat(1));
        sender.finish();
        harness.send(heartbeat(2));

        respond(0, false);
        assertThat(respond(1, true).position()).isEqualTo(Position.MIDDLE);
        assertThat(respond(1, true).position()).isEqualTo(Position.LAST);

        assertThat(events).containsExactly("opened", "lost");
        assertThat(harness.status(Lane.MESSAGE).inDoubt()).isZero();
        assertThat(harness.status(Lane.MESSAGE).queuedMessages()).isOne();
        assertThat(harness.raft.unreachable()).isEmpty();
    }

    @Test
    void shouldAbortPostAndNotifyOnceWhenClosed() {
        open();
        harness.send(heartbeat(1));

        sender.close(RESET);
        sender.close(RESET);
        respond(1, true);

        assertThat(events).containsExactly("opened", "aborted", "lost");
        assertThat(harness.status(Lane.MESSAGE).inDoubt()).isOne();
    }

    @Test
    void shouldFailDialWithoutRetryWhenFirstPostFails() {
        sender.open();

        fail(RESET);

        assertThat(events).containsExactly("rejected: connection reset");
        assertThat(inFlight).isEmpty();
    }

    @Test
    void shouldIgnoreResponseAfterDialTimeout() {
        sender.open();

        sender.dialTimedOut(1000);
        respond(0, true);

        assertThat(events).containsExactly("aborted", "rejected: peer 2 did not accept the stream within 1000 ms");
        assertThat(harness.status(Lane.MESSAGE).attached()).isFalse();
    }
}
