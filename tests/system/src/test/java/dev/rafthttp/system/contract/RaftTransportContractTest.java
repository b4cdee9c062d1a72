package dev.rafthttp.system.contract;

import static dev.rafthttp.Envelope.NO_GROUP;
import static dev.rafthttp.RaftCallback.ACCEPTED;
import static dev.rafthttp.raftpb.MessageType.MsgApp;
import static dev.rafthttp.raftpb.MessageType.MsgHeartbeat;
import static dev.rafthttp.raftpb.MessageType.MsgProp;
import static dev.rafthttp.raftpb.MessageType.MsgSnap;
import static dev.rafthttp.raftpb.MessageType.MsgVote;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import dev.rafthttp.Envelope;
import dev.rafthttp.MemberId;
import dev.rafthttp.RaftTransportException;
import dev.rafthttp.SnapshotSource;
import dev.rafthttp.raftpb.Entry;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.raftpb.MessageType;
import dev.rafthttp.system.contract.FaultyCode.Kind;
import dev.rafthttp.testkit.ExpectedErrors;
import dev.rafthttp.testkit.FreeUrls;
import dev.rafthttp.testkit.LogLines;
import dev.rafthttp.testkit.Timeouts;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.ForkJoinPool;
import java.util.concurrent.RejectedExecutionHandler;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.Parameter;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Runs the same {@link Node} on the library and behind a sidecar. */
@ParameterizedClass
@EnumSource(Form.class)
class RaftTransportContractTest {
    private static final MemberId ONE = new MemberId(1);
    private static final MemberId TWO = new MemberId(2);
    private static final MemberId THREE = new MemberId(3);
    private static final ByteString DATA = ByteString.copyFromUtf8("state ".repeat(50_000));

    private final Map<MemberId, URI> urls = new HashMap<>();
    private final Map<MemberId, Form.Host> hosts = new HashMap<>();
    private final List<Node> nodes = new ArrayList<>();
    private final FaultyCode faults = new FaultyCode();

    /** The follower's disk is stalled until this completes, if a test waits for it. */
    private final CompletableFuture<Void> disk = new CompletableFuture<>();

    private Node leader;
    private Node follower;
    private long probes;

    @Parameter
    private Form form;

    @TempDir
    private Path directory;

    @AfterEach
    void close() throws Exception {
        disk.complete(null);
        nodes.forEach(node -> node.transport.close());
        for (Form.Host host : hosts.values()) {
            host.sidecar().close();
        }
        nodes.forEach(node -> node.thread.shutdownNow());
        assertThat(nodes).allSatisfy(node -> assertThat(node.callers).hasSizeLessThan(2));
    }

    @Test
    void shouldLetNodeSyncOnceForManyMessagesOfEachKind() {
        startPair();
        for (long group : List.of(NO_GROUP, 7L)) {
            for (MessageType type : List.of(MsgApp, MsgProp, MsgVote)) {
                CompletableFuture<Void> synced = new CompletableFuture<>();
                follower.thread.execute(
                        () -> CompletableFuture.anyOf(synced, disk).join());
                List<Envelope> batch = envelopes(type, group, 0, 1000);
                int before = follower.syncs;

                sendUntilRead(batch);
                synced.complete(null);

                awaitInOrder(type + " " + group, batch);
                assertThat(follower.syncs - before)
                        .as("syncs for %s of group %d", type, group)
                        .isLessThan(500);
            }
        }
    }

    @Test
    void shouldLetVoteOvertakeEntriesWhenNodeIsSlow() {
        startPair();
        follower.thread.execute(disk::join);

        sendUntilRead(envelopes(MsgApp, NO_GROUP, 0, 100));
        sendUntilRead(envelopes(MsgVote, NO_GROUP, 0, 2));
        disk.complete(null);

        await().until(() -> follower.calls("Msg").size() == 102);
        assertThat(follower.calls("Msg")).startsWith("MsgVote 0/0");
    }

    @ParameterizedTest
    @CsvSource({"0, false", "7, false", "7, true"})
    void shouldReportPeerAsDownAfterItsQueuedEntries(long group, boolean stopsSidecar) throws Exception {
        startPair();
        follower.thread.execute(disk::join);
        sendUntilRead(envelopes(MsgApp, group, 0, 100));

        leader.transport.close();
        if (stopsSidecar) {
            Objects.requireNonNull(hosts.remove(ONE)).sidecar().close();
        }
        disk.complete(null);
        awaitCall(follower, "down");
        leader = start(ONE, members(ONE, TWO));
        awaitDelivery(leader, follower);

        assertThat(follower.calls(""))
                .filteredOn(call -> !call.startsWith("unreachable"))
                .hasSize(101)
                .endsWith("down 1");
    }

    @Test
    void shouldLoseNoEntryWhenTheyExceedQueueOfSlowNode() {
        startPair();
        follower.thread.execute(disk::join);
        List<Envelope> appends = LongStream.range(0, 40)
                .mapToObj(index -> Envelope.of(leader.message(TWO, MsgApp, index)
                        .addEntries(Entry.newBuilder().setData(DATA))
                        .build()))
                .toList();

        sendUntilRead(appends.subList(0, 5));
        leader.transport.sendAll(appends.subList(5, 40));
        disk.complete(null);

        awaitInOrder("MsgApp", appends);
    }

    @Test
    void shouldDelayOnlyProposalsWhileOneWaitsForLeader() {
        startPair();
        CompletableFuture<Void> elected = new CompletableFuture<>();
        follower.raft = envelope -> envelope.message().getType() == MsgProp ? elected : ACCEPTED;
        List<Envelope> proposals = envelopes(MsgProp, NO_GROUP, 0, 3);

        sendUntilRead(proposals);
        awaitDelivery(leader, follower);
        assertThat(follower.calls("MsgProp")).hasSizeLessThan(2);
        elected.complete(null);

        awaitInOrder("MsgProp", proposals);
    }

    @Test
    void shouldDelayOnlyStalledGroupAndDropItsOverflow() {
        startPair();
        follower.raft = envelope -> envelope.group() == 7 ? disk : ACCEPTED;
        for (int first = 0; first < 5000; first += 1000) {
            sendUntilRead(envelopes(MsgApp, 7, first, 1000));
        }
        List<Envelope> others = envelopes(MsgApp, 8, 0, 10);

        leader.transport.sendAll(others);
        awaitInOrder("MsgApp 8", others);
        assertThat(follower.calls("MsgApp 7")).hasSize(1);

        disk.complete(null);
        await().until(() -> follower.calls("MsgApp 7").size() > 4000);
        leader.transport.sendAll(envelopes(MsgApp, 7, 9999, 1));
        await().until(() -> !follower.calls("MsgApp 7/9999").isEmpty());
        assertThat(follower.calls("MsgApp 7")).hasSizeLessThan(5000);
    }

    @Test
    void shouldContinueWhenProcessThrows() {
        startPair();
        follower.raft = envelope -> {
            throw new IOException("disk full");
        };
        List<Envelope> appends = envelopes(MsgApp, NO_GROUP, 0, 3);

        leader.transport.send(appends.stream().map(Envelope::message).toList());

        awaitInOrder("MsgApp", appends);
    }

    @ParameterizedTest
    @ValueSource(longs = {NO_GROUP, 7})
    void shouldStoreSnapshotDataBeforeRaftGetsMessage(long group) {
        startPair();
        CompletableFuture<ByteString> loaded = new CompletableFuture<>();
        follower.raft = snapshot -> {
            loaded.complete(ByteString.copyFrom(Files.readAllBytes(follower.snapshots.path(snapshot))));
            return ACCEPTED;
        };

        assertThat(sendSnapshot(TWO, group)).succeedsWithin(Timeouts.LONG);

        assertThat(loaded).isCompletedWithValue(DATA);
        assertThat(follower.calls("stored")).containsExactly("stored MsgSnap " + group + "/9");
        awaitCall(leader, "snapshot to 2: FINISH");
    }

    @Test
    void shouldProcessSnapshotThatContainsItsData() {
        startPair();
        CompletableFuture<Message> received = new CompletableFuture<>();
        follower.raft = envelope -> {
            received.complete(envelope.message());
            return ACCEPTED;
        };
        Message.Builder snapshot = leader.message(TWO, MsgSnap, 9);
        snapshot.getSnapshotBuilder().setData(DATA);

        leader.transport.send(snapshot.build());

        assertThat(received).succeedsWithin(Timeouts.LONG).isEqualTo(snapshot.build());
        assertThat(follower.calls("stored")).isEmpty();
        awaitCall(leader, "snapshot to 2: FINISH");
    }

    @Test
    void shouldFailSnapshotWhenRaftRejectsItOrPeerIsUnknown() {
        startPair();
        follower.raft = envelope -> CompletableFuture.failedStage(new IOException("disk full"));

        for (MemberId to : List.of(TWO, THREE)) {
            assertThat(sendSnapshot(to, NO_GROUP))
                    .failsWithin(Timeouts.LONG)
                    .withThrowableThat()
                    .withCauseInstanceOf(RaftTransportException.class);
            awaitCall(leader, "snapshot to " + to + ": FAILURE");
        }
    }

    /** The code is faulty from the start, when the transport cleans up the receiver's directory. */
    @ParameterizedTest
    @ValueSource(strings = {"size", "read", "cancelWith", "directory", "freeBytes", "receive"})
    void shouldFailOnlyOneSnapshotWhenSourceOrReceiverThrows(String method) {
        faults.failIn(method, Kind.ERROR);
        startPair();

        for (Kind kind : List.of(Kind.ERROR, Kind.UNCHECKED, Kind.THROWABLE)) {
            faults.failIn(method, kind);
            assertThat(sendSnapshot(TWO, NO_GROUP))
                    .failsWithin(Timeouts.LONG)
                    .withThrowableThat()
                    .withCauseInstanceOf(RaftTransportException.class)
                    .withMessageContaining(FaultyCode.MESSAGE);
        }
        faults.repair();
        assertThat(sendSnapshot(TWO, NO_GROUP)).succeedsWithin(Timeouts.LONG);

        assertThat(faults.closes).hasValue(4);
        awaitCall(leader, "snapshot to 2: FINISH");
        assertThat(leader.calls("snapshot to 2: FAILURE")).hasSize(3);
        assertThat(follower.calls("stored")).hasSize(1);
        await().untilAsserted(
                        () -> assertThat(follower.snapshots.directory()).isDirectoryNotContaining("glob:**/upload-*"));
    }

    @ParameterizedTest
    @EnumSource(names = {"ERROR", "UNCHECKED", "THROWABLE"})
    void shouldReportSuccessWhenOnlyClosingSourceThrows(Kind kind) {
        faults.failIn("close", kind);
        startPair();

        assertThat(sendSnapshot(TWO, NO_GROUP)).succeedsWithin(Timeouts.LONG);

        awaitCall(leader, "snapshot to 2: FINISH");
    }

    @Test
    void shouldReachNewMemberAndKeepOthersWhenPeersChange() {
        startPair();
        Node joined = start(THREE, members(ONE, TWO, THREE));

        leader.transport.setPeers(members(ONE, TWO, THREE));
        List<Envelope> appends = envelopes(MsgApp, NO_GROUP, 0, 10);
        leader.transport.sendAll(appends);

        awaitInOrder("MsgApp", appends);
        awaitDelivery(leader, joined);
    }

    @Test
    void shouldDropWaitingMessagesOfDepartedPeer() {
        startPair();
        follower.thread.execute(disk::join);
        sendUntilRead(envelopes(MsgApp, NO_GROUP, 0, 10));
        sendUntilRead(List.of(Envelope.of(probe(leader, follower, MsgApp))));

        follower.transport.setPeers(members(TWO, THREE));
        disk.complete(null);

        awaitDelivery(start(THREE, members(TWO, THREE)), follower);
        assertThat(follower.calls("Msg")).isEmpty();
    }

    @Test
    void shouldKeepPeersWhenUrlIsInvalid() {
        startPair();

        assertThatIllegalArgumentException()
                .isThrownBy(() -> leader.transport.setPeers(Map.of(THREE, List.of(URI.create("ftp://three:1")))))
                .withMessageContaining("ftp://three");

        awaitDelivery(leader, follower);
    }

    @Test
    @ExpectedErrors("remov")
    void shouldTellDepartingMemberToStopWhenItWasRemoved() {
        startPair();

        leader.removed.add(TWO);
        leader.transport.setPeers(members(ONE));
        leader.transport.setPeers(members(ONE, THREE));

        awaitCall(follower, "removed");
    }

    /** The leader has restarted since the removal, so it knows the member only from its list of removed IDs. */
    @Test
    @ExpectedErrors("remov")
    void shouldTellUnknownSenderToStopWhenItWasRemoved() {
        leader = start(ONE, members(ONE));
        leader.removed.add(TWO);
        follower = start(TWO, members(ONE, TWO));

        await().until(() -> {
            follower.transport.send(follower.message(ONE, MsgVote, 0).build());
            return !follower.calls("removed").isEmpty();
        });

        assertThat(leader.calls("Msg")).isEmpty();
    }

    @Test
    void shouldLetDepartedMemberReturnWhenItWasNotRemoved() {
        startPair();
        Node joined = start(THREE, members(TWO, THREE));

        follower.transport.setPeers(members(TWO, THREE));
        awaitDelivery(follower, joined);

        awaitDelivery(leader, follower);
        assertThat(leader.calls("removed")).isEmpty();
    }

    @Test
    void shouldReportRestartOfPeerAndDeliverNoOldMessageToItsSuccessor() {
        startPair();
        awaitDelivery(follower, leader);
        int reportsBefore = leader.calls("unreachable 2").size();
        follower.thread.execute(disk::join);
        sendUntilRead(envelopes(MsgProp, NO_GROUP, 0, 10));

        follower.transport.close();
        await().until(() -> {
            leader.transport.send(probe(leader, follower, MsgHeartbeat));
            return leader.calls("unreachable 2").size() > reportsBefore;
        });
        Node restarted = start(TWO, members(ONE, TWO));
        disk.complete(null);

        awaitDelivery(leader, restarted);
        awaitDelivery(restarted, leader);
        assertThat(restarted.calls("Msg")).isEmpty();
        assertThat(follower.calls("Msg")).isEmpty();
    }

    @ParameterizedTest
    @CsvSource({"MsgApp, true", "MsgApp, false", "MsgProp, true", "MsgProp, false"})
    void shouldCloseWithoutWaitingForCallAndDropQueuedMessages(MessageType type, boolean closesInCallback)
            throws Exception {
        startPair();
        CompletableFuture<Void> queued = new CompletableFuture<>();
        CompletableFuture<Void> called = new CompletableFuture<>();
        CompletableFuture<Void> closed = closesInCallback
                ? called.thenRun(follower.transport::close)
                : called.thenRunAsync(follower.transport::close);
        follower.raft = envelope -> {
            CompletableFuture.anyOf(queued, disk).join();
            called.complete(null);
            disk.join();
            return ACCEPTED;
        };
        sendUntilRead(envelopes(type, NO_GROUP, 0, 10));

        queued.complete(null);
        assertThat(closed).succeedsWithin(Timeouts.LONG);

        disk.complete(null);
        finish(follower);
        assertThat(follower.calls("Msg")).hasSize(1);
        assertThatIllegalStateException().isThrownBy(follower.transport::start);
    }

    /** A busy machine can use up the time that close allows, so a loss after a slow close only repeats the test. */
    @Test
    void shouldDeliverMessagesSentJustBeforeClose() {
        startPair();
        for (long first = 0; ; first += 20) {
            List<Envelope> appends = LongStream.range(first, first + 20)
                    .mapToObj(index -> Envelope.of(leader.message(TWO, MsgApp, index)
                            .addEntries(Entry.newBuilder().setData(DATA.substring(0, 20_000)))
                            .build()))
                    .toList();

            appends.forEach(leader.transport::send);
            long start = System.nanoTime();
            leader.transport.close();

            if (System.nanoTime() - start < TimeUnit.MILLISECONDS.toNanos(100)
                    || follower.calls("MsgApp").contains(Node.describe(appends.get(19)))) {
                await().untilAsserted(() -> assertThat(follower.calls("MsgApp"))
                        .containsSequence(appends.stream().map(Node::describe).toList()));
                return;
            }
            leader = start(ONE, members(ONE, TWO));
            awaitDelivery(leader, follower);
        }
    }

    @Test
    void shouldReportSnapshotBeforeCloseReturns() throws Exception {
        startPair();
        follower.raft = snapshot -> disk;
        CompletionStage<Void> sent = sendSnapshot(TWO, NO_GROUP);
        awaitCall(follower, "stored");

        leader.transport.close();
        finish(leader);

        assertThat(leader.calls("snapshot")).containsExactly("snapshot to 2: FAILURE");
        assertThat(sent).failsWithin(Timeouts.LONG);
    }

    /** The node's own requests fill the queue during each call, so only the Raft thread can make room. */
    @Test
    void shouldNotDeadlockWhenExecuteBlocksOnFullQueue() {
        ThreadPoolExecutor blocking = bounded((task, executor) -> {
            try {
                executor.getQueue().put(task);
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
            }
        });
        startPair(blocking);
        follower.raft = envelope -> {
            blocking.getQueue().offer(() -> {});
            return writeSlowly();
        };
        List<Envelope> appends = envelopes(MsgApp, NO_GROUP, 0, 20);

        sendUntilRead(appends);
        disk.complete(null);

        awaitInOrder("MsgApp", appends);
    }

    @Test
    void shouldRunTickDuringBacklogOnForkJoinPool() {
        startPair(new ForkJoinPool(1));
        follower.raft = envelope -> writeSlowly();
        List<Envelope> appends = envelopes(MsgApp, NO_GROUP, 0, 20);
        sendUntilRead(appends);

        var callsBeforeTick = CompletableFuture.supplyAsync(() -> follower.calls("MsgApp"), follower.thread);
        disk.complete(null);

        awaitInOrder("MsgApp", appends);
        assertThat(callsBeforeTick.join()).hasSizeLessThan(20);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void shouldKeepMessagesForRaftThreadWhileExecutorIsFull(boolean runsInCaller) throws InterruptedException {
        ThreadPoolExecutor executor = bounded(
                runsInCaller ? new ThreadPoolExecutor.CallerRunsPolicy() : new ThreadPoolExecutor.AbortPolicy());
        try (LogLines log = LogLines.named("dev.rafthttp.internal.node")) {
            startPair(executor);
            follower.raft = envelope -> ACCEPTED;
            executor.getQueue().put(disk::join);
            executor.getQueue().put(() -> {});
            List<Envelope> appends = envelopes(MsgApp, NO_GROUP, 0, 20);

            sendUntilRead(appends);
            await().untilAsserted(() -> assertThat(log.warnings())
                    .anyMatch(line -> line.contains(runsInCaller ? "instead of CallerRunsPolicy" : "rejected a task")));
            assertThat(follower.calls("Msg")).isEmpty();
            disk.complete(null);

            awaitInOrder("MsgApp", appends);
        }
    }

    private static ThreadPoolExecutor bounded(RejectedExecutionHandler whenFull) {
        return new ThreadPoolExecutor(1, 1, 0, TimeUnit.SECONDS, new ArrayBlockingQueue<>(1), whenFull);
    }

    /** Takes longer than one task of the transport may, so that each message needs another. */
    private CompletionStage<Void> writeSlowly() throws InterruptedException {
        while (!disk.isDone()) {
            Thread.sleep(2); // Not join(), for which a ForkJoinPool would add a thread.
        }
        Thread.sleep(2);
        return ACCEPTED;
    }

    private void startPair() {
        startPair(Executors.newSingleThreadExecutor());
    }

    private void startPair(ExecutorService followerThread) {
        follower = start(TWO, members(ONE, TWO), followerThread);
        leader = start(ONE, members(ONE, TWO));
        awaitDelivery(leader, follower);
    }

    private Node start(MemberId id, Map<MemberId, List<URI>> members) {
        return start(id, members, Executors.newSingleThreadExecutor());
    }

    private Node start(MemberId id, Map<MemberId, List<URI>> members, ExecutorService thread) {
        Form.Host host = hosts.computeIfAbsent(id, any -> form.host(id, url(id), directory.resolve("sidecar-" + id)));
        Node node = new Node(id, thread, directory.resolve("node-" + id), host, faults);
        nodes.add(node);
        node.transport.setPeers(members);
        node.transport.start();
        return node;
    }

    private URI url(MemberId id) {
        return urls.computeIfAbsent(id, any -> FreeUrls.next());
    }

    private Map<MemberId, List<URI>> members(MemberId... ids) {
        return Stream.of(ids).collect(Collectors.toMap(id -> id, id -> List.of(url(id))));
    }

    /** Repeats probes, as Raft would, until both lanes carry them. Then waits until none is in flight. */
    private void awaitDelivery(Node from, Node to) {
        for (MessageType type : List.of(MsgApp, MsgHeartbeat)) {
            List<Message> sent = new ArrayList<>();
            await().until(() -> {
                if (sent.stream().map(Message::getIndex).anyMatch(to.probes::contains)) {
                    return true;
                }
                sent.add(probe(from, to, type));
                from.transport.send(sent.get(sent.size() - 1));
                return false;
            });
            Message last = probe(from, to, type);
            from.transport.send(last);
            await().until(() -> to.probes.contains(last.getIndex()));
        }
    }

    private Message probe(Node from, Node to, MessageType type) {
        return from.message(to.id, type, ++probes).clearTerm().build();
    }

    private List<Envelope> envelopes(MessageType type, long group, long first, int count) {
        return LongStream.range(first, first + count)
                .mapToObj(index -> new Envelope(
                        TWO, group, leader.message(TWO, type, index).build()))
                .toList();
    }

    /** Returns when the follower's transport has read all messages, and so has queued all but the last. */
    private void sendUntilRead(List<Envelope> envelopes) {
        int expected = follower.removalChecks.get() + envelopes.size();
        leader.transport.sendAll(envelopes);
        await().until(() -> follower.removalChecks.get() >= expected);
    }

    private CompletionStage<Void> sendSnapshot(MemberId to, long group) {
        Envelope snapshot =
                new Envelope(to, group, leader.message(to, MsgSnap, 9).build());
        return leader.transport.sendSnapshot(snapshot, faults.around(SnapshotSource.of(DATA)));
    }

    private void awaitInOrder(String prefix, List<Envelope> sent) {
        await().until(() -> follower.calls(prefix).size() >= sent.size());
        assertThat(follower.calls(prefix))
                .isEqualTo(sent.stream().map(Node::describe).toList());
    }

    private static void awaitCall(Node node, String prefix) {
        await().untilAsserted(() ->
                assertThat(node.calls(prefix)).as("%s", node.calls("")).hasSize(1));
    }

    /** Shuts the node's thread down, as the guide says to do after the transport is closed. */
    private static void finish(Node node) throws InterruptedException {
        node.thread.shutdown();
        assertThat(node.thread.awaitTermination(Timeouts.LONG.toSeconds(), TimeUnit.SECONDS))
                .isTrue();
    }
}
