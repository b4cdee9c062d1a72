package dev.rafthttp.sidecarclient;

import static dev.rafthttp.raftpb.MessageType.MsgApp;
import static dev.rafthttp.raftpb.MessageType.MsgHeartbeat;
import static dev.rafthttp.raftpb.MessageType.MsgProp;
import static dev.rafthttp.raftpb.MessageType.MsgSnap;
import static dev.rafthttp.session.Member.Dialect.DIALECT_DEFAULT;
import static dev.rafthttp.session.Member.Dialect.DIALECT_ETCD;
import static dev.rafthttp.session.Member.Status.STATUS_LEARNER;
import static dev.rafthttp.session.Member.Status.STATUS_REMOVED;
import static dev.rafthttp.session.Member.Status.STATUS_VOTER;
import static java.nio.charset.StandardCharsets.UTF_16;
import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.tuple;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import dev.rafthttp.ClusterId;
import dev.rafthttp.Dialect;
import dev.rafthttp.DropReason;
import dev.rafthttp.Envelope;
import dev.rafthttp.MemberId;
import dev.rafthttp.RaftCallback;
import dev.rafthttp.RemovedMemberException;
import dev.rafthttp.SnapshotStatus;
import dev.rafthttp.fixture.RecordingCallback;
import dev.rafthttp.fixture.RecordingCallback.SnapshotReport;
import dev.rafthttp.fixture.TestCa;
import dev.rafthttp.internal.memory.MemoryBudget;
import dev.rafthttp.internal.tls.TlsMaterial;
import dev.rafthttp.raftpb.Entry;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.raftpb.MessageType;
import dev.rafthttp.session.End;
import dev.rafthttp.session.FromNode;
import dev.rafthttp.session.Goodbye;
import dev.rafthttp.session.Member;
import dev.rafthttp.session.Membership;
import dev.rafthttp.session.Ping;
import dev.rafthttp.session.RaftMessage;
import dev.rafthttp.session.Ready;
import dev.rafthttp.session.Result;
import dev.rafthttp.session.SnapshotOffer;
import dev.rafthttp.session.ToNode;
import dev.rafthttp.session.Waiting;
import dev.rafthttp.session.Welcome;
import dev.rafthttp.sidecarclient.internal.Frames;
import dev.rafthttp.spi.FileSnapshotStore;
import dev.rafthttp.testkit.ExpectedErrors;
import dev.rafthttp.testkit.GeneratedData;
import dev.rafthttp.testkit.LogLines;
import dev.rafthttp.testkit.ManualExecutor;
import dev.rafthttp.testkit.SocketServer;
import dev.rafthttp.tls.PeerTls;
import java.io.BufferedInputStream;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.Socket;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Collections;
import java.util.Deque;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;
import javax.net.ssl.SSLContext;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the rules of docs/reference/session.md against a scripted sidecar. */
class SidecarClientTest {
    private static final Duration TIMEOUT = Duration.ofMinutes(1);
    private static final MemberId LOCAL = new MemberId(0xa);
    private static final MemberId PEER = new MemberId(0xb);
    private static final List<URI> URLS = List.of(URI.create("http://b:2380"));

    private final SocketServer server = SocketServer.bind(0);
    private final BlockingQueue<Socket> sockets = new LinkedBlockingQueue<>();
    private final RecordingCallback raft = new RecordingCallback();
    private final List<Loss> losses = new CopyOnWriteArrayList<>();
    private final List<Exception> disconnects = new CopyOnWriteArrayList<>();
    private final AtomicLong clock = new AtomicLong();
    private SidecarClient client = builder().build(raft);

    @BeforeEach
    void listen() {
        server.start(sockets::add);
    }

    @AfterEach
    void close() {
        server.close();
        client.close();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void shouldAskForMergingOnlyWhenEnabled(boolean merges) throws Exception {
        client.close();
        client = (merges ? builder().merge(true) : builder()).build(raft);

        assertThat(connect().first.getHello().getMerge()).isEqualTo(merges);
    }

    @Test
    void shouldKeepSessionWhenUserCodeInterruptsItsThread() throws Exception {
        raft.onProcess(message -> Thread.currentThread().interrupt());
        Wire sidecar = connect();

        for (MessageType type : List.of(MsgHeartbeat, MessageType.MsgProp, MsgHeartbeat, MessageType.MsgProp)) {
            int before = raft.processed().size();
            sidecar.deliver(message(type, 1));
            await().until(() -> raft.processed().size() > before || !disconnects.isEmpty());
            assertThat(disconnects).isEmpty();
        }
    }

    @Test
    void shouldRepeatUnansweredMembershipInNextHello() throws Exception {
        CompletableFuture<Void> set =
                client.setMembers(List.of(ClusterMember.voter(PEER, URLS)), List.of(new MemberId(0xc)));
        Wire first = connect();
        CompletableFuture<Void> changed = client.setMember(ClusterMember.learner(PEER, URLS));
        assertThat(first.read().hasMembership()).isTrue();
        first.write(ToNode.newBuilder().setMembershipResult(Result.getDefaultInstance()));
        assertThat(set).succeedsWithin(TIMEOUT);

        first.socket.close();

        Wire second = new Wire();
        Membership membership = second.first.getHello().getMembership();
        assertThat(membership.getComplete()).isTrue();
        assertThat(membership.getMembersList())
                .extracting(Member::getId, Member::getStatus)
                .containsExactly(tuple(0xbL, STATUS_LEARNER), tuple(0xcL, STATUS_REMOVED));
        assertThat(changed).isNotDone();
        second.welcome();
        second.write(ToNode.newBuilder().setMembershipResult(Result.newBuilder().setError("invalid URL")));
        assertThatThrownBy(changed::join).hasRootCause(new IllegalArgumentException("invalid URL"));
    }

    @Test
    void shouldKeepRoleNameDialectAndRemovalsWhenPeersAreSet() throws Exception {
        MemberId added = new MemberId(0xd);
        List<URI> moved = List.of(URI.create("http://moved:2380"));
        client.setMembers(
                List.of(
                        ClusterMember.learner(LOCAL, URLS),
                        ClusterMember.learner(PEER, URLS).withName("bert").withDialect(Dialect.ETCD),
                        ClusterMember.voter(new MemberId(0xe), URLS)),
                List.of(new MemberId(0xc)));

        client.setPeers(Map.of(PEER, moved, added, URLS));

        assertThat(connect().first.getHello().getMembership().getMembersList())
                .extracting(Member::getId, Member::getStatus, Member::getName, Member::getDialect, Member::getUrlsList)
                .containsExactlyInAnyOrder(
                        tuple(0xaL, STATUS_LEARNER, "", DIALECT_DEFAULT, List.of("http://b:2380")),
                        tuple(0xbL, STATUS_LEARNER, "bert", DIALECT_ETCD, List.of("http://moved:2380")),
                        tuple(0xcL, STATUS_REMOVED, "", DIALECT_DEFAULT, List.of()),
                        tuple(0xdL, STATUS_VOTER, "", DIALECT_DEFAULT, List.of("http://b:2380")));
    }

    @Test
    void shouldRepeatRemovalOfSenderInNextHello() throws Exception {
        client = builder().build(new RaftCallback() {
            @Override
            public CompletionStage<Void> process(Envelope envelope) throws Exception {
                return raft.process(envelope);
            }

            @Override
            public boolean isIdRemoved(MemberId id) {
                return id.equals(PEER);
            }
        });
        Wire first = connect();

        first.deliver(message(MsgHeartbeat, 1));
        Membership membership = first.read().getMembership();
        first.socket.close();

        assertThat(membership.getComplete())
                .as("replaces the peers in the options")
                .isFalse();
        assertThat(membership.getMembersList())
                .extracting(Member::getId, Member::getStatus)
                .containsExactly(tuple(0xbL, STATUS_REMOVED));
        assertThat(new Wire().first.getHello().getMembership()).isEqualTo(membership);
        assertThat(raft.processed()).isEmpty();
    }

    @Test
    void shouldRereadTokenFileForEachConnection(@TempDir Path directory) throws Exception {
        Path file = Files.writeString(directory.resolve("token"), "old\n");
        client = builder().tokenFile(file).build(raft);
        Wire first = connect();

        Files.writeString(file, "new\n");
        first.socket.close();

        assertThat(first.request).contains("\r\nAuthorization: Bearer old\r\n");
        assertThat(new Wire().request).contains("\r\nAuthorization: Bearer new\r\n");
    }

    @Test
    void shouldNameEncodingWhenTokenFileIsUtf16(@TempDir Path directory) throws Exception {
        Path file = Files.writeString(directory.resolve("token"), "secret\r\n", UTF_16);

        assertThatThrownBy(() -> SidecarClient.builder(URI.create("unix:/absent"), PEER, new ClusterId(1))
                        .tokenFile(file))
                .hasMessageContaining("UTF-8 without a byte order mark");
    }

    @Test
    void shouldReportDropsAndWriteHeartbeatFirstWhenBulkQueueIsFull() throws Exception {
        Wire sidecar = connect();
        Message large = message(MsgApp, 0).toBuilder()
                .addEntries(Entry.newBuilder().setData(ByteString.copyFrom(new byte[4 << 20])))
                .build();

        for (int i = 0; i < 12; i++) {
            client.send(large);
        }
        client.send(message(MsgHeartbeat, 1));

        int appendsBefore = 0;
        while (sidecar.readMessage().getType() == MsgApp) {
            appendsBefore++;
        }
        assertThat(appendsBefore).isLessThanOrEqualTo(1);
        await().untilAsserted(() -> assertThat(raft.unreachable()).contains(PEER));
        assertThat(losses).extracting(Loss::reason).containsOnly("queue_full");
    }

    @Test
    void shouldReportRecipientWhenSessionEndsOrIsAbsent() throws Exception {
        client.send(message(MsgHeartbeat, 1));
        await().until(() -> raft.unreachable().equals(List.of(PEER)));
        Wire sidecar = connect();
        client.send(message(MsgHeartbeat, 2));
        assertThat(sidecar.readMessage().getIndex()).isEqualTo(2);

        sidecar.socket.close();

        await().until(() -> raft.unreachable().equals(List.of(PEER, PEER)));
        assertThat(losses).extracting(Loss::reason).containsOnly("no_session");
    }

    @Test
    void shouldReportGroupLossAndNotWaitForGroupMessage() throws Exception {
        List<String> calls = new CopyOnWriteArrayList<>();
        client = builder().build(new RaftCallback() {
            @Override
            public CompletionStage<Void> process(Envelope envelope) {
                return new CompletableFuture<>();
            }

            @Override
            public void reportDropped(MemberId peer, long group, DropReason reason) {
                calls.add(peer + " " + group + " " + reason);
            }
        });
        Wire sidecar = connect();

        sidecar.write(ToNode.newBuilder().setMessage(Frames.encode(new Envelope(PEER, 7, message(MsgApp, 1)))));
        sidecar.write(ToNode.newBuilder()
                .setLoss(dev.rafthttp.session.Loss.newBuilder()
                        .setMember(PEER.value())
                        .addGroups(7)
                        .setReason("too_large")
                        .setDetail("9 MiB")));

        await().until(() -> calls.equals(List.of("b 7 TOO_LARGE")));
        assertThat(losses).containsExactly(new Loss(PEER.value(), List.of(7L), "too_large", "9 MiB"));
    }

    @Test
    void shouldContinueDeliveryWhenProposalBlocksCallbackThrowsOrMessageIsInvalid() throws Exception {
        raft.backpressure().holdWhen(message -> message.getType() == MsgProp);
        raft.onProcess(message -> {
            if (message.getIndex() == 2) {
                throw new IOException("simulated failure");
            }
        });
        Wire sidecar = connect();

        sidecar.deliver(message(MsgProp, 1));
        await().until(() -> raft.backpressure().held() == 1);
        sidecar.deliver(message(MsgApp, 2));
        sidecar.write(ToNode.newBuilder()
                .setMessage(RaftMessage.newBuilder().setMember(1).setRaftpb(ByteString.copyFromUtf8("garbage"))));
        sidecar.deliver(message(MsgSnap, 4));
        sidecar.deliver(message(MsgApp, 3));

        await().until(() -> raft.processed().equals(List.of(message(MsgApp, 3))));
    }

    @Test
    void shouldPingAndDeliverNothingElseWhileDeliveryIsBlocked() throws Exception {
        raft.backpressure().holdWhen(message -> message.getIndex() == 1);
        Wire sidecar = connect();
        sidecar.deliver(message(MsgApp, 1));
        sidecar.deliver(message(MsgApp, 2));
        await().until(() -> raft.backpressure().held() == 1);

        assertThat(FromNode.parseDelimitedFrom(sidecar.in).hasPing()).isTrue();
        assertThat(raft.processed()).isEmpty();
        raft.backpressure().release();

        await().until(() -> raft.processed().equals(List.of(message(MsgApp, 1), message(MsgApp, 2))));
    }

    @Test
    void shouldDiscardQueuedProposalsWhenSessionEnds() throws Exception {
        raft.backpressure().holdWhen(message -> message.getIndex() == 1);
        Wire first = connect();
        first.deliver(message(MsgProp, 1));
        first.deliver(message(MsgProp, 2));
        await().until(() -> raft.backpressure().held() == 1);

        first.socket.close();
        Wire second = new Wire().welcome();
        raft.backpressure().release();
        second.deliver(message(MsgProp, 3));

        await().until(() -> raft.processed().equals(List.of(message(MsgProp, 1), message(MsgProp, 3))));
    }

    @Test
    void shouldDiscardReceivedMessagesWhenProcessWasSuspended() throws Exception {
        raft.onProcess(message -> clock.addAndGet(SECONDS.toNanos(4)));
        Wire sidecar = connect();

        sidecar.deliver(message(MsgApp, 1));
        sidecar.deliver(message(MsgApp, 2));

        await().until(() -> !disconnects.isEmpty());
        assertThat(disconnects.get(0)).hasMessageContaining("suspended");
        assertThat(raft.processed()).containsExactly(message(MsgApp, 1));
    }

    @ParameterizedTest
    @CsvSource({"0, MsgProp", "0, MsgApp", "7, MsgProp"})
    void shouldDiscardExecutorBacklogWhenProcessWasSuspended(long group, MessageType type) throws Exception {
        ManualExecutor raftThread = new ManualExecutor();
        client = builder().callbackExecutor(raftThread).build(raft);
        raft.onProcess(message -> clock.addAndGet(SECONDS.toNanos(4)));
        Wire sidecar = connect();
        for (int i = 1; i <= 100; i++) {
            sidecar.write(ToNode.newBuilder().setMessage(Frames.encode(new Envelope(PEER, group, message(type, i)))));
        }
        awaitRead(sidecar);

        raftThread.runAll();

        assertThat(raft.processed()).containsExactly(message(type, 1));
        await().until(() -> !disconnects.isEmpty());
        assertThat(disconnects.get(0)).hasMessageContaining("suspended");
    }

    @Test
    void shouldDiscardExecutorBacklogWithItsSession() throws Exception {
        ManualExecutor raftThread = new ManualExecutor();
        long usedBefore = MemoryBudget.ofProcess().usedBytes();
        client = builder().callbackExecutor(raftThread).build(raft);
        Wire first = connect();
        first.deliver(message(MsgProp, 1));
        first.deliver(message(MsgApp, 2));
        awaitRead(first);

        first.socket.close();
        Wire second = new Wire().welcome();
        assertThat(MemoryBudget.ofProcess().usedBytes()).isEqualTo(usedBefore);
        second.deliver(message(MsgProp, 3));

        await().untilAsserted(() -> {
            raftThread.runAll();
            assertThat(raft.processed()).containsExactly(message(MsgProp, 3));
        });
    }

    @Test
    void shouldLetHeartbeatOvertakeWholeWindowOfEntries() throws Exception {
        ManualExecutor raftThread = new ManualExecutor();
        client = builder().callbackExecutor(raftThread).build(raft);
        Wire sidecar = connect();
        for (int i = 0; i < 5_000; i++) {
            sidecar.deliver(message(MsgApp, i));
        }
        sidecar.deliver(message(MsgHeartbeat, 0));
        awaitRead(sidecar);

        raftThread.runNext();

        assertThat(raft.processed()).first().isEqualTo(message(MsgHeartbeat, 0));
    }

    /** Waits until the client has read all earlier frames. */
    private void awaitRead(Wire sidecar) throws IOException {
        sidecar.write(ToNode.newBuilder()
                .setLoss(dev.rafthttp.session.Loss.newBuilder().setReason("empty")));
        await().until(() -> !losses.isEmpty());
    }

    @ParameterizedTest
    @CsvSource({"0, 32", "16, 8"})
    void shouldLimitWaitingProposals(long maxMebibytes, int waitingMebibytes) throws Exception {
        CompletableFuture<Void> leader = new CompletableFuture<>();
        List<Long> processed = new CopyOnWriteArrayList<>();
        client = (maxMebibytes == 0 ? builder() : builder().maxMemoryBytes(maxMebibytes << 20)).build(envelope -> {
            processed.add(envelope.message().getIndex());
            return envelope.message().getType() == MessageType.MsgProp ? leader : RaftCallback.ACCEPTED;
        });
        Wire sidecar = connect();
        for (int i = 0; i < 50; i++) {
            sidecar.deliver(withMebibyte(message(MessageType.MsgProp, 1)));
        }
        sidecar.deliver(message(MsgHeartbeat, 2));
        await().until(() -> processed.contains(2L));

        leader.complete(null);
        await().until(() -> processed.size() > 4);
        sidecar.deliver(withMebibyte(message(MessageType.MsgProp, 3)));

        await().until(() -> processed.contains(3L));
        assertThat(Collections.frequency(processed, 1L)).isBetween(waitingMebibytes / 2, waitingMebibytes + 1);
    }

    @ParameterizedTest
    @CsvSource({"2, false", "8, true"})
    void shouldNeedMemoryForSeveralTimesLargestMessage(long maxMebibytes, boolean fits) throws Exception {
        ExecutorService raftThread = Executors.newSingleThreadExecutor();
        try (LogLines log = LogLines.of(SidecarClient.class)) {
            client = builder()
                    .callbackExecutor(raftThread)
                    .maxMemoryBytes(maxMebibytes << 20)
                    .build(raft);
            Envelope append = new Envelope(PEER, 7, withMebibyte(message(MsgApp, 1)));

            connect().write(ToNode.newBuilder().setMessage(Frames.encode(append)));

            if (fits) {
                await().until(() -> raft.processed().contains(append.message()));
            } else {
                await().untilAsserted(() -> assertThat(log.warnings())
                        .anyMatch(line ->
                                line.contains("MsgApp") && line.contains("maxMemoryBytes to at least 8 times")));
            }
            client.close();
        } finally {
            raftThread.shutdown();
        }
    }

    private static Message withMebibyte(Message message) {
        return message.toBuilder()
                .setContext(ByteString.copyFrom(new byte[1 << 20]))
                .build();
    }

    @Test
    @ExpectedErrors({"no heap", "stopped the sidecar client"})
    void shouldFailStoppedWhenThreadEndsWithError() throws Exception {
        AtomicBoolean isHeapFull = new AtomicBoolean();
        OutOfMemoryError error = new OutOfMemoryError("no heap");
        client = builder()
                .clock(() -> {
                    if (isHeapFull.getAndSet(false)) {
                        throw error;
                    }
                    return 0;
                })
                .build(raft);
        connect();

        isHeapFull.set(true);

        assertThat(client.stopped())
                .failsWithin(TIMEOUT)
                .withThrowableThat()
                .havingRootCause()
                .isSameAs(error);
        assertThat(client.isConnected()).isFalse();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void shouldConnectWithTlsAndToken(boolean hasOwnContext, @TempDir Path directory) throws Exception {
        PeerTls files = new TestCa("ca").mutual(directory, "sidecar", "127.0.0.1");
        SSLContext tls = TlsMaterial.load(files).newContext();
        try (SocketServer secure = new SocketServer(
                tls.getServerSocketFactory().createServerSocket(0, 1, InetAddress.getByName("127.0.0.1")))) {
            secure.start(sockets::add);
            SidecarClient.Builder builder = SidecarClient.builder(
                    URI.create("https://127.0.0.1:" + secure.url().getPort()), LOCAL, new ClusterId(1));
            if (hasOwnContext) {
                builder.sslContext(tls);
            } else {
                builder.trustedCaFile(files.trustedCaFile().orElseThrow());
            }
            client = builder.token(() -> "secret").build(raft);

            assertThat(connect().request).contains("Bearer secret");
        }
    }

    @Test
    void shouldStateRemovalWhenMemberIsMarked() throws Exception {
        client.markRemoved(PEER);

        assertThat(connect().first.getHello().getMembership().getMembersList())
                .extracting(Member::getId, Member::getStatus)
                .containsExactly(tuple(0xbL, STATUS_REMOVED));
    }

    @Test
    void shouldNotReportUnknownPeerAsUnreachable() throws Exception {
        Wire sidecar = connect();

        for (DropReason reason : List.of(DropReason.UNKNOWN_PEER, DropReason.UNREACHABLE)) {
            sidecar.write(ToNode.newBuilder()
                    .setLoss(dev.rafthttp.session.Loss.newBuilder()
                            .setMember(reason == DropReason.UNREACHABLE ? PEER.value() : 0xc)
                            .setReason(reason.label())));
        }

        await().untilAsserted(() -> assertThat(raft.unreachable()).containsExactly(PEER));
    }

    @Test
    void shouldRejectSnapshotReceiverTogetherWithHandler(@TempDir Path directory) {
        SidecarClient.Builder both = builder()
                .snapshotReceiver(new FileSnapshotStore(directory))
                .snapshotHandler((snapshot, data, size) -> snapshot);

        assertThatThrownBy(() -> both.build(raft)).hasMessageContaining("not both");
    }

    @Test
    void shouldNotBlameSidecarWhenProcessWasSuspended() throws Exception {
        Wire sidecar = connect();

        clock.addAndGet(SECONDS.toNanos(4));
        sidecar.write(goodbye(Goodbye.Reason.REASON_TIMEOUT));

        await().until(() -> !disconnects.isEmpty());
        assertThat(disconnects.get(0)).hasMessageContaining("suspended");
    }

    @Test
    void shouldEndSessionWhenProcessWasSuspendedDuringHandshake() throws Exception {
        client.start();
        Wire first = new Wire();

        clock.addAndGet(SECONDS.toNanos(4));
        first.welcome();

        assertThat(first.in.read()).as("end of stream").isEqualTo(-1);
    }

    @Test
    @ExpectedErrors("rejected member")
    void shouldStopWhenSidecarBelongsToAnotherMember() throws Exception {
        CompletableFuture<Void> pending = client.forgetPeer(PEER);
        client.start();

        new Wire().write(goodbye(Goodbye.Reason.REASON_WRONG_MEMBER));

        assertThatThrownBy(client.stopped()::join)
                .cause()
                .isInstanceOfSatisfying(
                        WrongSidecarException.class,
                        cause -> assertThat(cause.isPermanent()).isTrue());
        assertThatThrownBy(pending::join).hasCauseInstanceOf(IllegalStateException.class);
        assertThat(client.awaitConnected(TIMEOUT)).isFalse();
    }

    @Test
    @ExpectedErrors("rejected member")
    void shouldReconnectWhenReplacedAndStopWhenRemoved() throws Exception {
        connect().write(goodbye(Goodbye.Reason.REASON_REPLACED));

        new Wire().welcome().write(goodbye(Goodbye.Reason.REASON_REMOVED));

        assertThatThrownBy(client.stopped()::join).hasCauseInstanceOf(RemovedMemberException.class);
        assertThat(raft.removals()).hasSize(1);
    }

    @Test
    void shouldFlushAndStopAllThreadsWhenClosed() throws Exception {
        Wire sidecar = connect();
        for (int i = 0; i < 100; i++) {
            client.send(message(MsgHeartbeat, i));
        }

        client.close();

        for (int i = 0; i < 100; i++) {
            assertThat(sidecar.readMessage().getIndex()).isEqualTo(i);
        }
        assertThat(client.stopped()).succeedsWithin(TIMEOUT);
        await().until(() -> Thread.getAllStackTraces().keySet().stream()
                .noneMatch(thread -> thread.getName().startsWith("sidecar-client-")));
    }

    @Test
    void shouldStartSnapshotOnlyAfterMembershipResult() throws Exception {
        Wire sidecar = connect();
        CompletableFuture<Void> added = client.setMember(ClusterMember.voter(PEER, URLS));
        client.send(message(MsgSnap, 1));
        assertThat(sidecar.read().hasMembership()).isTrue();

        assertThat(FromNode.parseDelimitedFrom(sidecar.in).hasPing()).isTrue();
        assertThat(sockets).isEmpty();
        sidecar.write(ToNode.newBuilder().setMembershipResult(Result.getDefaultInstance()));

        assertThat(new Wire().first.getSendSnapshot().getInline()).isTrue();
        assertThat(added).succeedsWithin(TIMEOUT);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void shouldQueueSurplusSnapshotsUntilTransferIsOverWithoutDelayingOtherMembers(boolean waitsForNode)
            throws Exception {
        Wire sidecar = connect();
        for (int i = 0; i < 33; i++) {
            client.send(message(MsgSnap, i));
        }
        Wire transfer = new Wire();
        for (int i = 1; i < 32; i++) {
            sidecar.write(ToNode.newBuilder().setPing(Ping.getDefaultInstance()));
            transfer = new Wire();
        }

        client.send(message(MsgSnap, 1).toBuilder().setTo(0xc).build());

        assertThat(new Wire().first.getSendSnapshot().getMessage().getMember()).isEqualTo(0xc);
        assertThat(transfer.first.getSendSnapshot().getReportProgress()).isTrue();
        transfer.ready();
        transfer.write(
                waitsForNode
                        ? ToNode.newBuilder().setWaiting(Waiting.getDefaultInstance())
                        : ToNode.newBuilder().setResult(Result.getDefaultInstance()));
        assertThat(Frames.decode(new Wire().first.getSendSnapshot().getMessage()))
                .isEqualTo(Envelope.of(message(MsgSnap, 32)));
    }

    @ParameterizedTest
    @ValueSource(strings = {"rejected", "canceled", "disconnected", "closed"})
    void shouldCloseDataAndReportOnceWhenSnapshotEndsEarly(String how) throws Exception {
        Wire sidecar = connect();
        GeneratedData endless = new GeneratedData(1, Long.MAX_VALUE);
        CompletableFuture<Void> sent = client.sendSnapshot(Envelope.of(message(MsgSnap, 1)), endless, -1);
        Wire transfer = new Wire().ready();

        switch (how) {
            case "rejected" ->
                transfer.write(ToNode.newBuilder().setResult(Result.newBuilder().setError("disk full")));
            case "canceled" -> sent.cancel(false);
            case "disconnected" -> sidecar.socket.close();
            default -> client.close();
        }

        await().until(() -> sent.isCompletedExceptionally() && !raft.snapshots().isEmpty());
        assertThat(raft.snapshots()).containsExactly(new SnapshotReport(PEER, SnapshotStatus.FAILURE));
        assertThat(endless.isClosed()).isTrue();
    }

    @ParameterizedTest
    @CsvSource({"2, MsgProp", "99, type 99"})
    void shouldNameTypeWhenOtherMessageIsSentAsSnapshot(byte type, String name) throws Exception {
        connect();
        // The type as bytes, because a builder accepts only the known types.
        Envelope other = new Envelope(PEER, Envelope.NO_GROUP, Message.parseFrom(new byte[] {0x08, type}));

        assertThatThrownBy(() -> client.sendSnapshot(other, InputStream.nullInputStream(), 0))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessage("cannot send " + name + " as a snapshot");
    }

    @Test
    void shouldFailSnapshotWhenDataCannotBeRead() throws Exception {
        connect();
        InputStream unreadable = InputStream.nullInputStream();
        unreadable.close();

        CompletableFuture<Void> sent = client.sendSnapshot(Envelope.of(message(MsgSnap, 1)), unreadable, 1);

        assertThat(new Wire().ready().in.read()).as("end of stream").isEqualTo(-1);
        assertThatThrownBy(sent::join).hasRootCauseMessage("Stream closed");
    }

    @Test
    void shouldNotReadDataWhenSnapshotFailsBeforeSidecarIsReady() throws Exception {
        connect();
        InputStream data = new ByteArrayInputStream(new byte[1]);

        CompletableFuture<Void> sent = client.sendSnapshot(Envelope.of(message(MsgSnap, 1)), data, 1);
        new Wire().write(ToNode.newBuilder().setResult(Result.newBuilder().setError("peer is down")));

        assertThatThrownBy(sent::join).hasRootCauseMessage("peer is down");
        assertThat(data.available()).isOne();
    }

    @Test
    void shouldReportSnapshotBeforeCompletingItsStageEvenAfterClose() {
        client.close();

        for (int i = 1; i <= 200; i++) {
            CompletableFuture<Integer> reportsAtEnd = client.sendSnapshot(
                            Envelope.of(message(MsgSnap, i)), InputStream.nullInputStream(), 0)
                    .handle((done, failure) -> raft.snapshots().size());

            assertThat(reportsAtEnd).succeedsWithin(TIMEOUT).isEqualTo(i);
        }
    }

    @Test
    void shouldReadSnapshotIntoMemoryOnlyWhenTotalHasRoom() throws Exception {
        BlockingQueue<Long> delivered = new LinkedBlockingQueue<>();
        CompletableFuture<Void> loaded = new CompletableFuture<>();
        client = builder().maxMemoryBytes(1 << 20).build(envelope -> {
            delivered.add(envelope.message().getIndex());
            return envelope.message().getType() == MsgSnap ? loaded : RaftCallback.ACCEPTED;
        });
        Wire sidecar = connect();
        Wire first = offer(sidecar, 1, (1 << 20) - 10);
        assertThat(delivered.poll(TIMEOUT.toSeconds(), SECONDS)).isEqualTo(1);

        Wire second = offer(sidecar, 2, 11);
        sidecar.deliver(message(MsgHeartbeat, 3));

        assertThat(delivered.poll(TIMEOUT.toSeconds(), SECONDS)).isEqualTo(3);
        await().during(Duration.ofMillis(200)).until(delivered::isEmpty);
        loaded.complete(null);
        assertThat(delivered.poll(TIMEOUT.toSeconds(), SECONDS)).isEqualTo(2);
        assertThat(List.of(first.read(), second.read()))
                .containsOnly(FromNode.newBuilder()
                        .setResult(Result.getDefaultInstance())
                        .build());
    }

    /** Offers an inline snapshot, and writes its data to the client's fetch. */
    private Wire offer(Wire session, long index, int bytes) throws Exception {
        session.write(ToNode.newBuilder()
                .setSnapshotOffer(SnapshotOffer.newBuilder()
                        .setId(index)
                        .setMessage(Frames.encode(new Envelope(PEER, index, message(MsgSnap, index))))
                        .setInline(true)
                        .setSize(bytes)));
        Wire fetch = new Wire();
        fetch.write(ToNode.newBuilder().setChunk(ByteString.copyFrom(new byte[bytes])));
        fetch.write(ToNode.newBuilder().setEnd(End.getDefaultInstance()));
        return fetch;
    }

    /** Runs the cases that all clients share. Their file describes the steps. */
    @ParameterizedTest(name = "{0}")
    @MethodSource("sharedCases")
    void shouldSurviveFaultySidecar(String name, List<String> steps) throws Exception {
        BlockingQueue<String> events = new LinkedBlockingQueue<>();
        client = builder().build(new RaftCallback() {
            @Override
            public CompletionStage<Void> process(Envelope envelope) {
                Message message = envelope.message();
                events.add(
                        message.getType() == MsgSnap
                                ? "snapshot of "
                                        + message.getSnapshot().getData().size()
                                : "message from " + envelope.peer());
                return ACCEPTED;
            }

            @Override
            public void reportDown(MemberId id) {
                events.add("down " + id);
            }
        });
        long start = System.nanoTime();
        client.start();
        Deque<Wire> wires = new ArrayDeque<>();
        for (String line : steps) {
            String[] words = line.split(" ", 2);
            String argument = words.length == 2 ? words[1] : "";
            switch (words[0]) {
                case "accept" -> wires.add(new Wire());
                case "respond" -> wires.add(new Wire(argument.replace("|", "\r\n")));
                case "send" -> wires.getLast().write(HexFormat.of().parseHex(argument.replace(" ", "")));
                case "shutdown" -> (argument.isEmpty() ? List.of(wires.getLast()) : wires).forEach(Wire::shutdown);
                case "dropped" ->
                    assertThatIOException()
                            .isThrownBy(() ->
                                    wires.getLast().write("x".repeat(32 << 20).getBytes(UTF_8)));
                case "delivered" ->
                    assertThat(events.poll(TIMEOUT.toSeconds(), SECONDS)).isEqualTo(argument);
                case "accepted" ->
                    assertThat(wires.getLast().read())
                            .isEqualTo(FromNode.newBuilder()
                                    .setResult(Result.getDefaultInstance())
                                    .build());
                case "rejected" ->
                    assertThat(wires.getLast().read().getResult().getError()).contains(argument);
                case "elapsed" ->
                    assertThat((System.nanoTime() - start) / 1_000_000)
                            .isGreaterThanOrEqualTo(Long.parseLong(argument));
                default -> throw new IllegalArgumentException("unknown step " + line);
            }
        }
    }

    static Stream<Arguments> sharedCases() throws IOException {
        String[] parts = Files.readString(Path.of("../protocol/faulty-sidecar.txt"))
                .replaceAll("(?m)^#.*\n", "")
                .split("\n\n", 2);
        String text = parts[1].replace("STREAMING_CALL", "SnapshotHandler");
        for (String[] name : parts[0].lines().map(line -> line.split(" ", 2)).toList()) {
            text = text.replace(name[0], name[1]);
        }
        int last = text.lastIndexOf("\n\n");
        String recovery = "\nshutdown all\n" + text.substring(last).strip();
        return Stream.of(text.substring(0, last).split("\n\n"))
                .map(paragraph -> (paragraph + recovery).lines().toList())
                .map(lines -> Arguments.of(lines.get(0), lines.subList(1, lines.size())));
    }

    @ParameterizedTest
    @ValueSource(strings = {"ftp://host:1", "http://host", "unix:relative", "host"})
    void shouldRejectInvalidAddress(String address) {
        assertThatThrownBy(() -> SidecarClient.builder(URI.create(address), LOCAL, new ClusterId(1))
                        .build(raft))
                .hasMessageContaining(address);
    }

    private SidecarClient.Builder builder() {
        return SidecarClient.builder(server.url(), LOCAL, new ClusterId(1))
                .clock(clock::get)
                .listener(new SidecarListener() {
                    @Override
                    public void onLoss(Loss loss) {
                        losses.add(loss);
                    }

                    @Override
                    public void onDisconnect(Exception cause) {
                        disconnects.add(cause);
                    }
                });
    }

    private Wire connect() throws Exception {
        client.start();
        Wire sidecar = new Wire().welcome();
        assertThat(client.awaitConnected(TIMEOUT)).isTrue();
        return sidecar;
    }

    private static Message message(MessageType type, long index) {
        return Message.newBuilder()
                .setType(type)
                .setTo(PEER.value())
                .setIndex(index)
                .build();
    }

    private static ToNode.Builder goodbye(Goodbye.Reason reason) {
        return ToNode.newBuilder()
                .setGoodbye(Goodbye.newBuilder().setReason(reason).setDetail("detail"));
    }

    /** The sidecar's end of the client's next connection. */
    private final class Wire {
        private final Socket socket;
        private final InputStream in;
        private final StringBuilder request = new StringBuilder();
        private FromNode first = FromNode.getDefaultInstance();

        Wire() throws Exception {
            this("HTTP/1.1 101 Switching Protocols\r\n\r\n");
            first = FromNode.parseDelimitedFrom(in);
        }

        Wire(String response) throws Exception {
            socket = Objects.requireNonNull(sockets.poll(TIMEOUT.toSeconds(), SECONDS), "no connection");
            socket.setSoTimeout((int) TIMEOUT.toMillis());
            socket.setReceiveBufferSize(128 << 10);
            in = new BufferedInputStream(socket.getInputStream());
            while (request.indexOf("\r\n\r\n") < 0) {
                request.append((char) in.readNBytes(1)[0]);
            }
            write(response.getBytes(UTF_8));
        }

        void shutdown() {
            try {
                socket.shutdownOutput();
            } catch (IOException e) {
                // It was shut down before, or the client has reset the connection.
            }
        }

        Wire ready() throws IOException {
            write(ToNode.newBuilder().setReady(Ready.getDefaultInstance()));
            return this;
        }

        Wire welcome() throws IOException {
            write(ToNode.newBuilder().setWelcome(Welcome.newBuilder().setSession(1)));
            return this;
        }

        void write(byte[] bytes) throws IOException {
            socket.getOutputStream().write(bytes);
        }

        void write(ToNode.Builder frame) throws IOException {
            frame.build().writeDelimitedTo(socket.getOutputStream());
        }

        void deliver(Message message) throws IOException {
            write(ToNode.newBuilder().setMessage(Frames.encode(Envelope.of(message))));
        }

        /** Returns the next frame other than a ping. */
        FromNode read() throws IOException {
            FromNode frame = FromNode.parseDelimitedFrom(in);
            return frame.hasPing() ? read() : frame;
        }

        Message readMessage() throws IOException {
            return Frames.decode(read().getMessage()).message();
        }
    }
}
