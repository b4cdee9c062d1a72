package dev.rafthttp.internal.concurrent;

import java.util.Queue;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicInteger;
import org.jctools.queues.atomic.MpscUnboundedAtomicArrayQueue;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A serial executor that owns some state. Events run one at a time in posting order, so state that only they access
 * needs no locks or volatile fields. It corresponds to a goroutine with a {@code select} loop in etcd.
 *
 * <p>A mailbox has no thread of its own. A thread that posts to an idle mailbox runs it, which avoids a handoff.
 * Posting to a busy mailbox, including from within an event, only enqueues. A thread's run ends after {@value
 * #EVENTS_PER_RUN} events or {@linkplain #yieldThread on request}, and the executor takes over.
 *
 * <p>{@link #pending} counts the unfinished events. The thread that increments it from zero owns the mailbox until it
 * returns to zero. Each event happens-before the next, because its thread updates this counter afterward.
 *
 * <p>Thread-safe. Events must not block. The queue is unbounded, so high-rate events must be coalesced, as {@link
 * Flusher} does.
 */
public final class Mailbox implements Executor {

    private static final Logger LOG = LoggerFactory.getLogger(Mailbox.class);

    /**
     * The maximum number of events that a thread handles in one run. The limit is far above the number of events that a
     * single call triggers, but low enough that a caller does not spend long running other threads' events.
     */
    static final int EVENTS_PER_RUN = 64;

    private final Queue<Runnable> events = new MpscUnboundedAtomicArrayQueue<>(16);
    private final AtomicInteger pending = new AtomicInteger();
    private final Runnable run = this::runEvents;
    private final Executor executor;

    /**
     * The thread that is running an event, if any. Not volatile: a thread only compares it with itself, and has cleared
     * its own write before the event ends.
     */
    private @Nullable Thread owner;

    /** Accessed only by the owning thread. */
    private int eventsLeft;

    /** @param executor runs the events that are not run by the posting thread. Must not throw */
    public Mailbox(Executor executor) {
        this.executor = executor;
    }

    /** Posts an event, and runs it on this thread if the mailbox is idle. */
    @Override
    public void execute(Runnable event) {
        if (post(event)) {
            runEvents();
        }
    }

    /** Posts an event. If the mailbox is idle, the event runs on the executor instead of the calling thread. */
    public void executeLater(Runnable event) {
        if (post(event)) {
            executor.execute(run);
        }
    }

    private boolean post(Runnable event) {
        events.add(event);
        return pending.getAndIncrement() == 0;
    }

    /** Ends the current run, so that the remaining events run on the executor. Call this from a long-running event. */
    public void yieldThread() {
        assertCurrent();
        eventsLeft = 0;
    }

    /** Asserts that the caller runs in one of this mailbox's events. */
    public void assertCurrent() {
        assert Thread.currentThread().equals(owner) : Invariants.violation("called outside the mailbox");
    }

    /** Returns whether this thread is handling an event of any mailbox. Slow, and meant for assertions. */
    public static boolean isInAny() {
        return StackWalker.getInstance(StackWalker.Option.RETAIN_CLASS_REFERENCE)
                .walk(frames -> frames.skip(1).anyMatch(frame -> frame.getDeclaringClass() == Mailbox.class));
    }

    private void runEvents() {
        eventsLeft = EVENTS_PER_RUN;
        do {
            if (eventsLeft-- == 0) {
                executor.execute(run);
                return;
            }
            handle(events.remove());
        } while (pending.decrementAndGet() > 0);
    }

    private void handle(Runnable event) {
        owner = Thread.currentThread();
        try {
            Interrupts.runUserCode(event);
        } catch (Throwable e) {
            // Do not rethrow, because the current thread may be an unrelated caller that did not post the failed event.
            FatalErrors.report(e);
            LOG.error("unexpected error while handling a peer event", e);
        } finally {
            owner = null;
        }
    }
}
