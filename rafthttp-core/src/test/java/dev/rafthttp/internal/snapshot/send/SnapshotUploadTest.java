package dev.rafthttp.internal.snapshot.send;

import static dev.rafthttp.SnapshotStatus.FAILURE;
import static dev.rafthttp.SnapshotStatus.FINISH;
import static java.time.Duration.ofMinutes;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.rafthttp.Direction;
import dev.rafthttp.Lane;
import dev.rafthttp.RaftCallback;
import dev.rafthttp.SnapshotProgress;
import dev.rafthttp.SnapshotProgress.RetryReason;
import dev.rafthttp.SnapshotProgress.State;
import dev.rafthttp.SnapshotSource;
import dev.rafthttp.SnapshotStatus;
import dev.rafthttp.StreamType;
import dev.rafthttp.fixture.RecordingCallback;
import dev.rafthttp.internal.concurrent.Scheduler.Cancellable;
import dev.rafthttp.internal.error.FailureReason;
import dev.rafthttp.internal.error.PeerException;
import dev.rafthttp.internal.peer.Peer;
import dev.rafthttp.internal.peer.send.Poster;
import dev.rafthttp.internal.protocol.Incarnation;
import dev.rafthttp.internal.protocol.Protocol;
import dev.rafthttp.internal.protocol.RejectedException;
import dev.rafthttp.internal.protocol.Rejection;
import dev.rafthttp.internal.protocol.UploadResponse;
import dev.rafthttp.internal.snapshot.SnapshotLimits;
import dev.rafthttp.internal.snapshot.UploadRequest;
import dev.rafthttp.internal.snapshot.UploadRequest.Complete;
import dev.rafthttp.internal.snapshot.UploadRequest.PartData;
import dev.rafthttp.internal.snapshot.receive.StagedSnapshot;
import dev.rafthttp.internal.snapshot.receive.UploadFixture;
import dev.rafthttp.internal.snapshot.send.SnapshotClient.Part;
import dev.rafthttp.raftpb.MessageType;
import dev.rafthttp.spi.FileSnapshotStore.Key;
import dev.rafthttp.spi.PeerEvent;
import dev.rafthttp.testkit.LogLines;
import java.io.IOException;
import java.net.URI;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BiPredicate;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the upload sender against the real receiver in virtual time. */
class SnapshotUploadTest {
    private static final int QUOTA = 16 << 20;
    private static final int SLOW = SnapshotRateLimiter.MIN_RATE;

    @AutoClose
    private final UploadFixture receiver = new UploadFixture(QUOTA);

    private final Peer peer = receiver.newPeer();
    private final SnapshotRateLimiter pacing =
            new SnapshotRateLimiter(receiver.environment.config(), receiver.member.scheduler);
    private final SnapshotSender sender = new SnapshotSender(receiver.environment, peer, pacing, new Client());
    private final List<Part> parts = new ArrayList<>();
    private Predicate<UploadRequest> losesResponse = request -> false;
    private boolean isAlwaysPending;
    private int requests;

    /** The number of requests to which a proxy will respond with 404. */
    private int unroutedRequests;

    /** Returns true to keep a part from the receiver, like a proxy. */
    private BiPredicate<Part, SnapshotClient.Outcome> intercepts = (part, outcome) -> false;

    /** A client with a latency of one millisecond per request. */
    private final class Client implements SnapshotClient {
        @Override
        public boolean isRunning() {
            return true;
        }

        @Override
        public Cancellable request(URI url, UploadRequest request, Outcome outcome) {
            requests++;
            if (unroutedRequests-- > 0) {
                return receiver.member.scheduler.schedule(
                        () -> outcome.unsupported(false, PeerException.unreachable("404")), 1_000_000);
            }
            if (isAlwaysPending) {
                return receiver.member.scheduler.schedule(
                        () -> outcome.responded(UploadResponse.Status.PENDING), 1_000_000);
            }
            if (request instanceof Part part) {
                parts.add(part);
                if (intercepts.test(part, outcome)) {
                    return Cancellable.NONE;
                }
            }
            Consumer<UploadResponse> responder = response -> {
                if (losesResponse.test(request)) {
                    outcome.failed(0, PeerException.unreachable("reset"));
                } else if (response instanceof Rejection rejected) {
                    outcome.rejected(rejected.reason(), new PeerException(FailureReason.REJECTED, rejected.detail()));
                } else {
                    outcome.responded(response);
                }
            };
            return receiver.member.scheduler.schedule(
                    request instanceof Part part
                            ? () -> stream(part, responder)
                            : () -> receiver.uploads.handle(receiver.sender, request, responder),
                    1_000_000);
        }

        private void stream(Part part, Consumer<UploadResponse> responder) {
            AtomicLong position = new AtomicLong();
            part.body().writeTo((piece, isLast, then) -> {
                PartData data =
                        new PartData(part.id(), part.offset(), position.getAndAdd(piece.remaining()), piece, isLast);
                receiver.uploads.handle(receiver.sender, data, response -> {
                    if (isLast || response instanceof Rejection) {
                        responder.accept(response);
                    } else {
                        then.run();
                    }
                });
            });
        }

        @Override
        public void post(URI url, BodyWriter body, Poster.Outcome outcome) {
            throw new AssertionError("unexpected fallback to a single post");
        }
    }

    private static ByteString data(long seed, int bytes) {
        byte[] data = new byte[bytes];
        new SplittableRandom(seed).nextBytes(data);
        return ByteString.copyFrom(data);
    }

    private CompletableFuture<Void> send(long index, SnapshotSource data) {
        return sender.send(0, UploadFixture.message(index), data, false, progress -> {})
                .toCompletableFuture();
    }

    private CompletableFuture<Void> sendInGroup(long group) {
        return sender.send(group, UploadFixture.message(1), SnapshotSource.of(data(1, 100)), false, progress -> {})
                .toCompletableFuture();
    }

    /** Returns a source that passes the action that cancels its transfer to a consumer. */
    private static SnapshotSource cancelable(Consumer<Runnable> canceler) {
        return new SnapshotSource() {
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
                canceler.accept(cancel);
            }

            @Override
            public void close() {}
        };
    }

    private CompletableFuture<Void> send(long index, ByteString data) {
        return send(index, SnapshotSource.of(data));
    }

    private static void assertFailed(CompletableFuture<Void> outcome, String why) {
        assertThat(outcome).failsWithin(Duration.ZERO).withThrowableThat().withMessageContaining(why);
    }

    private void assertReported(SnapshotStatus... statuses) {
        assertThat(receiver.member.raft.snapshots())
                .extracting(RecordingCallback.SnapshotReport::status)
                .containsExactly(statuses);
    }

    private SnapshotProgress progress() {
        return peer.status().snapshots().get(0);
    }

    /** Writes a partial snapshot file like the one that an interrupted upload would leave behind. */
    private Path writePartialFile(long index, ByteString data) throws IOException {
        return Files.write(receiver.partialFile(index), data.toByteArray());
    }

    @Test
    void shouldRejectOffersWhileTooManyUploadsAreRemembered() throws IOException {
        try (UploadFixture small = new UploadFixture(
                QUOTA, config -> config.maxMessageBytes(1 << 10).queue(16, 256 << 10))) {
            List<UploadResponse> responses = new ArrayList<>();
            for (long group = 1; group <= 65; group++) {
                small.uploads.handle(small.sender, new UploadRequest.Offer(group, 0, 1, 1, 0, false), responses::add);
                small.pass(Duration.ofMillis(1));
            }

            assertThat(responses.subList(0, 64)).hasOnlyElementsOfType(UploadResponse.Accepted.class);
            assertThat(responses.get(64))
                    .isInstanceOfSatisfying(
                            Rejection.class,
                            rejected -> assertThat(rejected.detail()).contains("too many recent uploads", "limit 64"));
        }
    }

    @Test
    void shouldWaitWithoutLimitWhileNodeHoldsSnapshot() {
        CompletableFuture<Void> accepted = new CompletableFuture<>();
        receiver.accepted = accepted;
        CompletableFuture<Void> outcome = send(1, data(1, 100));

        receiver.pass(ofMinutes(60));
        assertThat(progress().state()).isEqualTo(State.WAITING);
        assertThat(receiver.sender.status().snapshots().get(0).state()).isEqualTo(State.WAITING);
        assertThat(progress().retries()).isEmpty();
        accepted.complete(null);
        receiver.pass(ofSeconds(2));

        assertThat(outcome).isCompleted();
        assertThat(receiver.received).hasSize(1);
        assertReported(FINISH);
    }

    @Test
    void shouldFailWhenReceiverNeverFinishesItsOwnWork() {
        isAlwaysPending = true;
        CompletableFuture<Void> outcome = send(1, data(1, 100));

        receiver.pass(ofMinutes(11));

        assertFailed(outcome, "upload stalled and timed out");
        assertReported(FAILURE);
    }

    @Test
    void shouldFailWaitOnlyWhenConfirmationsStopForSnapshotTimeout() {
        receiver.accepted = new CompletableFuture<>();
        CompletableFuture<Void> outcome = send(1, data(1, 100));
        receiver.pass(ofSeconds(5));
        losesResponse = request -> true;
        receiver.pass(ofSeconds(25));
        losesResponse = request -> false;
        receiver.pass(ofSeconds(5));

        losesResponse = request -> true;
        receiver.pass(ofSeconds(28));
        assertThat(outcome).isNotDone();
        receiver.pass(ofSeconds(3));

        assertFailed(outcome, "has not confirmed for 30000 ms that its node holds the snapshot; last error: reset");
        assertReported(FAILURE);
    }

    @Test
    void shouldFailWaitWhenReceiverRestarts() {
        receiver.accepted = new CompletableFuture<>();
        CompletableFuture<Void> outcome = send(1, data(1, 100));
        receiver.pass(ofSeconds(5));

        receiver.restart();
        receiver.pass(ofSeconds(2));

        assertFailed(outcome, "outcome unknown");
        assertThat(receiver.received).hasSize(1);
    }

    @Test
    void shouldQueueSnapshotOnlyWhenWaitsReachTheirLimit() {
        CompletableFuture<Void> first = new CompletableFuture<>();
        receiver.accepted = first;
        sendInGroup(1);
        receiver.pass(ofSeconds(1));
        receiver.accepted = new CompletableFuture<>();
        LongStream.rangeClosed(2, SnapshotLimits.MAX_WAITS).forEach(this::sendInGroup);
        receiver.pass(ofSeconds(5));
        assertThat(receiver.received).hasSize(SnapshotLimits.MAX_WAITS);

        receiver.accepted = RaftCallback.ACCEPTED;
        CompletableFuture<Void> surplus = sendInGroup(1000);
        List<UploadResponse> responses = new ArrayList<>();
        receiver.uploads.handle(receiver.sender, new UploadRequest.Offer(1001, 0, 1, 1, 0, false), responses::add);
        receiver.pass(ofSeconds(2));
        assertThat(surplus).isNotDone();
        assertThat(responses).singleElement().asString().contains("are waiting for the node (limit 128)");
        first.complete(null);
        receiver.pass(ofSeconds(2));

        assertThat(surplus).isCompleted();
    }

    @ParameterizedTest
    @ValueSource(longs = {1, 2})
    void shouldDeliverLaterSnapshotWhenWaitWasCanceled(long laterIndex) {
        receiver.accepted = new CompletableFuture<>();
        List<Runnable> cancel = new ArrayList<>();
        CompletableFuture<Void> canceled = send(1, cancelable(cancel::add));
        receiver.pass(ofSeconds(1));
        receiver.accepted = RaftCallback.ACCEPTED;

        cancel.get(0).run();
        CompletableFuture<Void> later = send(laterIndex, data(1, 100));
        receiver.pass(ofSeconds(1));

        assertFailed(canceled, "was canceled");
        assertThat(later).isCompleted();
        receiver.pass(ofSeconds(40));
        assertThat(receiver.sender.status().snapshots()).isEmpty();
    }

    @Test
    void shouldEndReceiversWaitAtOnceWhenCanceled() {
        receiver.accepted = new CompletableFuture<>();
        List<Runnable> cancel = new ArrayList<>();
        send(1, cancelable(cancel::add));
        receiver.pass(ofSeconds(1));
        assertThat(receiver.sender.status().snapshots()).hasSize(1);

        cancel.get(0).run();
        receiver.pass(ofSeconds(1));

        assertThat(receiver.sender.status().snapshots()).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(longs = {0, 100, 2000})
    void shouldEndReceiversWaitWhenCanceledDuringCompletion(long syncMillis) {
        receiver.accepted = new CompletableFuture<>();
        // The receiver's first task in this state syncs the file.
        AtomicLong syncNanos = new AtomicLong(Duration.ofMillis(syncMillis).toNanos());
        receiver.taskDelayNanos = () -> receiver.sender.status().snapshots().stream()
                        .anyMatch(upload -> upload.state() == SnapshotProgress.State.COMPLETING)
                ? syncNanos.getAndSet(0)
                : 0;
        List<Runnable> cancel = new ArrayList<>();
        CompletableFuture<Void> canceled = send(1, cancelable(cancel::add));
        receiver.pass(Duration.ofMillis(20));
        assertThat(progress().state()).isEqualTo(SnapshotProgress.State.COMPLETING);
        assertThat(receiver.received).hasSize(syncMillis == 0 ? 1 : 0);

        cancel.get(0).run();
        receiver.pass(ofSeconds(3));

        assertFailed(canceled, "was canceled");
        assertThat(receiver.sender.status().snapshots()).isEmpty();
    }

    @Test
    void shouldNotOfferSnapshotAgainWhileWaitingForIt() {
        CompletableFuture<Void> accepted = new CompletableFuture<>();
        receiver.accepted = accepted;
        List<CompletableFuture<Void>> outcomes = List.of(sendInGroup(1), sendInGroup(1));
        receiver.pass(ofSeconds(5));
        assertThat(receiver.received).hasSize(1);

        accepted.complete(null);
        receiver.pass(ofSeconds(2));

        assertThat(outcomes).allSatisfy(outcome -> assertThat(outcome).isCompleted());
    }

    private void failDial() {
        peer.events().emit(new PeerEvent.DialFailed(StreamType.MESSAGE, PeerException.unreachable("refused"), false));
    }

    @Test
    void shouldFailNewSnapshotAtOnceForFiveSecondsAfterFailedAttempt() {
        failDial();
        receiver.pass(ofSeconds(4));
        peer.events().emit(new PeerEvent.RoundTrip(Lane.PIPELINE, 1));

        CompletableFuture<Void> outcome = send(1, data(1, 100));
        receiver.pass(ofSeconds(1));
        assertFailed(outcome, "unreachable peer: refused");
        assertThat(requests).isZero();

        send(1, data(1, 100));
        receiver.pass(ofSeconds(1));
        assertReported(FAILURE, FINISH);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void shouldSendSnapshotWhenAnythingArrivedAfterFailedAttempt(boolean isMessage) {
        failDial();
        if (isMessage) {
            peer.events().received(Lane.MESSAGE, MessageType.MsgHeartbeatResp, 1, 10);
        } else {
            peer.events().emit(new PeerEvent.StreamOpened(StreamType.MESSAGE, Direction.INBOUND));
        }

        CompletableFuture<Void> outcome = send(1, data(1, 100));
        receiver.pass(ofSeconds(1));

        assertThat(outcome).isCompleted();
    }

    @ParameterizedTest
    @CsvSource({"502, false, true", "403, false, false", "503, true, false"})
    void shouldFailNewSnapshotOnlyWhenResponseToDialMeansThatPeerIsDown(
            int status, boolean isFromPeer, boolean isDown) {
        String cluster = receiver.environment.config().clusterId().toString();
        Rejection response = Rejection.parse(
                receiver.environment.config().clusterId(),
                status,
                isFromPeer ? Map.of(Protocol.CLUSTER_ID, List.of(cluster)) : Map.of(),
                "peer unreachable");
        peer.events()
                .emit(new PeerEvent.DialFailed(
                        StreamType.MESSAGE,
                        new PeerException(FailureReason.REJECTED, "rejected", new RejectedException(response)),
                        false));

        send(1, data(1, 100));
        receiver.pass(ofSeconds(1));

        assertReported(isDown ? FAILURE : FINISH);
    }

    @Test
    void shouldKeepTransferRunningWhenDialsFail() {
        pacing.setRate(SLOW);
        CompletableFuture<Void> outcome = send(1, data(1, 3 * SLOW));
        receiver.pass(ofSeconds(1));

        failDial();
        receiver.pass(ofSeconds(4));

        assertThat(outcome).isCompleted();
    }

    @Test
    void shouldUploadWhenProxyBrieflyHasNoRoute() {
        unroutedRequests = 2;

        CompletableFuture<Void> outcome = send(1, data(1, 100));
        receiver.pass(ofSeconds(1));

        assertThat(outcome).isCompleted();
    }

    @Test
    void shouldReclaimPartialFileAndRecreateDirectoryForOutgoingSnapshot() throws IOException {
        Path partial = writePartialFile(1, data(1, QUOTA / 2 + 1));
        StagedSnapshot outgoing = receiver.directory.stage();
        outgoing.create(QUOTA / 2);
        assertThat(partial).doesNotExist();
        outgoing.discard();

        Files.delete(receiver.store.directory());
        StagedSnapshot next = receiver.directory.stage();
        next.create(1);

        assertThat(receiver.files()).hasSize(1);
        next.discard();
    }

    @Test
    void shouldReportLastErrorWhenUploadTimesOut() {
        losesResponse = request -> !parts.isEmpty();
        CompletableFuture<Void> outcome = send(1, data(1, 100));

        receiver.pass(ofSeconds(29));
        assertThat(progress().retries()).containsOnlyKeys(RetryReason.CONNECTION);
        assertThat(progress().lastError()).contains("reset");
        receiver.pass(ofSeconds(2));

        assertFailed(outcome, "at byte 0; last error: reset");
        assertReported(FAILURE);
    }

    @Test
    void shouldApplyRateChangesAndReportProgress() {
        ByteString data = data(1, 100 * SLOW);
        pacing.setRate(SLOW);
        CompletableFuture<Void> outcome = send(7, data);

        receiver.pass(ofSeconds(60));
        for (SnapshotProgress end :
                List.of(progress(), receiver.sender.status().snapshots().get(0))) {
            assertThat(end.index()).isEqualTo(7);
            assertThat(end.state()).isEqualTo(State.TRANSFERRING);
            assertThat(end.bytes()).isBetween(59L * SLOW, 61L * SLOW);
            assertThat(end.bytesPerSecond()).isBetween(SLOW * 95L / 100, SLOW * 105L / 100);
            assertThat(end.remaining().orElseThrow()).isBetween(ofSeconds(38), ofSeconds(42));
        }
        pacing.setRate(10 * SLOW);
        receiver.pass(ofSeconds(2));
        assertThat(progress().bytes()).isBetween(79L * SLOW, 81L * SLOW);
        pacing.setRate(0);
        receiver.pass(ofSeconds(1));

        assertThat(outcome).isCompleted();
        assertThat(receiver.received).containsExactly(data);
        assertThat(peer.status().snapshots()).isEmpty();
        assertThat(receiver.sender.status().snapshots()).isEmpty();
    }

    @Test
    void shouldAcceptSnapshotWhenAbandonedUploadsFillAllSlots() {
        for (int group = 10; group < 10 + SnapshotLimits.MAX_PER_GROUP; group++) {
            receiver.uploads.handle(receiver.sender, new UploadRequest.Offer(group, 0, 0, 1, 0, false), response -> {});
        }

        CompletableFuture<Void> outcome = send(1, data(1, 100));
        receiver.pass(ofSeconds(1));

        assertThat(outcome).isCompleted();
    }

    @Test
    void shouldQueueSnapshotsOfSameGroup() {
        pacing.setRate(SLOW);
        List<CompletableFuture<Void>> outcomes = Stream.of(1, 1, 2, 3)
                .map(index -> send(index, data(index, 20 * SLOW)))
                .toList();

        receiver.pass(ofSeconds(15));
        assertThat(peer.status().snapshots())
                .extracting(SnapshotProgress::state)
                .containsExactly(State.TRANSFERRING, State.QUEUED, State.QUEUED, State.QUEUED);
        receiver.pass(ofSeconds(70));

        assertThat(outcomes).allSatisfy(outcome -> assertThat(outcome).isCompleted());
    }

    @Test
    void shouldNotSendQueuedSnapshotToLaterNode() {
        pacing.setRate(SLOW);
        peer.identity().incarnationAnnounced(new Incarnation("process", 0));
        CompletableFuture<Void> running = send(1, data(1, 2 * SLOW));
        CompletableFuture<Void> queued = send(2, data(2, 100));
        receiver.pass(ofSeconds(1));

        peer.identity().incarnationAnnounced(new Incarnation("process", 1));
        CompletableFuture<Void> later = send(3, data(3, 100));
        receiver.pass(ofSeconds(3));

        assertThat(receiver.received).containsExactly(data(1, 2 * SLOW), data(3, 100));
        assertThat(running).isCompleted();
        assertFailed(queued, "restarted while the snapshot was queued");
        assertThat(later).isCompleted();
        assertReported(FINISH, FAILURE, FINISH);
    }

    @Test
    void shouldRestartUploadWhenPartialFileDoesNotMatchSource() throws IOException {
        ByteString data = data(1, 10 << 20);
        writePartialFile(1, data(2, 9 << 20));
        Path file = Files.write(receiver.store.directory().resolveSibling("data"), data.toByteArray());

        CompletableFuture<Void> outcome = send(1, SnapshotSource.of(file));
        receiver.pass(ofSeconds(1));

        assertThat(outcome).isCompleted();
        assertThat(receiver.received).containsExactly(data);
    }

    private List<Long> partKibibytes() {
        return parts.stream().map(part -> part.body().length() >> 10).toList();
    }

    @Test
    void shouldGrowPartsUntilProxyRejectsThem() {
        intercepts = (part, outcome) -> {
            boolean isTooLarge = part.body().length() > 1_000_000;
            if (isTooLarge) {
                outcome.failed(413, PeerException.unreachable("too large"));
            }
            return isTooLarge;
        };
        ByteString data = data(1, 3_900 << 10);

        CompletableFuture<Void> outcome = send(1, data);
        receiver.pass(ofSeconds(1));

        assertThat(outcome).isCompleted();
        assertThat(receiver.received).containsExactly(data);
        assertThat(partKibibytes()).startsWith(60L, 960L, 2_880L, 960L, 960L, 960L);
    }

    @Test
    void shouldShrinkPartsAfterTimeoutAndGrowThemAgain() {
        intercepts = (part, outcome) -> parts.size() == 2;

        CompletableFuture<Void> outcome = send(1, data(1, 2 << 20));
        receiver.pass(ofSeconds(29));

        assertThat(outcome).isCompleted();
        assertThat(partKibibytes()).startsWith(60L, 960L, 15L, 30L, 60L);
    }

    @Test
    void shouldNotTimeOutWhenRateIsLoweredDuringLargePart() {
        pacing.setRate(4 << 20);
        CompletableFuture<Void> outcome = send(1, data(1, 10 << 20));
        receiver.pass(ofSeconds(1));

        pacing.setRate(SLOW);
        receiver.pass(ofMinutes(2));

        assertThat(outcome).isNotDone();
        assertThat(progress().retries()).isEmpty();
    }

    @Test
    void shouldNotTimeOutWhileOtherTransfersUseRateLimit() {
        pacing.setRate(SLOW);
        // Each turn then takes longer than the response timeout.
        IntStream.range(0, 1000).forEach(other -> competeForRate());
        CompletableFuture<Void> outcome = send(1, data(1, 1 << 20));

        receiver.pass(ofMinutes(2));
        assertThat(progress().retries()).isEmpty();
        pacing.setRate(0);
        receiver.pass(ofSeconds(5));

        assertThat(outcome).isCompleted();
    }

    private void competeForRate() {
        if (pacing.rate() > 0) {
            receiver.member.scheduler.schedule(
                    this::competeForRate,
                    pacing.reserve(BodyWriter.BUFFER_BYTES).delayNanos());
        }
    }

    @Test
    void shouldStartAgainWhenReceiverLosesStoredBytes() throws IOException {
        ByteString data = data(1, 10 * SLOW);
        pacing.setRate(SLOW);
        CompletableFuture<Void> outcome = send(1, data);
        receiver.pass(ofSeconds(8));

        Files.delete(receiver.files().get(0));
        receiver.restart();
        receiver.pass(ofSeconds(15));

        assertThat(outcome).isCompleted();
        assertThat(receiver.received).containsExactly(data);
    }

    @ParameterizedTest
    @CsvSource({"0, 4", "10000, 1"})
    void shouldLimitConcurrentSnapshotsPerPeer(int otherPeers, int slots) {
        IntStream.range(0, otherPeers)
                .forEach(other -> receiver.environment.memory().peerAdded());
        isAlwaysPending = true;
        Peer healthy = receiver.newPeer();

        for (int i = 0; i < 20; i++) {
            sender.send(i / 5, UploadFixture.message(1), SnapshotSource.of(ByteString.EMPTY), false, progress -> {});
        }
        sender.send(9, UploadFixture.message(1), SnapshotSource.of(ByteString.EMPTY), false, progress -> {});
        new SnapshotSender(receiver.environment, healthy, pacing, new Client())
                .send(0, UploadFixture.message(1), SnapshotSource.of(ByteString.EMPTY), false, progress -> {});
        receiver.pass(ofSeconds(1));

        assertThat(peer.status().snapshots())
                .filteredOn(each -> each.state() != State.QUEUED)
                .extracting(SnapshotProgress::group)
                .hasSize(slots)
                .doesNotHaveDuplicates();
        assertThat(healthy.status().snapshots().get(0).state()).isEqualTo(State.RESUMING);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void shouldNotDeliverTwiceWhenFinalResponseIsLost(boolean restarts) {
        losesResponse = request -> {
            if (request instanceof Complete) {
                losesResponse = later -> false;
                if (restarts) {
                    receiver.restart();
                }
            }
            return request instanceof Complete;
        };

        CompletableFuture<Void> outcome = send(1, data(1, 100));
        receiver.pass(ofSeconds(1));

        assertThat(outcome).isDone();
        assertThat(receiver.received).hasSize(1);
        assertReported(restarts ? FAILURE : FINISH);
    }

    /** A receiver deletes its file after a write error, and a proxy may replace its early response with a 502. */
    @Test
    void shouldFailWhenReceiverKeepsLosingStoredBytes() {
        intercepts = (part, outcome) -> {
            if (part.offset() > 0) {
                receiver.uploads.handle(
                        receiver.sender,
                        new UploadRequest.Cancel(part.id()),
                        deleted -> outcome.failed(502, PeerException.unreachable("bad gateway")));
            }
            return part.offset() > 0;
        };
        pacing.setRate(SLOW);

        CompletableFuture<Void> outcome = send(1, data(1, 1 << 20));
        receiver.pass(ofMinutes(2));

        assertFailed(outcome, "lost the uploaded data 4 times; last error: bad gateway");
        assertReported(FAILURE);
    }

    @ParameterizedTest
    @ValueSource(ints = {-1, 0, 1})
    void shouldCloseSourceAndFreeMemoryWhetherOrNotItsSizeIsRight(int excessBytes) {
        SnapshotSource data = SnapshotSource.of(data(1, 1000 + excessBytes));
        AtomicLong closes = new AtomicLong();

        CompletableFuture<Void> outcome = send(1, new SnapshotSource() {
            @Override
            public long size() {
                return 1000;
            }

            @Override
            public int read(long position, ByteBuffer target) throws IOException {
                return data.read(position, target);
            }

            @Override
            public void close() {
                closes.incrementAndGet();
            }
        });
        receiver.pass(ofSeconds(1));

        assertThat(outcome).isDone();
        assertReported(excessBytes == 0 ? FINISH : FAILURE);
        assertThat(closes).hasValue(1);
        assertThat(receiver.environment.memory().usedBytes()).isZero();
    }

    @Test
    void shouldNotCountFinishedSnapshotsAsPending() {
        for (int index = 1; index <= SnapshotLimits.MAX_PER_GROUP + 1; index++) {
            CompletableFuture<Void> outcome = send(index, data(1, 100));
            receiver.pass(ofSeconds(1));

            assertThat(outcome).isCompleted();
        }
    }

    @Test
    void shouldDeletePartialFileAfterOneHour() throws IOException {
        Path file = writePartialFile(1, data(1, 100));

        receiver.pass(ofMinutes(59));
        assertThat(file).exists();
        receiver.pass(ofMinutes(3));

        assertThat(receiver.files()).isEmpty();
    }

    @Test
    void shouldEvictOldestPartialFileWhenSpaceIsNeeded() throws IOException {
        writePartialFile(3, data(1, 200));
        receiver.pass(ofSeconds(1));
        Path newer = writePartialFile(2, data(1, 200));
        Path stored = Files.write(receiver.store.path(new Key(0, 1, 1)), new byte[QUOTA - 400]);

        receiver.reserve(150);

        assertThat(receiver.files()).containsExactly(stored, newer);
    }

    @Test
    void shouldDeleteTemporaryFileOnStartup() throws IOException {
        Path file = writePartialFile(1, data(1, 100));
        Files.move(file, receiver.temporaryFile());

        receiver.restart();
        receiver.pass(Duration.ZERO);

        assertThat(receiver.files()).isEmpty();
    }

    @Test
    void shouldDeletePartialFileWhenSpaceRunsOutDuringUpload() throws IOException {
        pacing.setRate(1 << 20);
        CompletableFuture<Void> outcome = send(1, data(1, 10 << 20));
        receiver.pass(ofSeconds(1));

        Path stored = Files.write(receiver.store.path(new Key(0, 1, 1)), new byte[QUOTA / 2]);
        receiver.pass(ofSeconds(10));

        assertFailed(outcome, "more bytes needed");
        assertThat(receiver.files()).containsExactly(stored);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void shouldBackOffWhenRequestsFailOrStayPending(boolean isPending) {
        isAlwaysPending = isPending;
        losesResponse = request -> !parts.isEmpty();
        CompletableFuture<Void> outcome = send(1, data(1, 100));

        receiver.pass(ofSeconds(10));

        assertThat(outcome).isNotDone();
        assertThat(requests).isBetween(10, 50);
    }

    @ParameterizedTest
    @CsvSource({"0, 1", "7, 0"})
    void shouldLogOnlyUngroupedSnapshotsAtInfoLevel(long group, int lines) {
        try (LogLines log = LogLines.named("dev.rafthttp.internal.snapshot")) {
            CompletionStage<Void> outcome = sender.send(
                    group, UploadFixture.message(1), SnapshotSource.of(data(1, 100)), false, progress -> {});
            receiver.pass(ofSeconds(1));

            assertThat(outcome).isCompleted();
            assertThat(log.texts()).hasSize(lines);
        }
    }
}
