package dev.rafthttp.microraft.internal.node;

import io.microraft.Ordered;
import io.microraft.RaftEndpoint;
import io.microraft.exception.CannotReplicateException;
import io.microraft.exception.IndeterminateStateException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/**
 * A write or a linearizable read that any member accepts. The node's executor and the timer race to finish it, and its
 * state decides whether a failure may claim that the call has had no effect.
 */
final class Call {
    private enum State {
        /** No log contains the operation, and no message that could put it there is in transit. */
        WITHHELD,
        EXPOSED,
        DONE
    }

    private final AtomicReference<State> state = new AtomicReference<>(State.WITHHELD);
    private final CompletableFuture<Ordered<@Nullable Object>> future = new CompletableFuture<>();
    private final Object operation;
    private final HeapBudget.Reservation reservation;
    private volatile @Nullable Future<?> timer;

    private record Result(long index, @Nullable Object value) implements Ordered<@Nullable Object> {
        @Override
        public long getCommitIndex() {
            return index;
        }

        @Override
        public @Nullable Object getResult() {
            return value;
        }
    }

    /** Gives MicroRaft's exception for a safe retry the message that it lacks. */
    @SuppressWarnings({"serial", "OverrideThrowableToString"}) // MicroRaft's toString omits the message.
    static final class NotApplied extends CannotReplicateException {
        private final String reason;

        NotApplied(String reason, @Nullable RaftEndpoint leader) {
            super(leader);
            this.reason = reason;
        }

        @Override
        public String getMessage() {
            return reason + "; the request has had no effect, and may be retried";
        }

        @Override
        public String toString() {
            return CannotReplicateException.class.getName() + ": " + getMessage();
        }
    }

    /** @param operation a write's {@link Payload}, or the application's query */
    Call(Object operation, HeapBudget.Reservation reservation) {
        this.operation = operation;
        this.reservation = reservation;
    }

    @SuppressWarnings("unchecked") // As with MicroRaft's methods, the caller knows the type of the result.
    <T> CompletableFuture<Ordered<T>> future() {
        return (CompletableFuture<Ordered<T>>) (CompletableFuture<?>) future;
    }

    Object operation() {
        return operation;
    }

    Payload payload() {
        return (Payload) operation;
    }

    HeapBudget.Reservation reservation() {
        return reservation;
    }

    void setTimer(Future<?> timeout) {
        timer = timeout;
    }

    /** Must precede appending or sending a write. Returns false if the caller has been told that it has no effect. */
    boolean expose() {
        return !future.isDone() && state.compareAndSet(State.WITHHELD, State.EXPOSED);
    }

    /** Records that the leader has refused the write. */
    void withhold() {
        state.compareAndSet(State.EXPOSED, State.WITHHELD);
    }

    /** Returns whether the caller no longer waits, and if so releases the memory. Called on the node's executor. */
    boolean releaseIfDone() {
        if (!future.isDone()) {
            return false;
        }
        reservation.release();
        return true;
    }

    /** @param result an exception fails the call, as it does in MicroRaft. Called on the node's executor */
    void complete(long index, @Nullable Object result) {
        reservation.release();
        finish();
        if (result instanceof Throwable failure) {
            future.completeExceptionally(failure);
        } else {
            future.complete(new Result(index, result));
        }
    }

    /** Like {@link #giveUp}, for a call that the node forgets. */
    void abort(String reason, @Nullable RaftEndpoint leader) {
        reservation.release();
        giveUp(reason, leader);
    }

    /** Fails the call as safe to retry, or as indeterminate if a log may contain it. Thread-safe. */
    void giveUp(String reason, @Nullable RaftEndpoint leader) {
        State last = finish();
        if (last != State.DONE) {
            future.completeExceptionally(
                    last == State.EXPOSED ? new IndeterminateStateException(leader) : new NotApplied(reason, leader));
        }
    }

    /** Ends the call after anybody has completed its future, and returns whether that was the caller. Thread-safe. */
    boolean abandon() {
        return finish() != State.DONE;
    }

    private State finish() {
        Future<?> timeout = timer;
        if (timeout != null) {
            timeout.cancel(false);
        }
        return state.getAndSet(State.DONE);
    }
}
