package dev.rafthttp.internal.node;

import static dev.rafthttp.raftpb.MessageType.MsgApp;
import static dev.rafthttp.raftpb.MessageType.MsgHeartbeat;
import static dev.rafthttp.raftpb.MessageType.MsgProp;
import static org.assertj.core.api.Assertions.assertThat;

import dev.rafthttp.DropReason;
import dev.rafthttp.Envelope;
import dev.rafthttp.MemberId;
import dev.rafthttp.RaftCallback;
import dev.rafthttp.fixture.VirtualScheduler;
import dev.rafthttp.internal.memory.MemoryBudget;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.raftpb.MessageType;
import dev.rafthttp.testkit.ManualExecutor;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class FencedDispatcherTest implements Dispatcher.Handler {
    /** Raft does not accept the message with this index until {@link #held} completes. */
    private static final long HELD = 0;

    private final CompletableFuture<Void> held = new CompletableFuture<>();
    private final List<String> calls = new ArrayList<>();
    private final VirtualScheduler timer = new VirtualScheduler();
    private final ManualExecutor pool = new ManualExecutor();
    private final ManualExecutor raftThread = new ManualExecutor();
    private FencedDispatcher dispatcher = open(false);

    private FencedDispatcher open(boolean hasExecutor) {
        MemoryBudget budget = MemoryBudget.unlimited();
        Optional<Executor> executor = hasExecutor ? Optional.of(raftThread) : Optional.empty();
        var node = new CallbackNode(this::process, executor, pool, task -> task, budget.ledger(), timer::nanoTime);
        var context = new Dispatcher.Context(budget, pool, timer::nanoTime, 100, 100, 1 << 20);
        return new FencedDispatcher(node, context, this, timer);
    }

    @Override
    public CompletionStage<Void> process(Envelope envelope) {
        calls.add(Long.toString(envelope.message().getIndex()));
        return envelope.message().getIndex() == HELD ? held : RaftCallback.ACCEPTED;
    }

    @Override
    public void dropped(Envelope envelope, DropReason reason) {
        calls.add(envelope.message().getIndex() + " " + reason.label());
    }

    private CompletableFuture<Void> dispatch(long group, MessageType type, long index) {
        Message message = Message.newBuilder().setType(type).setIndex(index).build();
        return Objects.requireNonNull(dispatcher.dispatch(new Envelope(new MemberId(1), group, message)))
                .toCompletableFuture();
    }

    private void reportDown() {
        dispatcher.report(() -> {
            calls.add("down");
            return RaftCallback.ACCEPTED;
        });
    }

    private void settle() {
        for (int handoff = 0; handoff < 10; handoff++) {
            pool.runAll();
            raftThread.runAll();
        }
    }

    @ParameterizedTest
    @CsvSource({"false, 7", "true, 7", "true, 0"})
    void shouldReportBetweenQueuedEntriesAndLaterHeartbeat(boolean hasExecutor, long group) {
        dispatcher = open(hasExecutor);
        var unused = dispatch(group, MsgApp, HELD);
        unused = dispatch(group, MsgApp, 1);
        reportDown();
        CompletableFuture<Void> later = dispatch(group, MsgHeartbeat, 2);
        settle();
        assertThat(calls).containsExactly("0");
        assertThat(later).isNotDone();

        held.complete(null);
        settle();

        assertThat(calls).containsExactly("0", "1", "down", "2");
        assertThat(later).isCompleted();
        assertThat(timer.pending()).isZero();
    }

    @ParameterizedTest
    @ValueSource(longs = {0, 7})
    void shouldWaitForStageOfLastMessage(long group) {
        var unused = dispatch(group, MsgApp, HELD);
        reportDown();
        assertThat(calls).containsExactly("0");

        held.complete(null);

        assertThat(calls).containsExactly("0", "down");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void shouldDropBacklogOfStalledGroupInsteadOfWithholdingReport(boolean hasExecutor) {
        dispatcher = open(hasExecutor);
        var unused = dispatch(7, MsgApp, HELD);
        unused = dispatch(7, MsgApp, 1);
        unused = dispatch(8, MsgApp, 2);
        reportDown();
        settle();

        timer.advance(Duration.ofSeconds(1));
        held.complete(null);
        settle();

        assertThat(calls).containsExactly("0", "2", "1 backlog_full", "down");
    }

    @Test
    void shouldGiveUpReportInsteadOfPausingSourceWhenPeerIsBackAndStageIsSlow() {
        dispatcher = open(true);
        var unused = dispatch(0, MsgApp, HELD);
        settle();
        reportDown();
        CompletableFuture<Void> later = dispatch(0, MsgHeartbeat, 1);

        timer.advance(Duration.ofSeconds(1));
        settle();

        assertThat(later).isCompleted();
        held.complete(null);
        settle();
        assertThat(calls).containsExactly("0", "1");
    }

    @Test
    void shouldWaitForBusyExecutorWithoutLimit() {
        dispatcher = open(true);
        var unused = dispatch(7, MsgApp, 1);
        reportDown();

        timer.advance(Duration.ofMinutes(1));
        settle();

        assertThat(calls).containsExactly("1", "down");
    }

    @Test
    void shouldNotWaitForProposalThatNeedsLeader() {
        var unused = dispatch(0, MsgProp, HELD);
        unused = dispatch(0, MsgProp, 1);

        reportDown();

        assertThat(calls).containsExactly("0", "down");
    }

    @Test
    void shouldMergePendingReportsUnlessMessageSeparatesThem() {
        var unused = dispatch(0, MsgApp, HELD);
        reportDown();
        reportDown();
        unused = dispatch(0, MsgHeartbeat, 1);
        reportDown();
        reportDown();

        held.complete(null);
        settle();

        assertThat(calls).containsExactly("0", "down", "1", "down");
    }

    @Test
    void shouldReleaseSourceAndDiscardReportWhenClosed() {
        var unused = dispatch(7, MsgApp, HELD);
        reportDown();
        CompletableFuture<Void> later = dispatch(7, MsgHeartbeat, 1);

        dispatcher.close();
        held.complete(null);

        assertThat(later).isCompleted();
        assertThat(calls).containsExactly("0", "1 closed");
    }
}
