package dev.rafthttp.internal.util;

import java.util.concurrent.atomic.AtomicReference;

/**
 * Runs a step in a {@link Mailbox} whenever there may be work for it, however many threads say so. Its role is that of Jetty's
 * {@code IteratingCallback}.
 *
 * <p>No signal is lost. A thread first publishes its work, with a full fence, and then reads the state. The owner first sets the
 * state to {@code RUNNING}, and then looks for work. So either the step sees the work, or the thread sees {@code RUNNING} or
 * {@code IDLE} and causes another step.
 */
public final class Flusher {

    /** The work. Runs in the mailbox. */
    @FunctionalInterface
    public interface Step {

        /**
         * Does what can be done now.
         *
         * @return true if it waits for something, such as the end of a write. It then runs again only at {@link #resume}
         */
        boolean run();
    }

    private enum State {
        IDLE,
        RUNNING,
        /** The step will run again, so a signal has nothing to do. */
        DUE
    }

    private final Mailbox mailbox;
    private final Step step;
    private final Runnable event = this::runStep;
    private final AtomicReference<State> state = new AtomicReference<>(State.IDLE);

    /** Belongs to the owner. */
    private boolean waiting;

    public Flusher(Mailbox mailbox, Step step) {
        this.mailbox = mailbox;
        this.step = step;
    }

    /** There may be work. The step runs on this thread if the mailbox is idle. Any thread. */
    public void signal() {
        if (becomesDue()) {
            mailbox.execute(event);
        }
    }

    /** As {@link #signal}, but the step does not run on this thread. */
    public void signalLater() {
        if (becomesDue()) {
            mailbox.executeLater(event);
        }
    }

    private boolean becomesDue() {
        return state.get() != State.DUE && state.getAndSet(State.DUE) == State.IDLE;
    }

    /** Whether a signal would post an event now. Any thread. */
    public boolean isIdle() {
        return state.get() == State.IDLE;
    }

    /** Ends the step's wait, if it waits, and lets it run again. Called in the mailbox. */
    public void resume() {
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
