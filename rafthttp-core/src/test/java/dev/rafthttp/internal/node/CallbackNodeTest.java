package dev.rafthttp.internal.node;

import static dev.rafthttp.raftpb.MessageType.MsgApp;
import static dev.rafthttp.raftpb.MessageType.MsgHeartbeat;
import static dev.rafthttp.raftpb.MessageType.MsgProp;
import static dev.rafthttp.raftpb.MessageType.MsgSnap;
import static dev.rafthttp.raftpb.MessageType.MsgVote;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import dev.rafthttp.ClusterId;
import dev.rafthttp.Dialect;
import dev.rafthttp.DropReason;
import dev.rafthttp.Envelope;
import dev.rafthttp.Lane;
import dev.rafthttp.MemberId;
import dev.rafthttp.RaftCallback;
import dev.rafthttp.fixture.PeerFixture;
import dev.rafthttp.fixture.TestConfig;
import dev.rafthttp.fixture.VirtualScheduler;
import dev.rafthttp.internal.concurrent.IoThread;
import dev.rafthttp.internal.config.TransportConfig;
import dev.rafthttp.internal.peer.Peer;
import dev.rafthttp.internal.peer.context.PeerEnvironment;
import dev.rafthttp.internal.peer.receive.TestStream;
import dev.rafthttp.raftpb.Entry;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.raftpb.MessageType;
import dev.rafthttp.testkit.LogLines;
import dev.rafthttp.testkit.ManualExecutor;
import dev.rafthttp.testkit.Timeouts;
import java.io.IOException;
import java.net.URI;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.function.UnaryOperator;
import java.util.stream.LongStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the callback's queue and the warnings, with a manual executor and manual checks. */
class CallbackNodeTest {
    private static final MemberId PEER = new MemberId(2);
    private static final int QUEUE_MESSAGES = 100;
    private static final int BUDGET_BYTES = 8 << 20;

    private static final Executor FULL = task -> {
        throw new RejectedExecutionException("saturated");
    };

    private final TransportConfig config = TestConfig.of(new MemberId(1), new ClusterId(1))
            .queue(QUEUE_MESSAGES, BUDGET_BYTES)
            .build();
    private final LogLines log = LogLines.named("dev.rafthttp");
    private final ManualExecutor raftThread = new ManualExecutor();
    private final List<String> calls = new ArrayList<>();
    private RaftCallback raft = envelope -> RaftCallback.ACCEPTED;
    private final ManualExecutor pool = new ManualExecutor();
    private Executor executor = raftThread;
    private long nanos;
    private Optional<Instant> stalledSince = Optional.empty();
    private CallbackNode node;
    private PeerEnvironment environment;
    private Peer peer;

    CallbackNodeTest() {
        start(Optional.of(task -> executor.execute(task)));
    }

    private void start(Optional<Executor> callbackExecutor) {
        RaftCallback recording = new RaftCallback() {
            @Override
            public CompletionStage<Void> process(Envelope envelope) throws Exception {
                calls.add(
                        envelope.message().getType() + " " + envelope.message().getIndex());
                return raft.process(envelope);
            }

            @Override
            public void reportUnreachable(MemberId id) {
                calls.add("unreachable " + id);
            }
        };
        node = new CallbackNode(
                recording,
                callbackExecutor,
                pool,
                UnaryOperator.identity(),
                config.memory().ledger(),
                () -> nanos);
        environment = PeerFixture.environment(
                config, node, new VirtualScheduler(), Runnable::run, new Random(1), List.of(), RelayHooks.NONE);
        peer = new Peer(
                environment, PEER, List.of(URI.create("http://peer:1")), Dialect.PUSH, false, (url, m, outcome) -> {});
    }

    @AfterEach
    void close() {
        log.close();
    }

    @ParameterizedTest
    @CsvSource({"0, MsgApp", "0, MsgProp", "0, MsgHeartbeat", "7, MsgApp", "7, MsgHeartbeat"})
    void shouldDeliverAccumulatedMessagesInOrderInOneTask(long group, MessageType type) throws Exception {
        for (int i = 1; i <= 3; i++) {
            assertThat(receive(group, type, i, 1)).isCompleted();
        }

        assertThat(calls).isEmpty();
        runOneTask();

        assertThat(calls).containsExactly(type + " 1", type + " 2", type + " 3");
        assertThat(raftThread.pending() + pool.pending()).isZero();
        assertThat(config.memory().usedBytes()).isZero();
    }

    @ParameterizedTest
    @CsvSource({"0, MsgApp", "0, MsgProp", "7, MsgApp"})
    void shouldNeverSubmitFromRaftThread(long group, MessageType type) throws Exception {
        CompletableFuture<Void> stored = new CompletableFuture<>();
        raft = envelope -> {
            nanos += TimeUnit.MILLISECONDS.toNanos(5);
            return envelope.message().getIndex() == 2 ? stored : RaftCallback.ACCEPTED;
        };
        for (int i = 1; i <= 3; i++) {
            receive(group, type, i, 1);
        }

        runOneTask();
        assertThat(raftThread.pending()).isZero();
        runAll();
        stored.complete(null);
        assertThat(raftThread.pending()).isZero();

        runAll();
        assertThat(calls).hasSize(3);
    }

    @Test
    void shouldLetVotesAndReportsOvertakeEntriesAfterCallInProgress() throws Exception {
        raft = envelope -> {
            if (calls.size() == 1) {
                receive(MsgVote, 9);
                environment.reports().unreachable(PEER);
            }
            return RaftCallback.ACCEPTED;
        };
        receive(MsgApp, 1);
        receive(MsgApp, 2);

        runAll();

        assertThat(calls).containsExactly("MsgApp 1", "unreachable 2", "MsgVote 9", "MsgApp 2");
    }

    @ParameterizedTest
    @CsvSource({"0, 0", "0, 8", "7, 0", "7, 8"})
    void shouldDeliverEntriesWhileUrgentMessagesKeepArriving(long floodingGroup, long group) throws Exception {
        raft = envelope -> {
            if (envelope.message().getType() == MsgHeartbeat && calls.size() < 1000) {
                receive(floodingGroup, MsgHeartbeat, 0, 1);
            }
            return RaftCallback.ACCEPTED;
        };
        receive(floodingGroup, MsgHeartbeat, 0, 1);
        receive(group, MsgApp, 1, 1);
        receive(group, MsgApp, 2, 1);

        runAll();

        assertThat(calls.indexOf("MsgApp 1")).isEqualTo(CallbackScheduler.MAX_OVERTAKES);
        assertThat(calls.indexOf("MsgApp 2")).isEqualTo(2 * CallbackScheduler.MAX_OVERTAKES + 1);
    }

    @Test
    void shouldYieldToOtherTasksOfExecutorWhenCallsAreSlow() throws Exception {
        raft = envelope -> {
            nanos += TimeUnit.MILLISECONDS.toNanos(5);
            return RaftCallback.ACCEPTED;
        };
        receive(MsgApp, 1);
        receive(MsgApp, 2);
        pool.runAll();
        raftThread.execute(() -> calls.add("tick"));

        runAll();

        assertThat(calls).containsExactly("MsgApp 1", "tick", "MsgApp 2");
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 100_000})
    void shouldPauseOnlyTheFullQueue(int entryBytes) throws Exception {
        CompletableFuture<Void> room;
        int received = 0;
        do {
            room = receive(Envelope.NO_GROUP, MsgApp, ++received, entryBytes);
        } while (room.isDone());

        assertThat(received).isLessThanOrEqualTo(QUEUE_MESSAGES + 1);
        assertThat(config.memory().usedBytes()).isLessThanOrEqualTo(BUDGET_BYTES / 8);
        assertThat(receive(MsgHeartbeat, 0)).isCompleted();

        raft = envelope -> {
            nanos += TimeUnit.MILLISECONDS.toNanos(5);
            return RaftCallback.ACCEPTED;
        };
        runOneTask();
        runOneTask();
        assertThat(room).as("room for one more message").isCompleted();
        runAll();
        assertThat(calls).hasSize(received + 1);
    }

    @Test
    void shouldHoldOnlyLaterMessagesOfSamePriorityWhileStageIsIncomplete() throws Exception {
        CompletableFuture<Void> stored = new CompletableFuture<>();
        raft = envelope -> envelope.message().getIndex() == 1 ? stored : RaftCallback.ACCEPTED;
        receive(MsgApp, 1);
        receive(MsgApp, 2);
        runAll();
        receive(MsgVote, 3);
        runAll();
        assertThat(calls).containsExactly("MsgApp 1", "MsgVote 3");

        stored.complete(null);
        runAll();

        assertThat(calls).endsWith("MsgApp 2");
    }

    @Test
    void shouldLogFailureOfQueuedMessageAndContinue() throws Exception {
        raft = envelope -> {
            throw new IOException("disk full");
        };
        receive(MsgApp, 1);
        receive(MsgApp, 2);

        runAll();

        assertThat(calls).hasSize(2);
        assertThat(log.warnings()).containsExactly("Raft failed to process MsgApp from peer 2 (msgapp lane)");
    }

    @Test
    void shouldHoldOnlyOwnProposalsOrGroupWhileStageIsIncomplete() throws Exception {
        CompletableFuture<Void> leader = new CompletableFuture<>();
        raft = envelope -> envelope.message().getIndex() == 0 ? leader : RaftCallback.ACCEPTED;
        receive(MsgProp, 0);
        receive(MsgProp, 2);
        receive(7, MsgApp, 0, 1);
        receive(7, MsgApp, 3, 1);
        receive(8, MsgApp, 4, 1);
        receive(MsgApp, 1);

        runAll();
        assertThat(calls).containsExactlyInAnyOrder("MsgProp 0", "MsgApp 0", "MsgApp 4", "MsgApp 1");

        leader.complete(null);
        runAll();
        assertThat(calls).contains("MsgProp 2", "MsgApp 3");
    }

    @Test
    void shouldCoalesceReportsThatWaitForExecutor() {
        for (int i = 0; i < 3; i++) {
            environment.reports().unreachable(PEER);
        }

        runAll();

        assertThat(calls).containsExactly("unreachable 2");
    }

    @Test
    void shouldPassOnStagesOfPostsAndSnapshotsWithoutHoldingOthers() throws Exception {
        CompletableFuture<Void> leader = new CompletableFuture<>();
        raft = envelope -> envelope.message().getIndex() == 0 ? leader : RaftCallback.ACCEPTED;
        List<CompletableFuture<Void>> stages = List.of(
                post(MsgProp, 0), processSnapshot(envelope(0, MsgSnap, 0, 1)).toCompletableFuture());
        receive(MsgApp, 1);

        runAll();
        check(2 * CallbackNode.STALL_CHECKS);

        assertThat(calls).hasSize(3).contains("MsgApp 1");
        assertThat(stages).noneMatch(CompletableFuture::isDone);
        assertThat(log.warnings()).isEmpty();
        leader.completeExceptionally(new IOException("no leader"));
        assertThat(stages).allMatch(CompletableFuture::isCompletedExceptionally);
    }

    @Test
    void shouldDropMessagesOfGroupsWhenTheyExceedBudget() throws Exception {
        for (int group = 1; group <= 100; group++) {
            receive(group, MsgApp, 0, 1 << 20);
        }
        receive(MsgApp, 1);

        assertThat(config.memory().usedBytes()).isLessThanOrEqualTo(BUDGET_BYTES);
        runAll();
        assertThat(calls).contains("MsgApp 1").hasSize((int) (101 - dropped(DropReason.BACKLOG_FULL)));
    }

    @Test
    void shouldKeepReceivedSnapshotWhenBudgetIsExceeded() throws Exception {
        CompletionStage<Void> snapshot = processSnapshot(envelope(0, MsgSnap, 5, 1));
        nanos += TimeUnit.SECONDS.toNanos(1);

        config.memory().charge(2 * BUDGET_BYTES);
        receive(MsgProp, 0);
        config.memory().release(2 * BUDGET_BYTES);
        runAll();

        assertThat(calls).containsExactly("MsgSnap 5");
        assertThat(snapshot).isCompleted();
    }

    @Test
    void shouldDeliverReportsButNoMessagesAfterClose() throws Exception {
        receive(MsgApp, 1);
        CompletableFuture<Void> proposal = post(MsgProp, 2);

        node.close();
        environment.reports().unreachable(PEER);
        runAll();
        peer.close();
        runAll();

        assertThat(calls).containsExactly("unreachable 2");
        assertThat(proposal).isCompletedExceptionally();
        assertThat(dropped(DropReason.CLOSED)).isOne();
        assertThat(config.memory().usedBytes()).isZero();
    }

    @Test
    void shouldWaitForSubmissionOfLastReportsButNotForTheirDelivery() {
        node.close();
        environment.reports().unreachable(PEER);
        Thread closer = new Thread(() -> node.flush(Timeouts.LONG.toMillis()));

        closer.start();
        await().until(() -> closer.getState() == Thread.State.TIMED_WAITING);
        pool.runAll();
        await().until(() -> !closer.isAlive());
        executor = FULL;
        raftThread.runAll();

        assertThat(calls).containsExactly("unreachable 2");
        assertThat(log.warnings()).isEmpty();
    }

    @Test
    void shouldDeliverLastReportsWhenExecutorIsShutDownDuringSlowCall() throws Exception {
        raft = envelope -> {
            node.close();
            environment.reports().unreachable(PEER);
            executor = FULL;
            nanos += TimeUnit.SECONDS.toNanos(1);
            return RaftCallback.ACCEPTED;
        };
        receive(MsgApp, 1);

        runAll();

        assertThat(calls).containsExactly("MsgApp 1", "unreachable 2");
        assertThat(log.warnings()).isEmpty();
    }

    @ParameterizedTest
    @CsvSource({"false, saturated", "true, CallerRunsPolicy"})
    void shouldKeepMessagesAndRetryWhileExecutorIsFull(boolean runsInCaller, String warning) throws Exception {
        executor = runsInCaller ? Runnable::run : FULL;
        receive(MsgApp, 1);
        receive(MsgProp, 2);
        environment.reports().unreachable(PEER);
        for (int attempt = 0; attempt < 3; attempt++) {
            await().until(() -> pool.pending() > 0);
            pool.runNext();
        }
        assertThat(calls).isEmpty();
        assertThat(log.warnings()).singleElement().asString().contains("callback executor", warning);

        executor = raftThread;
        await().until(() -> pool.pending() > 0);
        runAll();

        assertThat(calls).containsExactly("unreachable 2", "MsgApp 1", "MsgProp 2");
    }

    @Test
    void shouldDeliverLastReportWhenExecutorIsBrieflyFullAfterClose() {
        executor = FULL;
        node.close();
        environment.reports().unreachable(PEER);
        pool.runNext();

        executor = raftThread;
        await().until(() -> pool.pending() > 0);
        runAll();

        assertThat(calls).containsExactly("unreachable 2");
    }

    @Test
    void shouldStopRetryingWhenClosedAndExecutorIsShutDown() {
        ExecutorService stopped = Executors.newSingleThreadExecutor();
        stopped.shutdown();
        start(Optional.of(stopped));
        node.close();

        environment.reports().unreachable(PEER);
        pool.runNext();
        node.flush(Timeouts.LONG.toMillis());

        assertThat(node.isExecutorBusy()).isFalse();
        assertThat(log.warnings()).singleElement().asString().contains("close the transport before");
    }

    @ParameterizedTest
    @ValueSource(longs = {0, 7})
    void shouldDeliverHeartbeatsBeforeTimerWhenBothArriveDuringSlowCall(long group) {
        raft = envelope -> {
            if (calls.size() == 1) {
                nanos += TimeUnit.SECONDS.toNanos(2);
                LongStream.range(0, QUEUE_MESSAGES).forEach(index -> receive(group, MsgHeartbeat, index, 1));
                raftThread.execute(() -> calls.add("timer"));
            }
            return RaftCallback.ACCEPTED;
        };
        receive(group, MsgApp, 1, 1);
        receive(group, MsgApp, 2, 1);

        runAll();

        assertThat(calls).endsWith("MsgHeartbeat 99", "timer", "MsgApp 2");
    }

    @Test
    void shouldExtendOvertimeOnceWhenUrgentCallsAreSlow() {
        raft = envelope -> {
            nanos += TimeUnit.SECONDS.toNanos(1);
            receive(MsgHeartbeat, calls.size());
            return RaftCallback.ACCEPTED;
        };
        receive(MsgApp, 1);

        runOneTask();

        assertThat(calls).containsExactly("MsgApp 1", "MsgHeartbeat 1", "MsgHeartbeat 2");
    }

    @ParameterizedTest
    @CsvSource({"1, 2", "2000, 2100"})
    void shouldEndTaskWhileUrgentMessagesKeepArriving(long firstCallMillis, long taskMillis) {
        raft = envelope -> {
            nanos += TimeUnit.MILLISECONDS.toNanos(calls.size() == 1 ? firstCallMillis : 1);
            receive(MsgHeartbeat, 0);
            return RaftCallback.ACCEPTED;
        };
        receive(MsgApp, 1);

        runOneTask();

        assertThat(TimeUnit.NANOSECONDS.toMillis(nanos)).isEqualTo(taskMillis);
    }

    @Test
    void shouldNameExecutorWhenItBlocksSelectorThread() {
        executor = task -> check(3);

        IoThread.runTurn(() -> receive(MsgApp, 1));

        assertThat(log.warnings()).singleElement().asString().contains("execute method has blocked transport thread");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void shouldWarnOnceAndShowStallWhenStageStaysIncomplete(boolean hasExecutor) throws Exception {
        if (!hasExecutor) {
            start(Optional.empty());
        }
        CompletableFuture<Void> forgotten = new CompletableFuture<>();
        raft = envelope -> forgotten;
        receive(MsgApp, 1);
        runAll();

        check(CallbackNode.STALL_CHECKS - 1);
        assertThat(log.warnings()).isEmpty();
        assertThat(stalledSince).isEmpty();
        check(100);
        assertThat(log.warnings()).singleElement().asString().contains("MsgApp from peer 2", "complete the stage");
        assertThat(stalledSince).isPresent();

        forgotten.complete(null);
        check(1);
        assertThat(stalledSince).isEmpty();
    }

    @Test
    void shouldWarnOfExecutorOnlyWhenFullQueueStopsDraining() throws Exception {
        raft = envelope -> {
            nanos += TimeUnit.SECONDS.toNanos(1);
            return RaftCallback.ACCEPTED;
        };
        for (int i = 0; i <= QUEUE_MESSAGES; i++) {
            receive(MsgApp, i);
        }
        for (int i = 0; i < QUEUE_MESSAGES / 2; i++) {
            runOneTask();
            check(2);
        }
        assertThat(log.warnings()).isEmpty();

        check(100);

        assertThat(log.warnings()).singleElement().asString().contains("executor has not completed a call");
        assertThat(stalledSince).isPresent();

        runOneTask();
        check(1);
        assertThat(stalledSince).isEmpty();
    }

    @Test
    void shouldWarnOnceWithStackWhenCallbackBlocksTransportThread() throws Exception {
        start(Optional.empty());
        raft = envelope -> {
            check(envelope.message().getIndex());
            return RaftCallback.ACCEPTED;
        };
        for (int i = 0; i < 10; i++) {
            receive(MsgApp, 2);
        }
        check(10);
        assertThat(log.warnings()).isEmpty();

        receive(MsgApp, 100);

        assertThat(log.warnings()).singleElement().asString().contains("blocked transport thread", "callbackExecutor");
        assertThat(log.all().get(0).getThrowableProxy().getStackTraceElementProxyArray())
                .anyMatch(frame -> frame.toString().contains("shouldWarnOnceWithStack"));
    }

    private void check(long times) {
        LongStream.range(0, times).forEach(any -> {
            nanos += CallbackNode.CHECK_INTERVAL.toNanos();
            stalledSince = node.check(Set.of(PEER)).apply(PEER);
        });
    }

    private long dropped(DropReason reason) {
        return peer.status().inboundDropped().getOrDefault(reason, 0L);
    }

    private CompletableFuture<Void> receive(MessageType type, long index) {
        return receive(Envelope.NO_GROUP, type, index, 1);
    }

    private CompletableFuture<Void> receive(long group, MessageType type, long index, int entryBytes) {
        Lane lane = group == Envelope.NO_GROUP ? Lane.of(type) : Lane.inGroup(type);
        return TestStream.receive(peer, lane, envelope(group, type, index, entryBytes))
                .toCompletableFuture();
    }

    private CompletableFuture<Void> post(MessageType type, long index) throws Exception {
        return node.processPost(envelope(Envelope.NO_GROUP, type, index, 1)).toCompletableFuture();
    }

    private CompletionStage<Void> processSnapshot(Envelope snapshot) throws Exception {
        return node.call(snapshot, () -> node.processStored(snapshot));
    }

    private void runOneTask() {
        pool.runAll();
        raftThread.runNext();
    }

    private void runAll() {
        while (pool.pending() + raftThread.pending() > 0) {
            pool.runAll();
            raftThread.runAll();
        }
    }

    private static Envelope envelope(long group, MessageType type, long index, int entryBytes) {
        Entry.Builder entry = Entry.newBuilder().setData(ByteString.copyFrom(new byte[entryBytes]));
        return new Envelope(
                PEER,
                group,
                Message.newBuilder()
                        .setType(type)
                        .setFrom(2)
                        .setTo(1)
                        .setIndex(index)
                        .addEntries(entry)
                        .build());
    }
}
