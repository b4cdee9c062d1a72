package dev.rafthttp.internal.util;

import java.util.Queue;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicInteger;
import org.jctools.queues.atomic.MpscUnboundedAtomicArrayQueue;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The serial owner of some state: runs events one at a time, in the order in which they were posted. State that only its events
 * touch needs no lock and no volatile field. Its role is that of a goroutine with a {@code select} loop in etcd.
 *
 * <p>It has no thread. A thread that posts to an idle mailbox runs it, so an event costs no hand-over. A thread that posts to a
 * busy one only queues its event; so does an event that posts another. A turn on one thread ends after {@value #TURN_EVENTS}
 * events, or when an event {@linkplain #endTurn asks for that}, and the executor continues.
 *
 * <p>{@link #pending} counts the events that were posted and have not ended. The thread that raises it from zero owns the mailbox
 * until it is zero again. Each event happens before the next, because its thread then updates this counter.
 *
 * <p>Any thread. Events must not block. The mailbox is not bounded, so whatever can happen at any rate is coalesced, as
 * {@link Flusher} does.
 */
public final class Mailbox implements Executor {

    private static final Logger LOG = LoggerFactory.getLogger(Mailbox.class);

    /** Far more than follow from one cause, and few enough that no thread is kept for the work of others. */
    static final int TURN_EVENTS = 64;

    private final Queue<Runnable> events = new MpscUnboundedAtomicArrayQueue<>(16);
    private final AtomicInteger pending = new AtomicInteger();
    private final Runnable turn = this::runTurn;
    private final Executor executor;

    /** Belongs to the owner. */
    private int eventsLeft;

    /** @param executor runs the turns that no posting thread runs. Must not throw */
    public Mailbox(Executor executor) {
        this.executor = executor;
    }

    /** Posts an event, and runs it on this thread if the mailbox is idle. */
    @Override
    public void execute(Runnable event) {
        if (post(event)) {
            runTurn();
        }
    }

    /** Posts an event, and leaves it to the executor if the mailbox is idle. */
    public void executeLater(Runnable event) {
        if (post(event)) {
            executor.execute(turn);
        }
    }

    private boolean post(Runnable event) {
        events.add(event);
        return pending.getAndIncrement() == 0;
    }

    /** Leaves the events after the present one to the executor. Called by an event that has taken long. */
    public void endTurn() {
        eventsLeft = 0;
    }

    private void runTurn() {
        eventsLeft = TURN_EVENTS;
        do {
            if (eventsLeft-- == 0) {
                executor.execute(turn);
                return;
            }
            handle(events.remove());
        } while (pending.decrementAndGet() > 0);
    }

    private static void handle(Runnable event) {
        try {
            event.run();
        } catch (Throwable e) {
            // The thread may be a sender's, which must not see the failure of another thread's event.
            FatalErrors.report(e);
            LOG.error("an event of a peer failed with an unexpected error", e);
        }
    }
}
