package dev.rafthttp.internal.callback;

import static dev.rafthttp.raftpb.MessageType.MsgApp;
import static dev.rafthttp.raftpb.MessageType.MsgHeartbeat;
import static dev.rafthttp.raftpb.MessageType.MsgProp;
import static dev.rafthttp.raftpb.MessageType.MsgSnap;
import static dev.rafthttp.raftpb.MessageType.MsgVote;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.rafthttp.ClusterId;
import dev.rafthttp.Dialect;
import dev.rafthttp.DropReason;
import dev.rafthttp.Envelope;
import dev.rafthttp.Lane;
import dev.rafthttp.MemberId;
import dev.rafthttp.RaftCallback;
import dev.rafthttp.fixture.TestConfig;
import dev.rafthttp.fixture.VirtualScheduler;
import dev.rafthttp.internal.config.TransportConfig;
import dev.rafthttp.internal.peer.Peer;
import dev.rafthttp.internal.peer.PeerRegistry;
import dev.rafthttp.internal.peer.common.PeerEnvironment;
import dev.rafthttp.raftpb.Entry;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.raftpb.MessageType;
import dev.rafthttp.testkit.LogLines;
import dev.rafthttp.testkit.ManualExecutor;
import java.io.IOException;
import java.net.URI;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.stream.LongStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the callback's queue and the warnings, with a manual executor and manual checks. */
class CallbackChainTest {
    private static final MemberId PEER = new MemberId(2);
    private static final int QUEUE_MESSAGES = 100;
    private static final int BUDGET_BYTES = 8 << 20;

    private final TransportConfig config = TestConfig.of(new MemberId(1), new ClusterId(1))
            .queue(QUEUE_MESSAGES, BUDGET_BYTES)
            .build();
    private final LogLines log = LogLines.named("dev.rafthttp");
    private final ManualExecutor raftThread = new ManualExecutor();
    private final List<String> calls = new ArrayList<>();
    private RaftCallback raft = envelope -> RaftCallback.ACCEPTED;
    private boolean rejects;
    private long nanos;
    private CallbackChain chain;
    private PeerEnvironment environment;
    private Peer peer;

    CallbackChainTest() {
        start(Optional.of(task -> {
            if (rejects) {
                throw new RejectedExecutionException("saturated");
            }
            raftThread.execute(task);
        }));
    }

    private void start(Optional<Executor> executor) {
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
        chain = new CallbackChain(recording, executor, config, () -> nanos);
        environment = new PeerEnvironment(
                config, chain.first(), new VirtualScheduler(), Runnable::run, new Random(1), List.of(), chain);
        peer = new Peer(
                environment, PEER, List.of(URI.create("http://peer:1")), Dialect.PUSH, false, (url, m, outcome) -> {});
        chain.attach(new OnePeer(peer));
    }

    private record OnePeer(Peer peer) implements PeerRegistry {
        @Override
        public Optional<Peer> find(MemberId id) {
            return Optional.of(peer);
        }

        @Override
        public List<Peer> all() {
            return List.of(peer);
        }

        @Override
        public boolean registerRemote(MemberId id, List<URI> urls, Dialect dialect, boolean isGuess) {
            return true;
        }

        @Override
        public List<URI> advertisedUrls() {
            return List.of();
        }

        @Override
        public boolean isRunning() {
            return true;
        }
    }

    @AfterEach
    void close() {
        log.close();
    }

    @Test
    void shouldDeliverAccumulatedMessagesInOrderInOneTask() throws Exception {
        for (int i = 1; i <= 3; i++) {
            assertThat(receive(MsgApp, i)).isCompleted();
        }

        assertThat(calls).isEmpty();
        raftThread.runNext();

        assertThat(calls).containsExactly("MsgApp 1", "MsgApp 2", "MsgApp 3");
        assertThat(raftThread.pending()).isZero();
        assertThat(config.memory().usedBytes()).isZero();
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

        raftThread.runAll();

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

        raftThread.runAll();

        assertThat(calls.indexOf("MsgApp 1")).isEqualTo(CallbackQueue.MAX_OVERTAKES);
        assertThat(calls.indexOf("MsgApp 2")).isEqualTo(2 * CallbackQueue.MAX_OVERTAKES + 1);
    }

    @Test
    void shouldYieldToOtherTasksOfExecutorWhenCallsAreSlow() throws Exception {
        raft = envelope -> {
            nanos += TimeUnit.MILLISECONDS.toNanos(5);
            return RaftCallback.ACCEPTED;
        };
        receive(MsgApp, 1);
        receive(MsgApp, 2);
        raftThread.execute(() -> calls.add("tick"));

        raftThread.runAll();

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

        raftThread.runAll();
        assertThat(room).isCompleted();
        assertThat(calls).hasSize(received + 1);
    }

    @Test
    void shouldHoldOnlyLaterMessagesOfSamePriorityWhileStageIsIncomplete() throws Exception {
        CompletableFuture<Void> stored = new CompletableFuture<>();
        raft = envelope -> envelope.message().getIndex() == 1 ? stored : RaftCallback.ACCEPTED;
        receive(MsgApp, 1);
        receive(MsgApp, 2);
        raftThread.runAll();
        receive(MsgVote, 3);
        raftThread.runAll();
        assertThat(calls).containsExactly("MsgApp 1", "MsgVote 3");

        stored.complete(null);
        raftThread.runAll();

        assertThat(calls).endsWith("MsgApp 2");
    }

    @Test
    void shouldLogFailureOfQueuedMessageAndContinue() throws Exception {
        raft = envelope -> {
            throw new IOException("disk full");
        };
        receive(MsgApp, 1);
        receive(MsgApp, 2);

        raftThread.runAll();

        assertThat(calls).hasSize(2);
        assertThat(log.warnings()).containsExactly("Raft failed to process MsgApp from peer 2 (msgapp lane)");
    }

    @Test
    void shouldPassOnStagesOfProposalsSnapshotsAndGroupsWithoutHoldingOthers() throws Exception {
        CompletableFuture<Void> leader = new CompletableFuture<>();
        raft = envelope -> envelope.message().getIndex() == 0 ? leader : RaftCallback.ACCEPTED;
        List<CompletableFuture<Void>> stages = List.of(
                receive(MsgProp, 0),
                receive(7, MsgApp, 0, 1),
                chain.first().processSnapshot(envelope(0, MsgSnap, 0, 1)).toCompletableFuture());
        receive(MsgApp, 1);

        raftThread.runAll();
        check(2 * CallbackChain.STALL_CHECKS);

        assertThat(calls).hasSize(4).contains("MsgApp 1");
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
        raftThread.runAll();
        assertThat(calls).contains("MsgApp 1").hasSize((int) (101 - dropped(DropReason.BACKLOG_FULL)));
    }

    @Test
    void shouldKeepReceivedSnapshotWhenBudgetIsExceeded() throws Exception {
        CompletionStage<Void> snapshot = chain.first().processSnapshot(envelope(0, MsgSnap, 5, 1));
        nanos += TimeUnit.SECONDS.toNanos(1);

        config.memory().charge(2 * BUDGET_BYTES);
        receive(MsgProp, 0);
        config.memory().release(2 * BUDGET_BYTES);
        raftThread.runAll();

        assertThat(calls).containsExactly("MsgSnap 5");
        assertThat(snapshot).isCompleted();
    }

    @Test
    void shouldDeliverReportsButNoMessagesAfterClose() throws Exception {
        receive(MsgApp, 1);
        CompletableFuture<Void> proposal = receive(MsgProp, 2);

        chain.close(() -> environment.node().replace(null));
        environment.reports().unreachable(PEER);
        raftThread.runAll();

        assertThat(calls).containsExactly("unreachable 2");
        assertThat(proposal).isCompletedExceptionally();
        assertThat(dropped(DropReason.CLOSED)).isOne();
        assertThat(environment.node().recipient().isAttached()).isFalse();
        assertThat(config.memory().usedBytes()).isZero();
    }

    @Test
    void shouldDeliverLastReportsWhenExecutorIsShutDownDuringSlowCall() throws Exception {
        raft = envelope -> {
            chain.close(() -> environment.node().replace(null));
            environment.reports().unreachable(PEER);
            rejects = true;
            nanos += TimeUnit.SECONDS.toNanos(1);
            return RaftCallback.ACCEPTED;
        };
        receive(MsgApp, 1);

        raftThread.runAll();

        assertThat(calls).containsExactly("MsgApp 1", "unreachable 2");
        assertThat(log.warnings()).isEmpty();
    }

    @Test
    void shouldDropMessagesAndKeepReportsWhileExecutorRejectsTasks() throws Exception {
        rejects = true;
        assertThat(receive(MsgApp, 1)).isCompleted();
        assertThat(receive(MsgProp, 2)).isCompletedExceptionally();
        environment.reports().unreachable(PEER);
        assertThat(log.warnings()).singleElement().asString().contains("executor rejected a task", "saturated");

        rejects = false;
        check(1);
        raftThread.runAll();
        assertThat(calls).containsExactly("unreachable 2");

        receive(MsgApp, 3);
        raftThread.runAll();
        assertThat(calls).endsWith("MsgApp 3");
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
        raftThread.runAll();

        check(CallbackChain.STALL_CHECKS - 1);
        assertThat(log.warnings()).isEmpty();
        assertThat(peer.status().stalledSince()).isEmpty();
        check(100);
        assertThat(log.warnings()).singleElement().asString().contains("MsgApp from peer 2", "complete the stage");
        assertThat(peer.status().stalledSince()).isPresent();

        forgotten.complete(null);
        check(1);
        assertThat(peer.status().stalledSince()).isEmpty();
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
            raftThread.runNext();
            check(2);
        }
        assertThat(log.warnings()).isEmpty();

        check(100);

        assertThat(log.warnings()).singleElement().asString().contains("executor has not completed a call");
        assertThat(peer.status().stalledSince()).isPresent();

        raftThread.runNext();
        check(1);
        assertThat(peer.status().stalledSince()).isEmpty();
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
            nanos += CallbackChain.CHECK_INTERVAL.toNanos();
            chain.check();
        });
    }

    private long dropped(DropReason reason) {
        return peer.status().lanes().get(Lane.MSGAPP).dropped().getOrDefault(reason, 0L);
    }

    private CompletableFuture<Void> receive(MessageType type, long index) throws Exception {
        return receive(Envelope.NO_GROUP, type, index, 1);
    }

    private CompletableFuture<Void> receive(long group, MessageType type, long index, int entryBytes) throws Exception {
        return chain.first().process(envelope(group, type, index, entryBytes)).toCompletableFuture();
    }

    private static Envelope envelope(long group, MessageType type, long index, int entryBytes) {
        Entry.Builder entry = Entry.newBuilder().setData(ByteString.copyFrom(new byte[entryBytes]));
        return new Envelope(
                PEER,
                group,
                Message.newBuilder()
                        .setType(type)
                        .setIndex(index)
                        .addEntries(entry)
                        .build());
    }
}
