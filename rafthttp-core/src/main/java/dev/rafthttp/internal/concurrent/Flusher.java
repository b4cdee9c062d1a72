package dev.rafthttp.internal.concurrent;

import java.util.concurrent.atomic.AtomicReference;

/**
 * Runs a step in a {@link Mailbox} whenever work may be available, coalescing signals from any number of threads.
 * Comparable to Jetty's {@code IteratingCallback}.
 *
 * <p>No signal is lost. A producer publishes its work with a full fence, and then reads the state. The owner sets the
 * state to {@code RUNNING}, and then checks for work. So either the step sees the work, or the producer sees {@code
 * RUNNING} or {@code IDLE} and triggers another step.
 */
public final class Flusher {

    /** A unit of work that runs in the mailbox. */
    @FunctionalInterface
    public interface Step {

        /**
         * Performs all work that is currently possible.
         *
         * @return true to wait for an asynchronous event, such as a write completion. The step then runs again only
         *     after {@link #resume}
         */
        boolean run();
    }

    private enum State {
        IDLE,
        RUNNING,
        /** The step will run again, so signals are redundant. */
        DUE
    }

    private final Mailbox mailbox;
    private final Step step;
    private final Runnable event = this::runStep;
    private final AtomicReference<State> state = new AtomicReference<>(State.IDLE);

    /** Accessed only by events that run in the mailbox. */
    private boolean waiting;

    public Flusher(Mailbox mailbox, Step step) {
        this.mailbox = mailbox;
        this.step = step;
    }

    /** Signals that work may be available. Runs the step on this thread if the mailbox is idle. Thread-safe. */
    public void signal() {
        if (becomesDue()) {
            mailbox.execute(event);
        }
    }

    /** Like {@link #signal}, but never runs the step on this thread. */
    public void signalLater() {
        if (becomesDue()) {
            mailbox.executeLater(event);
        }
    }

    private boolean becomesDue() {
        return state.get() != State.DUE && state.getAndSet(State.DUE) == State.IDLE;
    }

    /** Returns whether the step is neither running nor scheduled, so that a signal would schedule it. Thread-safe. */
    public boolean isIdle() {
        return state.get() == State.IDLE;
    }

    /** Runs the step again, even if it is waiting for an asynchronous event. Must be called from a mailbox event. */
    public void resume() {
        mailbox.assertCurrent();
        if (waiting) {
            runStep();
        } else {
            signal();
        }
    }

    private void runStep() {
        waiting = false;
        state.set(State.RUNNING);
        try {
            waiting = step.run();
        } finally {
            if (waiting) {
                state.set(State.DUE);
            } else if (!state.compareAndSet(State.RUNNING, State.IDLE)) {
                mailbox.execute(event);
            }
        }
    }
}
