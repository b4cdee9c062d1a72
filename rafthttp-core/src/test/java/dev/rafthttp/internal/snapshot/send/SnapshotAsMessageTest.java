package dev.rafthttp.internal.snapshot.send;

import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.rafthttp.Dialect;
import dev.rafthttp.DropReason;
import dev.rafthttp.Envelope;
import dev.rafthttp.Lane;
import dev.rafthttp.MemberId;
import dev.rafthttp.SnapshotProgress;
import dev.rafthttp.SnapshotSource;
import dev.rafthttp.fixture.PeerFixture;
import dev.rafthttp.fixture.ScriptedPoster;
import dev.rafthttp.fixture.TestMessages;
import dev.rafthttp.internal.concurrent.Scheduler.Cancellable;
import dev.rafthttp.internal.error.PeerException;
import dev.rafthttp.internal.memory.Quota;
import dev.rafthttp.internal.peer.Peer;
import dev.rafthttp.internal.peer.context.PeerEnvironment;
import dev.rafthttp.internal.peer.send.Poster;
import dev.rafthttp.internal.snapshot.UploadRequest;
import dev.rafthttp.raftpb.Message;
import java.net.URI;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Tests the result of inline data that is sent to a peer without uploads, in virtual time. */
class SnapshotAsMessageTest {
    private static final int LIMIT = 400_000;
    private static final Message BARE = TestMessages.snapshot(7).toBuilder()
            .setSnapshot(TestMessages.snapshot(7).getSnapshot().toBuilder().clearData())
            .build();

    private final PeerFixture member = new PeerFixture();
    private final PeerEnvironment environment =
            member.environment(config -> config.maxMessageBytes(LIMIT), task -> member.scheduler.schedule(task, 0));
    private final ScriptedPoster poster = new ScriptedPoster();
    private final Peer peer = new Peer(
            environment, new MemberId(2), List.of(URI.create("http://10.0.0.2:2380")), Dialect.ETCD, false, poster);
    private final SnapshotSender sender = new SnapshotSender(
            environment, peer, new SnapshotRateLimiter(environment.config(), member.scheduler), new NoRequests());
    private final List<SnapshotProgress> progress = new ArrayList<>();

    /** Completes when a snapshot has left the queue, but has no transfer yet. */
    private final CompletableFuture<Void> starting = new CompletableFuture<>();

    private final class NoRequests implements SnapshotClient {
        @Override
        public boolean isRunning() {
            starting.complete(null);
            return true;
        }

        @Override
        public Cancellable request(URI url, UploadRequest request, Outcome outcome) {
            throw new AssertionError("unexpected upload");
        }

        @Override
        public void post(URI url, BodyWriter body, Poster.Outcome outcome) {
            throw new AssertionError("unexpected separate data");
        }
    }

    private static final class CancelingSource implements SnapshotSource {
        private final CompletableFuture<Void> canceled;
        private int closes;

        CancelingSource(CompletableFuture<Void> canceled) {
            this.canceled = canceled;
        }

        @Override
        public long size() {
            return 0;
        }

        @Override
        public int read(long position, ByteBuffer target) {
            return -1;
        }

        @Override
        public void cancelWith(Runnable cancel) {
            canceled.thenRun(cancel);
        }

        @Override
        public void close() {
            closes++;
        }
    }

    @AfterEach
    void close() {
        poster.posts().forEach(post -> post.outcome().delivered());
        peer.close();
        pass(Duration.ZERO);
    }

    @Test
    void shouldPostMessageWithItsDataAndReportProgress() {
        ByteString data = data(300_000);
        CompletableFuture<Void> outcome = send(SnapshotSource.of(data));

        assertThat(poster.posts().get(0).message().getSnapshot().getData()).isEqualTo(data);
        pass(ofSeconds(1));
        poster.outcome(0).progressed(1234);
        assertThat(progress).extracting(SnapshotProgress::bytes).containsExactly(1234L);
        assertThat(peer.status().snapshots())
                .extracting(SnapshotProgress::bytes)
                .containsExactly(1234L);
        assertThat(outcome).isNotDone();

        poster.outcome(0).delivered();
        pass(Duration.ZERO);
        assertThat(outcome).isCompleted();
        assertThat(peer.status().snapshots()).isEmpty();
    }

    @Test
    void shouldIgnoreOutcomeOfEqualSnapshot() {
        CompletableFuture<Void> outcome = send(SnapshotSource.of(data(10)));
        peer.send(new Envelope(peer.id(), 0, poster.posts().get(0).message()));
        pass(Duration.ZERO);

        poster.outcome(1).delivered();
        pass(Duration.ZERO);
        assertThat(outcome).isNotDone();

        poster.outcome(0).rejected(PeerException.unreachable("its own cause"));
        pass(Duration.ZERO);
        assertFailed(outcome, "its own cause");
    }

    @Test
    void shouldAbortPostWhenSourceCancels() {
        CompletableFuture<Void> canceled = new CompletableFuture<>();
        CompletableFuture<Void> outcome = send(new CancelingSource(canceled));
        List<Throwable> aborts = new ArrayList<>();
        poster.outcome(0).abortable(aborts::add);

        canceled.complete(null);
        pass(Duration.ZERO);

        assertThat(aborts).hasSize(1);
        assertFailed(outcome, "was canceled");
    }

    @Test
    void shouldCloseSourceOnceWhenItCancelsWhileTransferStarts() {
        CancelingSource source = new CancelingSource(starting);

        assertFailed(send(source), "was canceled");
        assertThat(source.closes).isOne();
    }

    @Test
    void shouldFailWithoutPostWhenMessageExceedsLimit() {
        assertFailed(send(SnapshotSource.of(data(LIMIT))), "exceeds the limit of " + LIMIT + " bytes");
        assertThat(poster.posts()).isEmpty();
        assertThat(dropped()).isEqualTo(Map.of(DropReason.TOO_LARGE, 1L));
    }

    @Test
    void shouldCountDropWhenDataFindsNoMemory() {
        Quota quota = environment.memory().snapshots();
        try (Quota.Charge others = quota.open()) {
            others.reserve(quota.maxBytes() - LIMIT / 2);

            assertFailed(send(SnapshotSource.of(data(LIMIT - 1000))), "memory limit exceeded");
        }
        assertThat(poster.posts()).isEmpty();
        assertThat(dropped()).isEqualTo(Map.of(DropReason.MEMORY_LIMIT, 1L));
    }

    private Map<DropReason, Long> dropped() {
        return peer.status().lanes().get(Lane.PIPELINE).dropped();
    }

    private static ByteString data(int bytes) {
        byte[] data = new byte[bytes];
        new Random(1).nextBytes(data);
        return ByteString.copyFrom(data);
    }

    private CompletableFuture<Void> send(SnapshotSource data) {
        CompletableFuture<Void> outcome =
                sender.send(0, BARE, data, true, progress::add).toCompletableFuture();
        pass(Duration.ZERO);
        return outcome;
    }

    private void pass(Duration time) {
        member.scheduler.advance(time);
    }

    private static void assertFailed(CompletableFuture<Void> outcome, String cause) {
        assertThat(outcome).failsWithin(Duration.ZERO).withThrowableThat().withMessageContaining(cause);
    }
}
