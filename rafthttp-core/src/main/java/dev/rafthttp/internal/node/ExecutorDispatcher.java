package dev.rafthttp.internal.node;

import dev.rafthttp.Envelope;
import dev.rafthttp.RaftCallback;
import dev.rafthttp.internal.queue.QueuedMessage;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Holds one peer's messages until a task on the node's executor delivers them. Each message waits in one queue, chosen
 * by its priority and by what happens when that queue is full: a {@link PeerQueue} pauses the stream, and a {@link
 * Backlog} drops. Thread-safe.
 */
final class ExecutorDispatcher implements Dispatcher {
    private final PeerQueue urgent;
    private final PeerQueue bulk;
    private final Backlog urgentBacklog;
    private final Backlog bulkBacklog;

    ExecutorDispatcher(CallbackScheduler scheduler, Context context, Handler handler) {
        Consumer<CallbackScheduler.Source> asUrgent = source -> scheduler.add(source, false);
        Consumer<CallbackScheduler.Source> asBulk = source -> scheduler.add(source, true);
        urgent = new PeerQueue(context, handler, asUrgent);
        bulk = new PeerQueue(context, handler, asBulk);
        urgentBacklog = new Backlog(context, handler, asUrgent);
        bulkBacklog = new Backlog(context, handler, asBulk);
    }

    @Override
    public @Nullable CompletionStage<Void> dispatch(Envelope envelope) {
        boolean isBulk = QueuedMessage.isBulk(envelope);
        if (Dispatcher.pausesStream(envelope)) {
            return (isBulk ? bulk : urgent).add(envelope);
        }
        Backlog backlog = isBulk ? bulkBacklog : urgentBacklog;
        boolean isQueued = backlog.offer(envelope);
        backlog.schedule();
        return isQueued ? RaftCallback.ACCEPTED : null;
    }

    @Override
    public void dropStalledGroups() {
        urgentBacklog.dropStalledGroups();
        bulkBacklog.dropStalledGroups();
    }

    @Override
    public void close() {
        urgent.close();
        bulk.close();
        urgentBacklog.close();
        bulkBacklog.close();
    }
}
