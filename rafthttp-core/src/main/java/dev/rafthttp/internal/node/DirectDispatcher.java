package dev.rafthttp.internal.node;

import dev.rafthttp.DropReason;
import dev.rafthttp.Envelope;
import dev.rafthttp.RaftCallback;
import dev.rafthttp.internal.concurrent.Interrupts;
import dev.rafthttp.internal.concurrent.Mailbox;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;

/**
 * Delivers messages on the thread that reads them. Only a proposal or a group's message whose predecessor Raft has not
 * accepted yet waits, in a {@link Backlog}. As long as Raft accepts every message immediately, no lock is acquired.
 */
final class DirectDispatcher implements Dispatcher {
    private final Handler handler;
    private final Backlog backlog;
    private volatile boolean closed;

    DirectDispatcher(Context context, Handler handler) {
        // The pool drains the backlog, so that the Raft thread that completes a stage does not.
        Mailbox drain = new Mailbox(context.pool());
        this.handler = new OnOwnThread(handler);
        this.backlog = new Backlog(context, this.handler, ready -> drain.executeLater(() -> ready.deliver(() -> true)));
    }

    /** Clears an interrupt that Raft has left on the transport's thread. */
    private record OnOwnThread(Handler next) implements Handler {
        @Override
        public CompletionStage<Void> process(Envelope envelope) {
            CompletionStage<Void> accepted = next.process(envelope);
            Interrupts.clear();
            return accepted;
        }

        @Override
        public void dropped(Envelope envelope, DropReason reason) {
            next.dropped(envelope, reason);
        }
    }

    @Override
    public @Nullable CompletionStage<Void> dispatch(Envelope envelope) {
        if (closed) {
            handler.dropped(envelope, DropReason.CLOSED);
            return null;
        }
        if (Dispatcher.pausesStream(envelope)) {
            return handler.process(envelope);
        }
        boolean isAccepted = backlog.mustWait(envelope) ? enqueue(envelope) : backlog.deliverNow(envelope);
        return isAccepted ? RaftCallback.ACCEPTED : null;
    }

    private boolean enqueue(Envelope envelope) {
        boolean isQueued = backlog.offer(envelope);
        if (backlog.isReady(envelope)) {
            backlog.schedule();
        }
        return isQueued;
    }

    @Override
    public void dropStalledGroups() {
        backlog.dropStalledGroups();
    }

    @Override
    public void close() {
        closed = true;
        backlog.close();
    }
}
