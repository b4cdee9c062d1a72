package dev.rafthttp.internal.peer.send;

import static dev.rafthttp.fixture.TestMessages.app;
import static dev.rafthttp.fixture.TestMessages.heartbeat;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.rafthttp.DropReason;
import dev.rafthttp.Envelope;
import dev.rafthttp.Lane;
import dev.rafthttp.MemberId;
import dev.rafthttp.PeerStatus.LaneStatus;
import dev.rafthttp.RemovedMemberException;
import dev.rafthttp.fixture.PeerFixture;
import dev.rafthttp.fixture.RecordingStats;
import dev.rafthttp.fixture.ScriptedPoster;
import dev.rafthttp.fixture.TestMessages;
import dev.rafthttp.internal.concurrent.Mailbox;
import dev.rafthttp.internal.error.FailureReason;
import dev.rafthttp.internal.error.PeerException;
import dev.rafthttp.internal.net.UrlPicker;
import dev.rafthttp.internal.protocol.RejectedException;
import dev.rafthttp.internal.protocol.Rejection;
import dev.rafthttp.internal.queue.QueuedMessage;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.raftpb.MessageType;
import java.io.IOException;
import java.net.ConnectException;
import java.net.URI;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class PipelineTest {
    private static final URI A = URI.create("http://a:2380");
    private static final URI B = URI.create("http://b:2380");
    private static final int IN_FLIGHT = 4;
    private static final int QUEUED = 64;

    private final PeerFixture fixture = new PeerFixture();
    private final ScriptedPoster poster = new ScriptedPoster();
    private final UrlPicker urls = new UrlPicker(List.of(A, B), false);
    private final RecordingStats stats = new RecordingStats(fixture);
    private final Pipeline pipeline = pipeline(poster);

    @Test
    void shouldPostOnSenderThreadWhenIdle() {
        offer(heartbeat(1));

        assertThat(poster.posts()).hasSize(1);
        assertThat(poster.posts().get(0).message()).isEqualTo(heartbeat(1));
        assertThat(poster.posts().get(0).url()).isEqualTo(A);
    }

    @Test
    void shouldLimitInFlightAndQueuedPosts() {
        int accepted = 0;
        while (offer(heartbeat(accepted))) {
            accepted++;
        }

        assertThat(poster.posts()).hasSize(IN_FLIGHT);
        assertThat(accepted).isEqualTo(IN_FLIGHT + QUEUED);
        assertThat(pipeline.status().queuedMessages()).isEqualTo(QUEUED);
    }

    @Test
    void shouldStartQueuedPostsInOrderWhenPostsComplete() {
        for (int i = 0; i < 7; i++) {
            offer(heartbeat(i));
        }

        poster.outcome(2).delivered();
        poster.outcome(0).delivered();
        poster.outcome(1).rejected(PeerException.unreachable("500"));

        assertThat(poster.posts().stream().map(post -> TestMessages.label(post.message())))
                .containsExactlyElementsOf(List.of(
                        "MsgHeartbeat 0",
                        "MsgHeartbeat 1",
                        "MsgHeartbeat 2",
                        "MsgHeartbeat 3",
                        "MsgHeartbeat 4",
                        "MsgHeartbeat 5",
                        "MsgHeartbeat 6"));
        assertThat(pipeline.status().queuedMessages()).isZero();
        assertThat(pipeline.status().queuedBytes()).isZero();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void shouldDiscardQueueWhenPeerIsUnavailable(boolean responds) {
        for (int i = 0; i < IN_FLIGHT + 3; i++) {
            offer(heartbeat(i));
        }

        if (responds) {
            poster.outcome(0)
                    .rejected(new PeerException(
                            FailureReason.REJECTED,
                            "503",
                            new RejectedException(Rejection.parse(PeerFixture.CLUSTER, 503, Map.of(), ""))));
        } else {
            poster.outcome(0).failed(new IOException("connection reset"));
        }

        assertThat(poster.posts()).hasSize(IN_FLIGHT);
        assertThat(pipeline.status().dropped()).containsEntry(DropReason.STREAM_LOST, 3L);
    }

    @Test
    void shouldKeepQueueAndUrlWhenPostIsCanceled() {
        for (int i = 0; i < IN_FLIGHT + 3; i++) {
            offer(heartbeat(i));
        }

        poster.outcome(0).failed(PeerException.canceled("the snapshot was canceled"));

        assertThat(poster.posts())
                .hasSize(IN_FLIGHT + 1)
                .allMatch(post -> post.url().equals(A));
        assertThat(pipeline.status().queuedMessages()).isEqualTo(2);
    }

    @Test
    void shouldReserveCapacityForUrgentMessages() {
        int apps = 0;
        while (offer(app(apps))) {
            apps++;
        }
        assertThat(poster.posts()).hasSize(IN_FLIGHT - 1);
        assertThat(apps).isEqualTo(IN_FLIGHT - 1 + QUEUED);

        int heartbeats = 0;
        while (offer(heartbeat(heartbeats))) {
            heartbeats++;
        }

        assertThat(poster.posts())
                .hasSize(IN_FLIGHT)
                .last()
                .extracting(ScriptedPoster.Post::message)
                .isEqualTo(heartbeat(0));
        assertThat(heartbeats).isEqualTo(1 + QUEUED);
    }

    @Test
    void shouldPostUrgentMessagesBeforeSnapshotsAndEntries() {
        List.of(app(1), app(2), app(3), heartbeat(1), TestMessages.snapshot(1), app(4), heartbeat(2))
                .forEach(this::offer);

        for (int post = 0; post < 3; post++) {
            poster.outcome(post).delivered();
        }

        assertThat(poster.posts().stream().skip(IN_FLIGHT).map(post -> TestMessages.label(post.message())))
                .containsExactly("MsgHeartbeat 2", "MsgSnap 1", "MsgApp 4");
    }

    @Test
    void shouldCountAcceptedPostAsDelivered() {
        offer(heartbeat(1));

        poster.outcome(0).delivered();

        assertCounts(1, 1, 0);
        assertThat(stats.posted).containsExactly(heartbeat(1));
        assertThat(stats.postsFailed).isEmpty();
    }

    @Test
    void shouldCountRejectedPostAsDropped() {
        offer(heartbeat(1));

        poster.outcome(0).rejected(PeerException.unreachable("500"));

        assertCounts(1, 0, 0);
        assertThat(drops()).containsExactly(DropReason.REJECTED);
        assertThat(stats.postsFailed).containsExactly(heartbeat(1));
        fixture.executor.runAll();
        assertThat(fixture.raft.removals()).isEmpty();
    }

    @Test
    void shouldCountPostAsInDoubtWhenResponseIsLost() {
        offer(heartbeat(1));

        poster.outcome(0).failed(new IOException("connection reset"));

        assertCounts(1, 0, 1);
        assertThat(fixture.metrics.count("inDoubt", Lane.PIPELINE)).isEqualTo(1);
        assertThat(drops()).isEmpty();
        assertThat(stats.postsFailed).containsExactly(heartbeat(1));
    }

    @Test
    void shouldCountPostAsDroppedWhenConnectFails() {
        poster.disconnected();
        offer(heartbeat(1));

        poster.outcome(0).failed(new ConnectException("connection refused"));

        assertCounts(0, 0, 0);
        assertThat(fixture.metrics.count("sent", Lane.PIPELINE, MessageType.MsgHeartbeat))
                .isZero();
        assertThat(fixture.metrics.count("inDoubt", Lane.PIPELINE)).isZero();
        assertThat(drops()).containsExactly(DropReason.UNREACHABLE);
        assertThat(stats.postsFailed).containsExactly(heartbeat(1));
    }

    @Test
    void shouldReportRemovalFromPostResponse() {
        offer(heartbeat(1));
        RemovedMemberException removed = new RemovedMemberException(MemberId.parse("2"), "member 1 was removed");

        poster.outcome(0).rejected(removed);

        fixture.executor.runAll();
        assertThat(fixture.raft.removals()).containsExactly(removed);
        assertThat(drops()).containsExactly(DropReason.REJECTED);
    }

    @Test
    void shouldTryNextUrlWhenPostFails() {
        offer(heartbeat(1));
        poster.outcome(0).failed(new IOException("connection refused"));
        offer(heartbeat(2));
        poster.outcome(1).rejected(PeerException.unreachable("503"));
        offer(heartbeat(3));
        poster.outcome(2).delivered();
        offer(heartbeat(4));

        assertThat(poster.posts().stream().map(ScriptedPoster.Post::url)).containsExactly(A, B, A, A);
    }

    @Test
    void shouldDropQueuedMessagesWhenClosed() {
        for (int i = 0; i < 7; i++) {
            offer(heartbeat(i));
        }

        pipeline.close();
        pipeline.close();

        assertThat(drops()).containsExactly(DropReason.CLOSED, DropReason.CLOSED, DropReason.CLOSED);
        assertThat(pipeline.status().queuedMessages()).isZero();
        poster.outcome(0).delivered();
        assertCounts(4, 1, 0);
    }

    @Test
    void shouldDropMessageWhenOfferedAfterClose() {
        pipeline.close();

        offer(heartbeat(1));

        assertThat(drops()).containsExactly(DropReason.CLOSED);
        assertThat(poster.posts()).isEmpty();
    }

    @Test
    void shouldNotRecurseWhenPostsCompleteSynchronously() {
        offer(heartbeat(0));
        offer(heartbeat(1));
        offer(heartbeat(2));
        offer(heartbeat(3));
        for (int i = 4; i < IN_FLIGHT + QUEUED; i++) {
            offer(heartbeat(i));
        }
        int[] depth = new int[2];
        poster.endAtOnce(outcome -> {
            depth[1] = Math.max(depth[1], ++depth[0]);
            outcome.delivered();
            depth[0]--;
        });

        poster.outcome(0).delivered();

        assertThat(poster.posts()).hasSize(IN_FLIGHT + QUEUED);
        assertThat(depth[1]).isEqualTo(1);
    }

    @Test
    @Timeout(60)
    void shouldPostEachMessageOnceWhenSendersRace() throws Exception {
        int senders = 3;
        int messages = 20_000;
        ExecutorService threads = Executors.newCachedThreadPool();
        ExecutorService network = Executors.newFixedThreadPool(2);
        AtomicInteger inFlight = new AtomicInteger();
        AtomicInteger maxInFlight = new AtomicInteger();
        AtomicInteger posts = new AtomicInteger();
        Pipeline raced = pipeline((url, message, outcome) -> {
            maxInFlight.accumulateAndGet(inFlight.incrementAndGet(), Math::max);
            int number = posts.incrementAndGet();
            outcome.begun();
            Runnable end = () -> {
                inFlight.decrementAndGet();
                outcome.delivered();
            };
            if (number % 3 == 0) {
                end.run();
            } else {
                network.execute(end);
            }
        });
        AtomicInteger accepted = new AtomicInteger();
        List<Future<?>> tasks = new ArrayList<>();
        for (int sender = 0; sender < senders; sender++) {
            SplittableRandom random = new SplittableRandom(sender);
            tasks.add(threads.submit(() -> {
                for (int i = 0; i < messages; i++) {
                    Message message = heartbeat(i);
                    if (raced.offer(new QueuedMessage(Envelope.of(message)))) {
                        accepted.incrementAndGet();
                    } else if (random.nextBoolean()) {
                        Thread.yield();
                    }
                }
            }));
        }
        for (Future<?> task : tasks) {
            task.get();
        }

        await().until(() -> counts().delivered() == accepted.get());
        threads.shutdownNow();
        network.shutdownNow();
        assertThat(posts.get()).isEqualTo(accepted.get());
        assertThat(raced.status().queuedMessages()).isZero();
        assertThat(maxInFlight.get()).isLessThanOrEqualTo(IN_FLIGHT);
        assertThat(fixture.metrics.count("sent", Lane.PIPELINE, MessageType.MsgHeartbeat))
                .isEqualTo(accepted.get());
    }

    private Pipeline pipeline(Poster to) {
        return new Pipeline(
                fixture.environment().config(), fixture.scheduler, new Mailbox(Runnable::run), to, urls, stats.path);
    }

    private boolean offer(Message message) {
        return pipeline.offer(new QueuedMessage(Envelope.of(message)));
    }

    private LaneStatus counts() {
        return stats.counts(Lane.PIPELINE);
    }

    private List<DropReason> drops() {
        return stats.drops.stream().map(RecordingStats.Drop::reason).toList();
    }

    private void assertCounts(long sent, long delivered, long inDoubt) {
        assertThat(counts().sent()).as("sent").isEqualTo(sent);
        assertThat(counts().delivered()).as("delivered").isEqualTo(delivered);
        assertThat(counts().inDoubt()).as("in doubt").isEqualTo(inDoubt);
    }
}
