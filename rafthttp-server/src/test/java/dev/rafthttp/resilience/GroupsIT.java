package dev.rafthttp.resilience;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import dev.rafthttp.ClusterId;
import dev.rafthttp.DropReason;
import dev.rafthttp.Envelope;
import dev.rafthttp.Lane;
import dev.rafthttp.MemberId;
import dev.rafthttp.PeerStatus;
import dev.rafthttp.PeerStatus.LaneStatus;
import dev.rafthttp.PeerStatus.MessageLimits;
import dev.rafthttp.RaftCallback;
import dev.rafthttp.SnapshotSource;
import dev.rafthttp.SnapshotStatus;
import dev.rafthttp.internal.memory.MessageSize;
import dev.rafthttp.raftpb.Entry;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.raftpb.MessageType;
import dev.rafthttp.raftpb.Snapshot;
import dev.rafthttp.raftpb.SnapshotMetadata;
import dev.rafthttp.spi.FileSnapshotStore;
import dev.rafthttp.spi.FileSnapshotStore.Key;
import dev.rafthttp.testkit.HttpProxy;
import dev.rafthttp.transport.JettyRaftTransport;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.UnaryOperator;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Tests many Raft groups between two transports. */
class GroupsIT {
    private static final Duration TIMEOUT = Duration.ofMinutes(1);
    private static final MemberId A = new MemberId(0xa);
    private static final MemberId B = new MemberId(0xb);
    private static final ByteString MIB = ByteString.copyFrom(new byte[1 << 20]);

    private final Node a = new Node();
    private final Node b = new Node();
    private final List<AutoCloseable> open = new ArrayList<>();
    private JettyRaftTransport sender;
    private JettyRaftTransport receiver;
    private HttpProxy proxy;

    @TempDir
    private Path directory;

    private static final class Node implements RaftCallback {
        private final Map<Long, Queue<Message>> received = new ConcurrentHashMap<>();
        private final Map<Long, CompletableFuture<Void>> stalled = new ConcurrentHashMap<>();
        private final Set<String> drops = ConcurrentHashMap.newKeySet();
        private final Queue<String> snapshots = new ConcurrentLinkedQueue<>();
        private final AtomicInteger unreachable = new AtomicInteger();

        @Override
        public CompletionStage<Void> process(Envelope envelope) {
            of(envelope.group()).add(envelope.message());
            CompletableFuture<Void> stall = stalled.get(envelope.group());
            return stall == null ? ACCEPTED : stall;
        }

        Queue<Message> of(long group) {
            return received.computeIfAbsent(group, any -> new ConcurrentLinkedQueue<>());
        }

        @Override
        public void reportDropped(MemberId peer, long group, DropReason reason) {
            drops.add(group + " " + reason.label());
        }

        @Override
        public void reportSnapshot(Envelope snapshot, SnapshotStatus status) {
            snapshots.add(snapshot.group() + " " + status);
        }

        @Override
        public void reportUnreachable(MemberId id) {
            unreachable.incrementAndGet();
        }
    }

    private JettyRaftTransport start(
            MemberId id, RaftCallback callback, UnaryOperator<JettyRaftTransport.Builder> options) {
        JettyRaftTransport transport = options.apply(JettyRaftTransport.builder(id, new ClusterId(1))
                        .listen("127.0.0.1", 0)
                        .groups(true)
                        .maxMemoryBytes(24 << 20)
                        .snapshotReceiver(new FileSnapshotStore(directory.resolve(id.toString())))
                        .streamTimeout(TIMEOUT)
                        .unreachableTimeout(TIMEOUT))
                .build(callback);
        open.add(transport);
        transport.start();
        return transport;
    }

    private void connect(
            RaftCallback callback, HttpProxy.Chunked chunked, UnaryOperator<JettyRaftTransport.Builder> options)
            throws IOException {
        sender = start(A, a, options);
        receiver = start(B, callback, options);
        proxy = new HttpProxy(receiver.urls().get(0), chunked);
        open.add(proxy);
        receiver.addPeer(A, sender.urls());
        sender.addPeer(B, List.of(proxy.url()));
        await().atMost(TIMEOUT)
                .until(() -> lane(Lane.MSGAPP).attached() && lane(Lane.MESSAGE).attached());
    }

    private void connect() throws IOException {
        connect(b, HttpProxy.Chunked.PASSED, UnaryOperator.identity());
    }

    @AfterEach
    void close() throws Exception {
        for (AutoCloseable each : open) {
            each.close();
        }
    }

    private LaneStatus lane(Lane lane) {
        return Objects.requireNonNull(sender.status().peers().get(0).lanes().get(lane));
    }

    private static long dropped(JettyRaftTransport transport) {
        PeerStatus peer = transport.status().peers().get(0);
        return Stream.concat(
                        Stream.of(peer.inboundDropped()),
                        peer.lanes().values().stream().map(LaneStatus::dropped))
                .flatMap(counts -> counts.values().stream())
                .mapToLong(Long::longValue)
                .sum();
    }

    /** Returns a message whose replica IDs differ from the member IDs. */
    private static Message.Builder message(MessageType type) {
        return Message.newBuilder().setType(type).setFrom(101).setTo(102).setTerm(1);
    }

    private static Message app(long index, ByteString data) {
        return message(MessageType.MsgApp)
                .setLogTerm(1)
                .setIndex(index)
                .setCommit(index)
                .addEntries(Entry.newBuilder().setTerm(1).setIndex(index + 1).setData(data))
                .build();
    }

    private static Envelope snapshot(long group) {
        return new Envelope(
                B,
                group,
                message(MessageType.MsgSnap)
                        .setSnapshot(Snapshot.newBuilder()
                                .setMetadata(
                                        SnapshotMetadata.newBuilder().setTerm(1).setIndex(5)))
                        .build());
    }

    private void sendRound(long first, long last, Message message) {
        sender.sendAll(LongStream.rangeClosed(first, last)
                .mapToObj(group -> new Envelope(B, group, message))
                .toList());
    }

    private void awaitInEach(long first, long last, int messages) {
        await().atMost(TIMEOUT)
                .pollDelay(Duration.ZERO)
                .until(() -> LongStream.rangeClosed(first, last)
                        .allMatch(group -> b.of(group).size() == messages));
    }

    @Test
    void shouldDeliverHeartbeatsForTenThousandGroups() throws IOException {
        connect(b, HttpProxy.Chunked.PASSED, options -> options.heartbeatCoalescing(Duration.ofMillis(5)));
        Message heartbeat = message(MessageType.MsgHeartbeat).build();

        for (int round = 0; round < 5; round++) {
            sendRound(1, 10_000, heartbeat);
        }

        awaitInEach(1, 10_000, 5);
        assertThat(b.of(10_000)).containsOnly(heartbeat);
        await().atMost(TIMEOUT).until(() -> lane(Lane.MESSAGE).delivered() == 50_000);
    }

    @ParameterizedTest
    @EnumSource(
            value = HttpProxy.Chunked.class,
            names = {"PASSED", "REFUSED"})
    void shouldIsolateOtherGroupsFromFloodingAndStalledGroups(HttpProxy.Chunked chunked) throws IOException {
        CompletableFuture<Void> stall = new CompletableFuture<>();
        b.stalled.put(2L, stall);
        connect(b, chunked, UnaryOperator.identity());

        for (int round = 0; round < 4; round++) {
            for (int i = 0; i < 8; i++) {
                sendRound(1, 2, app(8L * round + i, MIB));
            }
            sendRound(3, 1000, app(round, ByteString.EMPTY));
            sendRound(3, 1000, message(MessageType.MsgHeartbeat).build());
            awaitInEach(3, 1000, 2 * (round + 1));
        }

        assertThat(b.of(2)).hasSize(1);
        await().atMost(TIMEOUT).until(() -> a.drops.contains("2 backlog_full") || a.drops.contains("2 memory_limit"));
        assertThat(a.drops).isSubsetOf("1 memory_limit", "2 memory_limit", "2 backlog_full");
        if (chunked == HttpProxy.Chunked.PASSED) {
            // Skip this check if the proxy rejects streams, because dials then fail until the sender switches to
            // batches.
            assertThat(a.unreachable).hasValue(0);
        }

        stall.complete(null);
        await().atMost(TIMEOUT)
                .until(() -> b.of(1).size() + b.of(2).size() + dropped(sender) + dropped(receiver) == 2 * 32);
        assertThat(b.of(2).stream().map(Message::getIndex).toList()).isSorted().doesNotHaveDuplicates();
        await().atMost(TIMEOUT)
                .until(() -> lane(Lane.MSGAPP).delivered() == lane(Lane.MSGAPP).sent());
    }

    @Test
    void shouldAccountForAllMessagesWhenStalledGroupsFillBacklog() throws IOException {
        CompletableFuture<Void> stall = new CompletableFuture<>();
        LongStream.rangeClosed(1, 200).forEach(group -> b.stalled.put(group, stall));
        connect();

        for (int round = 0; round < 10; round++) {
            sendRound(1, 200, app(round, MIB.substring(0, 30_000)));
            sendRound(201, 201, app(round, MIB));
            awaitInEach(201, 201, round + 1);
            await().atMost(TIMEOUT).until(() -> lane(Lane.MSGAPP).queuedMessages() == 0);
        }

        await().atMost(TIMEOUT).until(() -> lane(Lane.MSGAPP).delivered() == 2010 && a.drops.size() > 100);
        assertThat(a.drops).allMatch(each -> each.endsWith(" backlog_full"));
        assertThat(a.unreachable).hasValue(0);
        stall.complete(null);
        await().atMost(TIMEOUT)
                .until(() -> b.received.values().stream().mapToLong(Queue::size).sum() + dropped(receiver) == 2010);
    }

    @Test
    void shouldNotCountBacklogAsInDoubtWhenStreamCloses() throws IOException {
        CompletableFuture<Void> stall = new CompletableFuture<>();
        b.stalled.put(1L, stall);
        connect();
        LongStream.range(0, 5).forEach(index -> sendRound(1, 1, app(index, ByteString.EMPTY)));
        sendRound(2, 2, app(0, ByteString.EMPTY));
        awaitInEach(2, 2, 1);
        await().atMost(TIMEOUT).until(() -> lane(Lane.MSGAPP).inFlight() == 0);

        proxy.close();
        await().atMost(TIMEOUT).until(() -> !lane(Lane.MSGAPP).attached());
        stall.complete(null);

        assertThat(lane(Lane.MSGAPP).inDoubt()).isZero();
        awaitInEach(1, 1, 5);
    }

    @ParameterizedTest
    @EnumSource(
            value = HttpProxy.Chunked.class,
            names = {"PASSED", "REFUSED"})
    void shouldNotSendMessageExceedingReceiverSizeLimit(HttpProxy.Chunked chunked) throws IOException {
        sender = start(A, a, UnaryOperator.identity());
        receiver = start(B, b, options -> options.maxMessageBytes(1 << 19));
        proxy = new HttpProxy(receiver.urls().get(0), chunked);
        open.add(proxy);
        receiver.addPeer(A, sender.urls());
        sender.addPeer(B, List.of(proxy.url()));
        await().atMost(TIMEOUT).until(() -> lane(Lane.MSGAPP).attached());

        for (int round = 0; round < 3; round++) {
            sendRound(1, 1, app(round, MIB));
            sendRound(2, 20, app(round, ByteString.EMPTY));
        }

        awaitInEach(2, 20, 3);
        await().atMost(TIMEOUT).untilAsserted(() -> {
            assertThat(a.drops).containsExactly("1 too_large");
            assertThat(lane(Lane.MSGAPP).dropped()).isEqualTo(Map.of(DropReason.TOO_LARGE, 3L));
            assertThat(lane(Lane.MSGAPP).delivered()).isEqualTo(3 * 19);
        });
        assertThat(sender.status().peers().get(0).maxMessageBytes().map(MessageLimits::peer))
                .contains(1 << 19);
    }

    @Test
    void shouldAcceptManyTinyEntriesNearMessageSizeLimit() throws IOException {
        connect();
        int limit = receiver.status().memory().maxMessageBytes();
        Entry entry =
                Entry.newBuilder().setTerm(1).setData(MIB.substring(0, 64)).build();
        Message large = message(MessageType.MsgApp)
                .addAllEntries(Collections.nCopies(limit / 100, entry))
                .build();
        assertThat(MessageSize.of(large)).isBetween(limit / 10 * 9, limit);

        for (int round = 1; round <= 3; round++) {
            sendRound(1, 1, large);
            sendRound(2, 2, app(round, ByteString.EMPTY));
            awaitInEach(1, 2, round);
        }

        assertThat(lane(Lane.MSGAPP).lastFailure()).isEmpty();
    }

    @Test
    void shouldDeliverBurstOfTenThousandVotes() throws IOException {
        connect();

        sendRound(1, 10_000, message(MessageType.MsgVote).build());

        awaitInEach(1, 10_000, 1);
    }

    @Test
    void shouldSeparateGroupSnapshotsWithSameTermAndIndex() throws IOException {
        connect();

        // Send enough snapshots to exceed the per-group limits on queued and small snapshots.
        List<CompletableFuture<Void>> sent = LongStream.rangeClosed(1, 70)
                .mapToObj(group -> sender.sendSnapshot(
                                snapshot(group), SnapshotSource.of(ByteString.copyFrom(new byte[] {(byte) group})))
                        .toCompletableFuture())
                .toList();

        assertThat(CompletableFuture.allOf(sent.toArray(CompletableFuture<?>[]::new)))
                .succeedsWithin(TIMEOUT);
        FileSnapshotStore store = new FileSnapshotStore(directory.resolve(B.toString()));
        for (long group = 1; group <= 70; group++) {
            assertThat(store.path(new Key(group, 1, 5))).hasBinaryContent(new byte[] {(byte) group});
            assertThat(b.of(group)).containsExactly(snapshot(group).message());
        }
        assertThat(store.list()).hasSize(70);
        await().untilAsserted(() ->
                assertThat(a.snapshots).hasSize(70).doesNotHaveDuplicates().allMatch(each -> each.endsWith("FINISH")));
    }

    @Test
    void shouldReportSnapshotWithoutDataOnce() throws IOException {
        connect();

        sender.send(snapshot(7));

        awaitInEach(7, 7, 1);
        await().atMost(TIMEOUT).untilAsserted(() -> assertThat(a.snapshots).containsExactly("7 FINISH"));
    }

    @Test
    void shouldDropGroupMessagesWhenPeerDisablesGroups() throws IOException {
        Queue<Message> plain = new ConcurrentLinkedQueue<>();
        connect(
                envelope -> {
                    plain.add(envelope.message());
                    return RaftCallback.ACCEPTED;
                },
                HttpProxy.Chunked.PASSED,
                options -> options.groups(false));
        Message ofNoGroup = message(MessageType.MsgHeartbeat)
                .setFrom(A.value())
                .setTo(B.value())
                .build();

        sendRound(0, 1, ofNoGroup);
        sender.send(new Envelope(new MemberId(0xc), 2, ofNoGroup));
        CompletionStage<Void> upload = sender.sendSnapshot(snapshot(3), SnapshotSource.of(ByteString.EMPTY));

        assertThat(upload)
                .failsWithin(TIMEOUT)
                .withThrowableThat()
                .withMessageContaining("of group 3: groups are disabled");
        await().atMost(TIMEOUT).untilAsserted(() -> {
            assertThat(plain).containsExactly(ofNoGroup);
            assertThat(a.drops).containsOnly("1 groups_unsupported", "2 unknown_peer");
            assertThat(a.snapshots).containsExactly("3 FAILURE");
        });
    }

    @Test
    void shouldNotReportGroupDropsWhenPeerIsUnreachable() throws IOException {
        connect();
        receiver.close();
        proxy.close();
        await().atMost(TIMEOUT).until(() -> !lane(Lane.MESSAGE).attached());

        sendRound(1, 1000, message(MessageType.MsgHeartbeat).build());

        await().atMost(TIMEOUT)
                .until(() -> lane(Lane.MESSAGE).dropped().values().stream()
                                .mapToLong(Long::longValue)
                                .sum()
                        == 1000);
        await().until(() -> a.unreachable.get() > 0);
        assertThat(a.drops).isEmpty();
    }
}
