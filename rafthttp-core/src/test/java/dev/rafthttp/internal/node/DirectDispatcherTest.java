package dev.rafthttp.internal.node;

import static org.assertj.core.api.Assertions.assertThat;

import dev.rafthttp.DropReason;
import dev.rafthttp.Envelope;
import dev.rafthttp.MemberId;
import dev.rafthttp.RaftCallback;
import dev.rafthttp.internal.memory.MemoryBudget;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.raftpb.MessageType;
import dev.rafthttp.testkit.ExpectedErrors;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import org.junit.jupiter.api.Test;

class DirectDispatcherTest implements Dispatcher.Handler {
    private final CompletableFuture<Void> held = new CompletableFuture<>();
    private final Map<Long, Supplier<CompletionStage<Void>>> script = new HashMap<>(Map.of(1L, () -> held));
    private final List<Long> processed = new ArrayList<>();
    private final List<String> dropped = new ArrayList<>();
    private final Queue<Runnable> tasks = new ArrayDeque<>();
    private DirectDispatcher dispatcher = open(MemoryBudget.unlimited());

    private DirectDispatcher open(MemoryBudget budget) {
        return new DirectDispatcher(new Dispatcher.Context(budget, tasks::add, () -> 0, 2, 0, 0), this);
    }

    @Override
    public CompletionStage<Void> process(Envelope envelope) {
        processed.add(envelope.message().getIndex());
        return script.getOrDefault(envelope.message().getIndex(), () -> RaftCallback.ACCEPTED)
                .get();
    }

    @Override
    public void dropped(Envelope envelope, DropReason reason) {
        dropped.add(envelope.message().getIndex() + " " + reason.label());
    }

    private boolean dispatch(long group, MessageType type, long index) {
        Message message = Message.newBuilder().setType(type).setIndex(index).build();
        return dispatcher.dispatch(new Envelope(new MemberId(1), group, message)) != null;
    }

    private void dispatchApps(long first, long last) {
        for (long index = first; index <= last; index++) {
            dispatch(7, MessageType.MsgApp, index);
        }
    }

    private void runTasks() {
        while (!tasks.isEmpty()) {
            tasks.remove().run();
        }
    }

    @Test
    void shouldNotBlockOtherFlowsWhenBacklogIsFull() {
        dispatchApps(1, 3);
        assertThat(dispatch(7, MessageType.MsgApp, 4)).isFalse();
        dispatch(7, MessageType.MsgHeartbeat, 5);
        dispatch(8, MessageType.MsgApp, 6);

        assertThat(processed).containsExactly(1L, 5L, 6L);
        assertThat(dropped).containsExactly("4 backlog_full");
    }

    @Test
    void shouldDropMessagesForOtherGroupsWhileTooManyGroupsAreStalled() {
        MemoryBudget budget = new MemoryBudget(1 << 20);
        dispatcher = open(budget);
        long limit = budget.maxTrackedGroups();
        for (long group = 1; group <= limit; group++) {
            assertThat(dispatch(group, MessageType.MsgHeartbeat, 1)).isTrue();
        }

        assertThat(dispatch(limit + 1, MessageType.MsgHeartbeat, 2)).isFalse();
        assertThat(dispatch(limit, MessageType.MsgHeartbeat, 3)).isTrue();
        assertThat(dispatch(Envelope.NO_GROUP, MessageType.MsgProp, 4)).isTrue();
        held.complete(null);
        runTasks();
        assertThat(dispatch(limit + 1, MessageType.MsgHeartbeat, 5)).isTrue();

        assertThat(dropped).containsExactly("2 backlog_full");
        assertThat(processed).endsWith(4L, 3L, 5L);
    }

    @Test
    void shouldDrainInOrderOnExecutorWhenStageCompletes() {
        dispatchApps(1, 2);

        held.complete(null);
        dispatchApps(3, 3);
        assertThat(processed).containsExactly(1L);
        runTasks();
        dispatchApps(4, 4);

        assertThat(processed).containsExactly(1L, 2L, 3L, 4L);
    }

    @Test
    void shouldNotQueueWhenStageIsAlreadyComplete() {
        script.put(1L, () -> CompletableFuture.completedStage(null));
        script.put(2L, () -> CompletableFuture.completedFuture(null));

        dispatchApps(1, 3);

        assertThat(processed).containsExactly(1L, 2L, 3L);
        assertThat(tasks).isEmpty();
    }

    @Test
    @ExpectedErrors("IllegalStateException: simulated failure")
    void shouldContinueWhenHandlerFails() {
        script.put(2L, () -> {
            throw new IllegalStateException("simulated failure");
        });
        dispatchApps(1, 3);

        held.completeExceptionally(new IllegalStateException("simulated failure"));
        runTasks();

        assertThat(processed).containsExactly(1L, 2L, 3L);
    }

    @Test
    void shouldDropQueuedAndLaterMessagesWhenClosed() {
        dispatchApps(1, 2);

        dispatcher.close();
        dispatchApps(3, 3);
        held.complete(null);
        runTasks();

        assertThat(processed).containsExactly(1L);
        assertThat(dropped).containsExactly("2 closed", "3 closed");
    }
}
