package dev.rafthttp.resilience;

import static dev.rafthttp.SnapshotStatus.FAILURE;
import static dev.rafthttp.SnapshotStatus.FINISH;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import dev.rafthttp.Checksums;
import dev.rafthttp.ClusterId;
import dev.rafthttp.Direction;
import dev.rafthttp.Envelope;
import dev.rafthttp.Lane;
import dev.rafthttp.MemberId;
import dev.rafthttp.PeerStatus.Encoding;
import dev.rafthttp.SnapshotSource;
import dev.rafthttp.SnapshotStatus;
import dev.rafthttp.fixture.CountedDeflate;
import dev.rafthttp.fixture.RecordingCallback;
import dev.rafthttp.fixture.TestSnapshots;
import dev.rafthttp.internal.protocol.Protocol;
import dev.rafthttp.internal.server.TransportInternals;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.raftpb.MessageType;
import dev.rafthttp.raftpb.Snapshot;
import dev.rafthttp.raftpb.SnapshotMetadata;
import dev.rafthttp.spi.FileSnapshotStore;
import dev.rafthttp.spi.FileSnapshotStore.Key;
import dev.rafthttp.spi.PeerEvent;
import dev.rafthttp.testkit.GeneratedData;
import dev.rafthttp.testkit.HttpProxy;
import dev.rafthttp.testkit.LogLines;
import dev.rafthttp.transport.JettyRaftTransport;
import dev.rafthttp.transport.fixture.TestMember;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests resumable snapshot uploads through a proxy that interrupts them at a known offset. */
class SnapshotUploadIT {
    private static final MemberId LEADER = new MemberId(1);
    private static final MemberId FOLLOWER = new MemberId(2);
    private static final URI NOWHERE = URI.create("http://127.0.0.1:9");
    private static final Duration TIMEOUT = Duration.ofMinutes(1);
    private static final Pattern OFFSET = Pattern.compile("\r\nUpload-Offset: (\\d+)");
    private static final int BYTES = 3_000_000;
    private static final int HELD_FROM = 50_000;

    private final RecordingCallback leaderRaft = new RecordingCallback();
    private final RecordingCallback followerRaft = new RecordingCallback();
    private final Queue<String> retries = new ConcurrentLinkedQueue<>();
    private final Queue<Long> offsets = new ConcurrentLinkedQueue<>();
    private final CompletableFuture<Void> released = new CompletableFuture<>();
    private final Path file;
    private final FileSnapshotStore store;
    private final HttpProxy proxy = new HttpProxy(NOWHERE, HttpProxy.Chunked.PASSED);
    private final CountedDeflate deflate = new CountedDeflate();
    private final Set<MemberId> compressing = new HashSet<>();
    private final Map<MemberId, Checksums> checksums = new HashMap<>();
    private JettyRaftTransport follower;
    private JettyRaftTransport leader;

    SnapshotUploadIT(@TempDir Path directory) throws IOException {
        file = directory.resolve("data");
        Files.copy(new GeneratedData(1, BYTES), file);
        store = new FileSnapshotStore(directory.resolve("snapshots"), 2L * BYTES);
        follower = startFollower();
        leader = startLeader();
    }

    @AfterEach
    void close() throws IOException {
        released.complete(null);
        leader.close();
        follower.close();
        proxy.close();
        await().until(() -> deflate.nativeBytes() == 0);
    }

    /** Uses long timeouts, so that a busy machine causes no retries. */
    private JettyRaftTransport.Builder member(MemberId id) {
        JettyRaftTransport.Builder builder = JettyRaftTransport.builder(id, new ClusterId(0xcafe));
        return (compressing.contains(id) ? builder.compression(deflate) : builder)
                .checksums(checksums.getOrDefault(id, Checksums.AUTO))
                .unreachableTimeout(TIMEOUT)
                .streamTimeout(TIMEOUT)
                .snapshotTimeout(TIMEOUT)
                .listener(peer -> event -> {
                    if (event instanceof PeerEvent.SnapshotRetried retry) {
                        retries.add(retry.direction() + " " + retry.reason());
                    }
                });
    }

    private JettyRaftTransport startFollower() {
        return startFollower(member(FOLLOWER));
    }

    private JettyRaftTransport startFollower(JettyRaftTransport.Builder builder) {
        JettyRaftTransport started =
                builder.listen("127.0.0.1", 0).snapshotReceiver(store).build(followerRaft);
        started.addPeer(LEADER, List.of(NOWHERE));
        started.start();
        proxy.target = started.urls().get(0);
        return started;
    }

    private JettyRaftTransport startLeader() {
        return startLeader(member(LEADER));
    }

    private JettyRaftTransport startLeader(JettyRaftTransport.Builder builder) {
        JettyRaftTransport started = builder.build(leaderRaft);
        started.addPeer(FOLLOWER, List.of(proxy.url()));
        started.start();
        return started;
    }

    private static Message message(int inlineBytes) {
        return TestMember.message(MessageType.MsgSnap, 1, 2, 0).toBuilder()
                .setSnapshot(Snapshot.newBuilder()
                        .setData(ByteString.copyFrom(new byte[inlineBytes]))
                        .setMetadata(SnapshotMetadata.newBuilder().setTerm(1).setIndex(7)))
                .build();
    }

    private CompletionStage<Void> send() {
        return leader.sendSnapshot(Envelope.of(message(0)), SnapshotSource.of(file));
    }

    private static long offsetOf(String headers) {
        Matcher offset = OFFSET.matcher(headers);
        return offset.find() && headers.contains("Upload-Complete: ?0") ? Long.parseLong(offset.group(1)) : -1;
    }

    /**
     * Starts an upload and waits until the follower has stored the beginning of the snapshot and the proxy is blocking
     * the next part.
     */
    private CompletionStage<Void> sendPrefix() {
        AtomicBoolean isHeld = new AtomicBoolean();
        proxy.filter = (headers, body) -> {
            if (offsetOf(headers) >= HELD_FROM) {
                isHeld.set(true);
                released.join();
                throw new IOException("reset");
            }
        };
        CompletionStage<Void> outcome = send();
        await().until(() -> isHeld.get()
                && follower.status().peers().get(0).snapshots().stream().anyMatch(each -> each.bytes() >= HELD_FROM));
        return outcome;
    }

    private void passAll(HttpProxy through) {
        through.filter = (headers, body) -> {
            if (offsetOf(headers) >= 0) {
                offsets.add(offsetOf(headers));
            }
        };
    }

    private void resetHeld() {
        passAll(proxy);
        released.complete(null);
    }

    private void assertResumed() {
        assertThat(offsets).isNotEmpty().allMatch(offset -> offset >= HELD_FROM);
    }

    private void assertArrived(CompletionStage<Void> outcome, SnapshotStatus... reports) throws IOException {
        assertThat(outcome).succeedsWithin(TIMEOUT);
        assertThat(followerRaft.processed()).hasSize(1);
        assertThat(Files.mismatch(file, store.path(new Key(0, 1, 7)))).isEqualTo(-1);
        assertThat(store.directory().toFile().list()).hasSize(1);
        assertReported(reports);
    }

    private void assertReported(SnapshotStatus... reports) {
        await().until(() -> leaderRaft.snapshots().size() >= reports.length);
        leader.close();
        assertThat(leaderRaft.snapshots())
                .extracting(RecordingCallback.SnapshotReport::status)
                .containsExactlyInAnyOrder(reports);
    }

    @Test
    void shouldResumeAfterConnectionReset() throws IOException {
        CompletionStage<Void> outcome = sendPrefix();
        assertThat(leader.status().peers().get(0).snapshots()).singleElement().satisfies(progress -> {
            assertThat(progress.outbound()).isTrue();
            assertThat(progress.totalBytes()).hasValue(BYTES + message(0).getSerializedSize() + Long.BYTES);
        });

        resetHeld();

        assertArrived(outcome, FINISH);
        assertResumed();
        assertThat(retries).contains("OUTBOUND CONNECTION");
    }

    @Test
    void shouldFailDeposedLeadersUploadAndDeliverThatOfItsSuccessor() throws IOException {
        MemberId successorId = new MemberId(3);
        follower.addPeer(successorId, List.of(NOWHERE));
        CompletionStage<Void> deposed = sendPrefix();
        Message newer = message(0).toBuilder()
                .setFrom(3)
                .setTerm(message(0).getTerm() + 1)
                .build();
        try (JettyRaftTransport successor = member(successorId)
                .peer(FOLLOWER, proxy.target.toString())
                .snapshotRate(100_000)
                .build(new RecordingCallback())) {
            successor.start();
            CompletionStage<Void> outcome = successor.sendSnapshot(Envelope.of(newer), SnapshotSource.of(file));
            await().until(() -> follower.status().peers().stream()
                    .anyMatch(peer ->
                            peer.id().equals(successorId) && !peer.snapshots().isEmpty()));

            resetHeld();

            assertThat(deposed).failsWithin(TIMEOUT).withThrowableThat().withMessageContaining("obsolete upload");
            successor.setSnapshotRate(0);
            assertArrived(outcome, FAILURE);
        }
    }

    @Test
    void shouldResumeOnNewUrlWhenPeerMoves() throws IOException {
        CompletionStage<Void> outcome = sendPrefix();
        try (HttpProxy other = new HttpProxy(proxy.target, HttpProxy.Chunked.PASSED)) {
            passAll(other);

            leader.updatePeer(FOLLOWER, List.of(NOWHERE, other.url()));

            assertArrived(outcome, FINISH);
            assertResumed();
        }
    }

    @Test
    void shouldResumeAfterReceiverRestart() throws IOException {
        CompletionStage<Void> outcome = sendPrefix();

        proxy.target = NOWHERE;
        follower.close();
        resetHeld();
        follower = startFollower();

        assertArrived(outcome, FINISH);
        assertResumed();
    }

    @Test
    void shouldResumeWhenPartArrivesWhileReceiverWithExecutorCloses() throws IOException {
        CompletableFuture<Void> opened = new CompletableFuture<>();
        CompletableFuture<Void> closing = new CompletableFuture<>();
        leader.close();
        follower.close();
        // The close ends the outbound streams after it has detached the node, and before it stops the server.
        follower = startFollower(member(FOLLOWER).callbackExecutor(task -> {}).listener(peer -> event -> {
            if (event instanceof PeerEvent.StreamOpened stream && stream.direction() == Direction.OUTBOUND) {
                opened.complete(null);
            } else if (event instanceof PeerEvent.StreamClosed closed && closed.direction() == Direction.OUTBOUND) {
                closing.complete(null);
            }
        }));
        leader = startLeader(member(LEADER).listen("127.0.0.1", 0));
        follower.updatePeer(LEADER, leader.urls());
        assertThat(opened).succeedsWithin(TIMEOUT);
        proxy.filter = (headers, body) -> {
            if (offsetOf(headers) >= HELD_FROM) {
                offsets.add(offsetOf(headers));
                released.join();
            }
        };
        CompletableFuture<Void> outcome = send().toCompletableFuture();
        await().until(() -> !offsets.isEmpty());
        CompletableFuture<Void> rejected = closing.thenRun(() -> {
            released.complete(null);
            await().until(() -> outcome.isDone() || !retries.isEmpty());
        });

        follower.close();
        follower = startFollower();

        assertThat(rejected).succeedsWithin(TIMEOUT);
        assertArrived(outcome, FINISH);
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void shouldResumeCompressedUploadAfterReceiverRestart(boolean withCompression) throws IOException {
        Files.writeString(file, HexFormat.of().formatHex(new GeneratedData(1, BYTES / 2).readAllBytes()));
        leader.close();
        follower.close();
        compressing.addAll(List.of(LEADER, FOLLOWER));
        follower = startFollower();
        leader = startLeader();
        CompletionStage<Void> outcome = sendPrefix();
        assertThat(encoding(leader).bytesAfter()).isLessThan(encoding(leader).bytesBefore());

        proxy.target = NOWHERE;
        follower.close();
        resetHeld();
        compressing.removeIf(id -> id.equals(FOLLOWER) && !withCompression);
        follower = startFollower();

        assertThat(outcome).succeedsWithin(TIMEOUT);
        assertThat(encoding(leader).compression().isPresent()).isEqualTo(withCompression);
        assertArrived(outcome, FINISH);
        assertResumed();
    }

    private static Encoding encoding(JettyRaftTransport member) {
        return Objects.requireNonNull(member.status().peers().get(0).lanes().get(Lane.PIPELINE))
                .encoding();
    }

    @Test
    void shouldResumeAfterSenderRestart() throws IOException {
        CompletionStage<Void> first = sendPrefix();

        leader.close();
        assertThat(first).failsWithin(TIMEOUT);
        resetHeld();
        leader = startLeader();

        assertArrived(send(), FAILURE, FINISH);
        assertResumed();
    }

    @Test
    void shouldRestartUploadWhenDataChanges() throws IOException {
        CompletionStage<Void> first = sendPrefix();
        leader.close();
        assertThat(first).failsWithin(TIMEOUT);
        resetHeld();
        leader = startLeader();

        Files.delete(file);
        Files.copy(new GeneratedData(2, BYTES), file);

        assertArrived(send(), FAILURE, FINISH);
        assertThat(retries).contains("OUTBOUND DATA_CHANGED");
    }

    @Test
    void shouldResendPartCorruptedByProxy() throws IOException {
        AtomicBoolean isFirst = new AtomicBoolean(true);
        proxy.filter = (headers, body) -> {
            if (offsetOf(headers) == 0 && isFirst.getAndSet(false)) {
                body[0] ^= 1;
            }
        };
        try (LogLines log = LogLines.named("dev.rafthttp.internal.snapshot")) {
            assertArrived(send(), FINISH);

            assertThat(retries).containsOnlyOnce("INBOUND DAMAGED", "OUTBOUND DAMAGED");
            assertThat(encoding(follower).checksumMismatches()).isOne();
            assertThat(log.warnings())
                    .anyMatch(
                            line -> line.contains("(damaged)") && line.contains("checksum mismatch (part at offset 0"));
        }
    }

    @Test
    void shouldRejectUploadExceedingQuota() {
        long length = 3L * BYTES + message(0).getSerializedSize() + Long.BYTES;
        GeneratedData data = new GeneratedData(1, 3L * BYTES);

        assertThat(leader.sendSnapshot(Envelope.of(message(0)), TestSnapshots.readOnce(data, 3L * BYTES)))
                .failsWithin(TIMEOUT)
                .withThrowableThat()
                .withMessageContainingAll("507", length + " more bytes needed", 2 * BYTES + " available");

        assertThat(data.position()).isZero();
        assertThat(data.isClosed()).isTrue();
        assertThat(store.directory()).isEmptyDirectory();
        assertReported(FAILURE);
    }

    @Test
    void shouldShrinkPartsWhenProxyRespondsWith413() throws IOException {
        proxy.maxBodyBytes = 16 << 10;

        assertArrived(send(), FINISH);

        assertThat(retries).contains("OUTBOUND PART_TOO_LARGE");
    }

    @Test
    void shouldStopCompressingWhenProxyRequiresContentLength() throws IOException {
        leader.close();
        follower.close();
        proxy.chunked = HttpProxy.Chunked.REFUSED;
        compressing.addAll(List.of(LEADER, FOLLOWER));
        follower = startFollower();
        leader = startLeader();

        assertArrived(send(), FINISH);
    }

    @Test
    void shouldUploadMessageLargerThanProxyBodyLimit() throws IOException {
        Message large = message(1_500_000);

        assertArrived(leader.sendSnapshot(Envelope.of(large), SnapshotSource.of(file)), FINISH);

        assertThat(followerRaft.processed().get(0).equals(large)).isTrue();
    }

    @ParameterizedTest
    @CsvSource({"1, uploads are required for checksums", "2, 'checksums require a resumable upload'"})
    void shouldFailWhenProxyBlocksUploadsAndChecksumsAreRequired(long requiring, String error) {
        checksums.put(new MemberId(requiring), Checksums.ON);
        restartBothWithoutUploads();

        assertThat(send()).failsWithin(TIMEOUT).withThrowableThat().withMessageContaining(error);

        assertThat(followerRaft.processed()).isEmpty();
        assertReported(FAILURE);
    }

    @Test
    void shouldWarnAndFallBackWhenProxyBlocksUploads() throws IOException {
        restartBothWithoutUploads();

        try (LogLines log = LogLines.named("dev.rafthttp.internal.snapshot")) {
            assertArrived(send(), FINISH);

            assertThat(log.warnings())
                    .anyMatch(line -> line.contains("without checksums, compression or resume support"));
        }
        assertThat(encoding(leader).checksums()).isFalse();
    }

    @Test
    void shouldBelieveOnlyPeerThatItDeclinesInlineData() {
        assertThat(sendInline()).succeedsWithin(TIMEOUT);
        assertThat(followerRaft.processed()).containsExactly(message(1000));

        restartBothWithoutUploads();

        assertThat(sendInline())
                .failsWithin(TIMEOUT)
                .withThrowableThat()
                .withMessageContainingAll("404", "response is not from cluster cafe");
    }

    private CompletionStage<Void> sendInline() {
        return TransportInternals.of(leader)
                .peers()
                .sendSnapshot(
                        Envelope.of(message(0)),
                        SnapshotSource.of(message(1000).getSnapshot().getData()),
                        true,
                        progress -> {});
    }

    @Test
    void shouldFailWhenPeerHasNoSnapshotReceiver() {
        try (JettyRaftTransport bare = member(FOLLOWER).listen("127.0.0.1", 0).build(followerRaft)) {
            bare.addPeer(LEADER, List.of(NOWHERE));
            bare.start();
            leader.updatePeer(FOLLOWER, bare.urls());

            assertThat(send())
                    .failsWithin(TIMEOUT)
                    .withThrowableThat()
                    .withMessageContaining("failed to save KV snapshot (no snapshot receiver is configured)");
        }
    }

    private void restartBothWithoutUploads() {
        leader.close();
        follower.close();
        proxy.blockedPath = Protocol.UPLOADS_PATH;
        follower = startFollower();
        leader = startLeader();
    }

    @Test
    void shouldReportFailureWhenFileIsMissing() {
        assertThat(leader.sendSnapshot(Envelope.of(message(0)), SnapshotSource.of(file.resolveSibling("missing"))))
                .failsWithin(TIMEOUT)
                .withThrowableThat()
                .withMessageContainingAll("cannot read snapshot", "missing");

        assertReported(FAILURE);
    }
}
