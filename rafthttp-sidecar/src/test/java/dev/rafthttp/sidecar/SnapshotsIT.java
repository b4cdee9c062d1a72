package dev.rafthttp.sidecar;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import com.google.protobuf.ByteString;
import dev.rafthttp.Dialect;
import dev.rafthttp.Envelope;
import dev.rafthttp.Lane;
import dev.rafthttp.MemberId;
import dev.rafthttp.RaftCallback;
import dev.rafthttp.SnapshotSource;
import dev.rafthttp.SnapshotStatus;
import dev.rafthttp.admin.config.ApiSettings;
import dev.rafthttp.admin.config.Storage;
import dev.rafthttp.internal.memory.MemoryBudget;
import dev.rafthttp.internal.memory.Quota;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.raftpb.MessageType;
import dev.rafthttp.session.FromNode;
import dev.rafthttp.session.Member;
import dev.rafthttp.session.Membership;
import dev.rafthttp.session.SendSnapshot;
import dev.rafthttp.session.SnapshotOffer;
import dev.rafthttp.session.ToNode;
import dev.rafthttp.sidecar.fixture.SidecarPair;
import dev.rafthttp.sidecar.fixture.Sidecars;
import dev.rafthttp.sidecar.fixture.TestNode;
import dev.rafthttp.spi.FileSnapshotStore;
import dev.rafthttp.testkit.LogLines;
import dev.rafthttp.testkit.NodeSocket;
import dev.rafthttp.transport.JettyRaftTransport;
import java.io.BufferedReader;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.lang.management.ManagementFactory;
import java.lang.management.MemoryMXBean;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.stream.Stream;
import org.eclipse.jetty.util.IO;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests snapshots between a sidecar and its peers. */
class SnapshotsIT extends SidecarPair {
    private static final int LIMIT_BYTES = 2 << 20;
    private static final Envelope SMALL = Envelope.of(Sidecars.snapshot(100));
    private static final Envelope LARGE = Envelope.of(Sidecars.snapshot(3 * LIMIT_BYTES + 1));
    private static final Envelope BARE = Envelope.of(Sidecars.snapshot(0));
    private static final ByteString DATA = LARGE.message().getSnapshot().getData();

    private final BlockingQueue<Message> atLibrary = new LinkedBlockingQueue<>();
    private final BlockingQueue<SnapshotStatus> libraryReports = new LinkedBlockingQueue<>();

    @Override
    public SidecarOptions optionsOfA() {
        return Sidecars.with(super.optionsOfA(), builder -> builder.maxMessageBytes(LIMIT_BYTES));
    }

    @Override
    public SidecarOptions optionsOfB() {
        return Sidecars.with(super.optionsOfB(), builder -> builder.maxMessageBytes(LIMIT_BYTES));
    }

    private List<Path> filesOf(String member) throws IOException {
        try (Stream<Path> files = Files.list(directory.resolve("snapshots-" + member))) {
            return files.filter(file -> !file.endsWith("rafthttp.lock")).toList();
        }
    }

    private void awaitNoFiles(String... members) {
        for (String member : members) {
            await().untilAsserted(() -> assertThat(filesOf(member)).isEmpty());
        }
    }

    private String result(Envelope snapshot) throws IOException {
        return TestNode.result(sender().sendSnapshot(snapshot));
    }

    private static SendSnapshot.Builder request(Envelope snapshot) {
        return SendSnapshot.newBuilder().setMessage(TestNode.frame(snapshot));
    }

    private static ByteString fetch(TestNode node, SnapshotOffer offer) throws IOException {
        ByteString.Output data = ByteString.newOutput();
        node.fetch(offer, data, "");
        return data.toByteString();
    }

    private static JsonObject nextEvent(BufferedReader events, String containing) {
        String line = events.lines()
                .filter(each -> each.startsWith("data: ") && each.contains(containing))
                .findFirst()
                .orElseThrow();
        return JsonParser.parseString(line.substring("data: ".length())).getAsJsonObject();
    }

    /** Starts member a, and the library as member b. With the etcd dialect, the library stands in for etcd. */
    private JettyRaftTransport startWithLibrary(Dialect dialect) throws IOException {
        JettyRaftTransport library = JettyRaftTransport.builder(Sidecars.B, Sidecars.CLUSTER)
                .listen(peerB.getHost(), peerB.getPort())
                .peerDialect(dialect)
                .groups(dialect == Dialect.PUSH)
                .peer(Sidecars.A, peerA.toString())
                .snapshotReceiver(new FileSnapshotStore(directory.resolve("snapshots-b")))
                .build(new RaftCallback() {
                    @Override
                    public CompletionStage<Void> process(Envelope envelope) {
                        atLibrary.add(envelope.message());
                        return ACCEPTED;
                    }

                    @Override
                    public void reportSnapshot(Envelope snapshot, SnapshotStatus status) {
                        libraryReports.add(status);
                    }
                });
        running.add(library);
        a(withDialect(optionsOfA(), dialect));
        library.start();
        awaitStreams();
        await().atMost(AWAIT_TIMEOUT)
                .until(() -> library.activeSince(Sidecars.A).isPresent());
        return library;
    }

    private static Message toA(Envelope snapshot) {
        return snapshot.message().toBuilder()
                .setFrom(Sidecars.B.value())
                .setTo(Sidecars.A.value())
                .build();
    }

    @ParameterizedTest
    @CsvSource({"0, 0", "0, 1", "0, 10000000", "7, 100", "7, 10000000"})
    void shouldDeliverInlineSnapshotAsSameMessage(long group, int bytes) throws Exception {
        connect();
        Message snapshot = Sidecars.snapshot(bytes);

        NodeSocket transfer = sender().sendSnapshot(new Envelope(Sidecars.B, group, snapshot));

        assertThat(receiver().nextSnapshot()).isEqualTo(new Envelope(Sidecars.A, group, snapshot));
        assertThat(transfer.read().getResult().getError()).isEmpty();
        assertThatThrownBy(transfer::read).isInstanceOf(EOFException.class);
        transfer.close();
        awaitNoFiles("a", "b");
    }

    @ParameterizedTest
    @EnumSource
    void shouldDeliverSeparateDataAndReportProgress(Dialect dialect) throws Exception {
        b(withDialect(optionsOfB(), dialect));
        a(withDialect(optionsOfA(), dialect));
        BufferedReader events = lines(nodeA.resolve("/v1/events"));
        List<BufferedReader> taps = List.of(lines(nodeA.resolve("/v1/tap")), lines(nodeB.resolve("/v1/tap")));

        NodeSocket transfer = sender().sendSnapshot(SMALL, DATA.newInput());

        SnapshotOffer offer = receiver().nextOffer();
        assertThat(offer.getInline()).isFalse();
        assertThat(offer.getSize()).isEqualTo(DATA.size());
        assertThat(TestNode.envelope(offer.getMessage()).message()).isEqualTo(SMALL.message());
        assertThat(fetch(receiver(), offer)).isEqualTo(DATA);
        assertThat(TestNode.result(transfer)).isEmpty();
        assertThat(nextEvent(events, "finished").get("bytes").getAsInt()).isEqualTo(DATA.size());
        for (BufferedReader tap : taps) {
            assertThat(tap.readLine()).contains("MsgSnap", "a → b");
        }
        awaitNoFiles("a", "b");
    }

    @ParameterizedTest
    @EnumSource
    void shouldSendToPeerThatIsNotSidecar(Dialect dialect) throws Exception {
        startWithLibrary(dialect);
        Message withinLimit = Sidecars.snapshot(LIMIT_BYTES / 2);

        try (LogLines log = LogLines.named("dev.rafthttp")) {
            assertThat(result(Envelope.of(withinLimit))).isEmpty();
            assertThat(log.warnings()).noneMatch(line -> line.contains("upload"));
        }
        assertThat(result(LARGE)).contains("limit of " + LIMIT_BYTES, "send the data separately");
        assertThat(TestNode.result(sender().sendSnapshot(BARE, DATA.newInput())))
                .isEmpty();

        assertThat(atLibrary).containsExactly(withinLimit, BARE.message());
        assertThat(filesOf("b"))
                .singleElement()
                .satisfies(file -> assertThat(file).hasBinaryContent(DATA.toByteArray()));
        awaitNoFiles("a");
    }

    /** The message travels on a stream, so its result comes from an acknowledgement. */
    @Test
    void shouldCompleteEachSnapshotOfGroupWhenPeerIsNotSidecar() throws Exception {
        startWithLibrary(Dialect.PUSH);

        for (int bytes : new int[] {100, LIMIT_BYTES / 2}) {
            Message snapshot = Sidecars.snapshot(bytes);
            assertThat(result(new Envelope(Sidecars.B, 7, snapshot))).isEmpty();
            assertThat(atLibrary.take()).isEqualTo(snapshot);
        }
        awaitNoFiles("a");
    }

    @ParameterizedTest
    @EnumSource
    void shouldReceiveFromPeerThatIsNotSidecar(Dialect dialect) throws Exception {
        JettyRaftTransport library = startWithLibrary(dialect);

        library.send(toA(SMALL));
        assertThat(sender().nextSnapshot().message()).isEqualTo(toA(SMALL));
        assertThat(libraryReports.take()).isEqualTo(SnapshotStatus.FINISH);
        library.send(toA(SMALL));
        sender().fetch(sender().nextOffer(), OutputStream.nullOutputStream(), "too old");
        assertThat(libraryReports.take()).isEqualTo(SnapshotStatus.FAILURE);
        CompletionStage<Void> sent = library.sendSnapshot(Envelope.of(toA(BARE)), SnapshotSource.of(DATA));

        assertThat(fetch(sender(), sender().nextOffer())).isEqualTo(DATA);
        assertThat(sent).succeedsWithin(AWAIT_TIMEOUT);
        awaitNoFiles("a");
    }

    @Test
    void shouldDelayOnlyEntriesOfSameGroupWhileSnapshotIsOnOffer() throws Exception {
        JettyRaftTransport library = startWithLibrary(Dialect.PUSH);
        Message append = reply(10).toBuilder().setType(MessageType.MsgApp).build();
        await().atMost(AWAIT_TIMEOUT)
                .until(() ->
                        library.status().peers().get(0).lanes().get(Lane.MSGAPP).attached());
        library.send(new Envelope(Sidecars.A, 7, toA(SMALL)));
        SnapshotOffer offer = sender().nextOffer();

        library.sendAll(List.of(new Envelope(Sidecars.A, 7, append), new Envelope(Sidecars.A, 8, append)));

        assertThat(sender().nextEnvelope().group()).isEqualTo(8);
        sync(sender());
        assertThat(sender().unread(ToNode.FrameCase.MESSAGE)).isEmpty();
        fetch(sender(), offer);
        assertThat(sender().nextEnvelope().group()).isEqualTo(7);
    }

    @ParameterizedTest
    @ValueSource(longs = {0, 7})
    void shouldFreeInlineSnapshotOnceNodeHasFetchedIt(long group) throws Exception {
        JettyRaftTransport library = startWithLibrary(Dialect.PUSH);
        await().atMost(AWAIT_TIMEOUT)
                .until(() ->
                        library.status().peers().get(0).lanes().get(Lane.MSGAPP).attached());
        Message snapshot = toA(Envelope.of(Sidecars.snapshot(LIMIT_BYTES * 3 / 4)));
        long budgetBefore = MemoryBudget.ofProcess().usedBytes();
        long heapBefore = liveHeapBytes();
        int count = group == 0 ? 3 : 16;

        for (int i = 0; i < count; i++) {
            library.send(new Envelope(Sidecars.A, group * (i + 1), snapshot));
            NodeSocket fetch = sender().beginFetch(sender().nextOffer());
            running.add(fetch);
            while (!fetch.read().hasEnd()) {
                // The node loads the snapshot, and does not respond.
            }
        }

        // The library is in this process too, and holds the copy for each post until the response.
        long ofSender = group == 0 ? count * (long) snapshot.getSerializedSize() : 0;
        long allowed = count * (long) snapshot.getSerializedSize() * 3 / 4;
        await().untilAsserted(() -> {
            assertThat(MemoryBudget.ofProcess().usedBytes() - budgetBefore).isLessThan(2 * ofSender + allowed);
            assertThat(liveHeapBytes() - heapBefore).isLessThan(ofSender + allowed);
        });
    }

    private static long liveHeapBytes() {
        MemoryMXBean memory = ManagementFactory.getMemoryMXBean();
        memory.gc();
        return memory.getHeapMemoryUsage().getUsed();
    }

    @Test
    void shouldDropInlineSnapshotWhenThoseOnOfferHoldHalfOfBudget() throws Exception {
        JettyRaftTransport library = startWithLibrary(Dialect.PUSH);
        await().atMost(AWAIT_TIMEOUT)
                .until(() ->
                        library.status().peers().get(0).lanes().get(Lane.MSGAPP).attached());
        Message snapshot = toA(Envelope.of(Sidecars.snapshot(LIMIT_BYTES - 1000)));
        long fitting = MemoryBudget.ofProcess().maxBytes() / 2 / LIMIT_BYTES;

        for (long group = 1; group <= fitting + 1; group++) {
            library.send(new Envelope(Sidecars.A, group, snapshot));
            libraryReports.take();
        }

        await().untilAsserted(() -> assertThat(get(nodeA.resolve("/metrics")).body())
                .containsPattern("reason=\"backlog_full\",type=\"MsgSnap\"} [1-9]"));
        library.send(new Envelope(
                Sidecars.A,
                1000,
                reply(10).toBuilder().setType(MessageType.MsgApp).build()));
        assertThat(sender().nextEnvelope().group()).isEqualTo(1000);
        sync(sender());
        assertThat(sender().unread(ToNode.FrameCase.SNAPSHOT_OFFER)).hasSizeBetween(1, (int) fitting);
    }

    @Test
    void shouldDeliverHeartbeatWhileFetchIsStalled() throws Exception {
        connect();
        NodeSocket transfer = sender().sendSnapshot(LARGE);
        SnapshotOffer offer = receiver().nextOffer();

        try (NodeSocket stalled = receiver().beginFetch(offer)) {
            assertThat(stalled.read().hasChunk()).isTrue();
            send(1, 1);
            assertThat(receiver().nextMessage()).isEqualTo(Sidecars.message(1));
            assertThatThrownBy(() -> fetch(receiver(), offer)).hasMessageContaining("unknown or has expired");
        }

        assertThat(TestNode.result(transfer)).contains("did not accept the snapshot");
        awaitNoFiles("a", "b");
    }

    @Test
    void shouldPassReasonToSenderWhenNodeRejectsSnapshot() throws Exception {
        connect();
        NodeSocket transfer = sender().sendSnapshot(LARGE);

        receiver().fetch(receiver().nextOffer(), OutputStream.nullOutputStream(), "checksum mismatch");

        assertThat(TestNode.result(transfer)).contains("the node rejected the snapshot: checksum mismatch");
        awaitNoFiles("a", "b");
    }

    @Test
    void shouldFailOfferWhenNodeIsReplaced() throws Exception {
        connect();
        NodeSocket transfer = sender().sendSnapshot(LARGE);
        SnapshotOffer offer = receiver().nextOffer();

        attach(optionsOfB());

        assertThat(TestNode.result(transfer)).contains("the Raft node has detached");
        assertThatThrownBy(() -> fetch(receiver(), offer)).hasMessageContaining("is unknown or has ended");
        awaitNoFiles("a", "b");
    }

    /** Fetches the next offer's data, and does not respond. */
    private NodeSocket holdNextOffer() throws IOException {
        NodeSocket fetch = receiver().beginFetch(receiver().nextOffer());
        running.add(0, fetch);
        while (!fetch.read().hasEnd()) {
            // Discard the data.
        }
        return fetch;
    }

    @Test
    void shouldDeliverSnapshotWhileNodeHoldsThoseOfFortyOtherGroups() throws Exception {
        connect();
        for (long group = 1; group <= 40; group++) {
            NodeSocket transfer = sender().sendSnapshot(
                            request(new Envelope(Sidecars.B, group, BARE.message()))
                                    .setReportProgress(true),
                            DATA.substring(0, 100).newInput());
            running.add(0, transfer);
            holdNextOffer();
            assertThat(transfer.read().hasReady()).isTrue();
            assertThat(transfer.read().hasWaiting()).isTrue();
        }

        for (URI node : List.of(nodeA, nodeB)) {
            assertThat(firstPeerOf(node).getAsJsonArray("snapshots"))
                    .extracting(
                            snapshot -> snapshot.getAsJsonObject().get("state").getAsString())
                    .hasSize(40)
                    .containsOnly("waiting");
        }
        NodeSocket transfer = sender().sendSnapshot(SMALL);
        receiver().nextSnapshot();
        assertThat(TestNode.result(transfer)).isEmpty();
        awaitNoFiles("a", "b");
    }

    @ParameterizedTest
    @EnumSource
    void shouldWithdrawOfferWhenSenderCancelsAndRetries(Dialect dialect) throws Exception {
        b(withDialect(optionsOfB(), dialect));
        a(withDialect(optionsOfA(), dialect));
        NodeSocket canceled = sender().sendSnapshot(BARE, DATA.newInput());
        NodeSocket held = holdNextOffer();

        canceled.close();
        NodeSocket retry = sender().sendSnapshot(BARE, DATA.newInput());

        assertThat(held.read().getGoodbye().getDetail()).contains("the sender has stopped waiting");
        assertThat(fetch(receiver(), receiver().nextOffer())).isEqualTo(DATA);
        assertThat(TestNode.result(retry)).isEmpty();
        awaitNoFiles("a", "b");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void shouldFailBeforeDataIsSentWhenPeerOrItsNodeIsDown(boolean hasSidecar) throws Exception {
        if (hasSidecar) {
            start(optionsOfB());
        }
        a();

        // Until the first dial has failed, the sidecar waits for the data.
        await().atMost(AWAIT_TIMEOUT).until(() -> firstPeerOf(nodeA).toString().contains("lastFailure"));

        assertThat(TestNode.result(sender().beginSnapshot(request(BARE).setReportProgress(true))))
                .contains("unreachable peer");
    }

    @Test
    void shouldReclaimAbandonedUploadForOutgoingSnapshot() throws Exception {
        b();
        a(Sidecars.withQuota(optionsOfA(), DATA.size() + (1 << 20)));
        String name = "upload-%016x-%016x-%016x-%016x.part".formatted(0xb, 0, 1, 100);
        Files.write(optionsOfA().snapshotDir().resolve(name), DATA.toByteArray());

        NodeSocket transfer = sender().sendSnapshot(LARGE);

        receiver().nextSnapshot();
        assertThat(TestNode.result(transfer)).isEmpty();
        awaitNoFiles("a");
    }

    private NodeSocket startSlowUpload() throws Exception {
        BufferedReader received = lines(nodeB.resolve("/v1/events"));
        setSnapshotRate(32 << 10);
        NodeSocket transfer = sender().sendSnapshot(LARGE);
        running.add(0, transfer);
        assertThat(nextEvent(received, "transferring").get("id").getAsString()).isEqualTo("a-1-9");
        return transfer;
    }

    @Test
    void shouldFailUploadWhenRecipientIsReplaced() throws Exception {
        connect();
        NodeSocket transfer = startSlowUpload();

        attach(optionsOfB());

        assertThat(TestNode.result(transfer)).contains("the Raft node has detached");
        awaitNoFiles("a");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void shouldStopUploadWhenConnectionOrSessionCloses(boolean closesSession) throws Exception {
        connect();
        BufferedReader events = lines(nodeA.resolve("/v1/events"));
        NodeSocket transfer = startSlowUpload();

        (closesSession ? sender().socket() : transfer).close();

        assertThat(nextEvent(events, "\"failed\"").get("error").getAsString()).contains("canceled");
        awaitNoFiles("a");
        await().atMost(AWAIT_TIMEOUT)
                .until(() -> firstPeerOf(nodeA).getAsJsonArray("snapshots").isEmpty());
        assertThat(nodeStatus(nodeB).get("waitingMessages").getAsInt()).isZero();
    }

    @Test
    void shouldNeedNoFileAtSenderWhenSnapshotIsSmall() throws Exception {
        b();
        a(Sidecars.withQuota(optionsOfA(), 1));
        awaitStreams();
        ByteString data = DATA.substring(0, 60_000);

        NodeSocket transfer = sender().sendSnapshot(request(BARE).setSize(data.size()), data.newInput());

        assertThat(fetch(receiver(), receiver().nextOffer())).isEqualTo(data);
        assertThat(TestNode.result(transfer)).isEmpty();
        assertThat(TestNode.result(sender().beginSnapshot(request(BARE).setSize(Quota.FREE_BYTES))))
                .contains("--max-snapshot-dir-bytes");
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 100, 100_000})
    void shouldFailBeforeEndOfDataWhenItExceedsAnnouncedSize(int size) throws Exception {
        connect();
        NodeSocket transfer = sender().beginSnapshot(request(BARE).setSize(size));

        transfer.write(
                FromNode.newBuilder().setChunk(DATA.substring(0, size + 1)).build());

        assertThat(TestNode.result(transfer)).isEqualTo("the data exceeds the " + size + " bytes that were announced");
        awaitNoFiles("a");
    }

    @Test
    void shouldDeleteFileWhenDataIsTruncated() throws Exception {
        connect();
        try (NodeSocket transfer = sender().beginSnapshot(request(BARE))) {
            transfer.write(
                    FromNode.newBuilder().setChunk(DATA.substring(0, 100)).build());
            await().until(() -> !filesOf("a").isEmpty());
        }

        awaitNoFiles("a");
    }

    @ParameterizedTest
    @CsvSource({"true, --max-snapshot-dir-bytes", "false, not enough space for the snapshot"})
    void shouldReportProblemWhileSnapshotsExceedQuota(boolean atSender, String cause) throws Exception {
        b(Sidecars.withQuota(optionsOfB(), LIMIT_BYTES));
        a(Sidecars.withQuota(optionsOfA(), atSender ? LIMIT_BYTES : Storage.NO_QUOTA));

        assertThat(result(LARGE)).contains(cause);
        assertThat(TestNode.result(sender().sendSnapshot(BARE, DATA.newInput())))
                .contains(cause);

        assertThat(problems()).contains("snapshot_failing", "to bert failed 2 times", cause);
        assertThat(get(nodeA.resolve("/metrics")).body())
                .contains("rafthttp_node_dropped_messages_total{reason=\""
                        + (atSender ? "rejected\"} 2" : "unreachable\"} 1"));
        awaitNoFiles("a", "b");
        await().until(() -> isStored(SMALL));
        NodeSocket transfer = sender().sendSnapshot(SMALL);
        receiver().nextSnapshot();
        assertThat(TestNode.result(transfer)).isEmpty();
        assertThat(problems()).doesNotContain("snapshot_failing");
    }

    @Test
    void shouldNotStoreGroupsNextSnapshotWhenPeerIsFull() throws Exception {
        b(Sidecars.withQuota(optionsOfB(), LIMIT_BYTES));
        a();
        awaitStreams();
        Envelope large = new Envelope(Sidecars.B, 7, LARGE.message());
        String activeSince = firstPeerOf(nodeA).get("activeSince").getAsString();

        // Repeated, because a busy machine may let the pause pass.
        await().untilAsserted(() -> {
            assertThat(result(large)).contains("507");
            deliver(new Envelope(Sidecars.B, 8, SMALL.message()));
            assertThat(isStored(new Envelope(Sidecars.B, 7, BARE.message()))).isFalse();
        });

        assertThat(firstPeerOf(nodeA).get("activeSince").getAsString()).isEqualTo(activeSince);
    }

    @Test
    void shouldEndPauseWhenPeerAcceptsSnapshotOfSimilarSize() throws Exception {
        b(Sidecars.withQuota(optionsOfB(), LIMIT_BYTES));
        a();
        awaitStreams();
        assertThat(result(new Envelope(Sidecars.B, 7, Sidecars.snapshot(LIMIT_BYTES + 1))))
                .contains("507");

        deliver(new Envelope(Sidecars.B, 8, Sidecars.snapshot(LIMIT_BYTES * 3 / 4)));

        assertThat(isStored(new Envelope(Sidecars.B, 7, BARE.message()))).isTrue();
    }

    private void deliver(Envelope snapshot) throws Exception {
        NodeSocket transfer = sender().sendSnapshot(snapshot);
        assertThat(receiver().nextSnapshot().group()).isEqualTo(snapshot.group());
        assertThat(TestNode.result(transfer)).isEmpty();
    }

    /** Returns whether the sidecar asks for a snapshot's data, and then cancels the transfer. */
    private boolean isStored(Envelope snapshot) throws IOException {
        try (NodeSocket transfer = sender().beginSnapshot(request(snapshot).setReportProgress(true))) {
            return transfer.read().hasReady();
        }
    }

    @Test
    void shouldReportCauseWhenSnapshotCannotBeSent() throws Exception {
        connect();

        assertThat(result(Envelope.of(Sidecars.message(1)))).contains("MsgAppResp, not MsgSnap");
        assertThat(result(Envelope.of(SMALL.message().toBuilder().setTo(0x77).build())))
                .contains("unknown peer 77");
        assertThat(TestNode.result(sender().sendSnapshot(
                                request(BARE).setSize(5), DATA.substring(0, 4).newInput())))
                .contains("4 bytes, but 5");
        assertThat(TestNode.result(sender().beginSnapshot(request(SMALL).setInline(true))))
                .contains("still contains");
        assertThat(TestNode.result(sender().beginSnapshot(request(BARE).setSize(-1))))
                .contains("18446744073709551615 more bytes");
        sync(sender());
        awaitNoFiles("a");
    }

    @Test
    void shouldRejectSnapshotWhileMessagesOfOthersFillTheirMemoryQuota() throws Exception {
        connect();
        int bytes = LIMIT_BYTES - 1024;
        SendSnapshot.Builder request = request(Envelope.of(Sidecars.snapshot(bytes)));
        List<NodeSocket> transfers = new ArrayList<>();
        for (int i = 0; i < MemoryBudget.ofProcess().maxMessageBytes() / (LIMIT_BYTES - Quota.FREE_BYTES); i++) {
            transfers.add(sender().beginSnapshot(request));
            running.add(0, transfers.get(i));
            await().pollInterval(Duration.ofMillis(5)).until(() -> filesOf("a").size() == transfers.size());
        }

        assertThat(TestNode.result(sender().beginSnapshot(request.clone().setSize(-1))))
                .contains("memory limit exceeded", "MsgSnap messages from the node");

        transfers.forEach(IO::close);
        awaitNoFiles("a");
        NodeSocket transfer = sender().sendSnapshot(request, InputStream.nullInputStream());
        fetch(receiver(), receiver().nextOffer());
        assertThat(TestNode.result(transfer)).isEmpty();
    }

    @Test
    void shouldAdmitOnlyFirstSnapshotOfAnotherPeerWhenLimitIsReached() throws Exception {
        connect();
        MemberId other = MemberId.parse("c");
        URI url = Sidecars.freeUrl();
        startWithNode(Sidecars.options(other, url, Sidecars.A, peerA, Sidecars.freeUrl(), directory, Optional.empty()));
        sender().apply(Membership.newBuilder()
                .addMembers(TestNode.member(other, Member.Status.STATUS_VOTER, url))
                .build());
        int limit = ApiSettings.MAX_CONNECTIONS / 2;
        Envelope toOther = new Envelope(other, 7, BARE.message());
        for (int i = 0; i < limit; i++) {
            running.add(0, sender().beginSnapshot(request(toOther)));
        }
        await().atMost(AWAIT_TIMEOUT).until(() -> filesOf("a").size() == limit);

        assertThat(result(toOther)).contains("too many snapshots are being sent (limit " + limit + ")");
        NodeSocket transfer = sender().sendSnapshot(SMALL);
        receiver().nextSnapshot();
        assertThat(TestNode.result(transfer)).isEmpty();
        sender().close();
        awaitNoFiles("a");
    }
}
