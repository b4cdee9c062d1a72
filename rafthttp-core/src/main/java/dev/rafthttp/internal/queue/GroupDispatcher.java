package dev.rafthttp.internal.queue;

import dev.rafthttp.DropReason;
import dev.rafthttp.Envelope;
import dev.rafthttp.RaftCallback;
import dev.rafthttp.internal.util.Flusher;
import dev.rafthttp.internal.util.Mailbox;
import dev.rafthttp.internal.util.Stages;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;

/**
 * Gives received messages to Raft groups, so that a group that applies backpressure delays no other. While a handler
 * holds a message, the later ones of its flow wait in a {@link FairQueue}, which drops what does not fit.
 *
 * <p>Thread-safe, but the messages of one flow must be dispatched by one thread at a time. No lock is held while the
 * handler runs, and none is taken while it takes every message at once.
 */
public final class GroupDispatcher {
    /** Takes the messages. Its methods must not block or throw. */
    public interface Handler {
        /**
         * Takes a message, on the dispatching thread or, from a backlog, on the executor.
         *
         * @return a stage that completes, in any way, when the flow may have its next message
         */
        CompletionStage<Void> process(Envelope envelope);

        /**
         * A message will not be processed.
         *
         * @param reason {@link DropReason#BACKLOG_FULL}, {@link DropReason#CLOSED}, or the argument of {@link #discard}
         */
        void dropped(Envelope envelope, DropReason reason);
    }

    /** Guarded by this. */
    private final FairQueue backlog;

    private final Handler handler;
    private final Flusher flusher;

    // Written under the lock.
    private volatile boolean isIdle = true;
    private volatile boolean closed;

    /**
     * Creates a dispatcher.
     *
     * @param backlog an empty queue, which belongs to the dispatcher from now on
     * @param executor drains the backlog, one task at a time
     */
    public GroupDispatcher(FairQueue backlog, Executor executor, Handler handler) {
        this.backlog = backlog;
        this.handler = handler;
        this.flusher = new Flusher(new Mailbox(executor), this::drain);
    }

    /**
     * Gives a message to the handler, now or after the earlier ones of its flow. Does not block.
     *
     * @return false if it was dropped at once
     */
    public boolean dispatch(Envelope envelope) {
        if (!isIdle) {
            List<Envelope> dropped = new ArrayList<>();
            boolean waits;
            boolean isQueued;
            synchronized (this) {
                waits = !closed && !backlog.isIdle(envelope);
                isQueued = waits && backlog.offer(envelope, dropped);
            }
            if (waits) {
                if (!isQueued) {
                    dropped.add(envelope);
                }
                dropped.forEach(each -> handler.dropped(each, DropReason.BACKLOG_FULL));
                return isQueued;
            }
        }
        if (closed) {
            handler.dropped(envelope, DropReason.CLOSED);
            return false;
        }
        CompletionStage<Void> taken = handler.process(envelope);
        if (!Stages.isDone(taken)) {
            releaseAfter(taken, hold(envelope));
        }
        return true;
    }

    private synchronized FairQueue.Flow hold(Envelope envelope) {
        isIdle = false;
        return backlog.hold(envelope);
    }

    /** Does not refer to the message, which a stalled group would keep in memory. */
    private void releaseAfter(CompletionStage<Void> taken, FairQueue.Flow flow) {
        taken.whenComplete((done, failure) -> {
            if (release(flow)) {
                // Not on the thread that completes the stage, which is Raft's.
                flusher.signalLater();
            }
        });
    }

    /** Returns whether any message waits. */
    private synchronized boolean release(FairQueue.Flow flow) {
        backlog.release(flow);
        isIdle = backlog.isIdle();
        return backlog.messages() > 0;
    }

    private boolean drain() {
        while (true) {
            Envelope next;
            FairQueue.Flow flow;
            synchronized (this) {
                next = backlog.poll();
                if (next == null) {
                    return false;
                }
                flow = hold(next);
            }
            CompletionStage<Void> taken = RaftCallback.ACCEPTED;
            try {
                taken = handler.process(next);
            } finally {
                releaseAfter(taken, flow);
            }
        }
    }

    /** Drops the queued messages. */
    public void discard(DropReason reason) {
        List<Envelope> queued;
        synchronized (this) {
            queued = backlog.drain();
        }
        queued.forEach(each -> handler.dropped(each, reason));
    }

    /** Drops the queued messages, and all later ones. */
    public void close() {
        synchronized (this) {
            closed = true;
        }
        discard(DropReason.CLOSED);
    }

    @Override
    public synchronized String toString() {
        return "backlog of " + backlog;
    }
}
