package dev.rafthttp.microraft.internal.node;

import io.microraft.impl.statemachine.InternalCommitAware;
import io.microraft.lifecycle.RaftNodeLifecycleAware;
import io.microraft.statemachine.StateMachine;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Stands between MicroRaft and the application's state machine. It converts {@link Payload}s, and stops the node if its
 * state may differ from that of the other replicas. MicroRaft would only log the failure, and skip the entry. Confined
 * to the node's executor.
 */
final class GuardedStateMachine implements StateMachine, RaftNodeLifecycleAware, InternalCommitAware {
    static final String NEEDS_NEW_TERM_OPERATION = "getNewTermOperation() returned null, but a new leader can commit"
            + " earlier entries only with one of its own; return an operation that changes nothing";

    private final StateMachine application;
    private final NodeLoop loop;
    private final Codec codec;
    private final List<Class<? extends Exception>> rejections;
    private final Listener listener;

    interface Listener {
        /** Receives an entry's result, which is a {@link Throwable} if the state machine has rejected it. */
        void onApplied(long index, Payload operation, @Nullable Object result);

        void beforeSnapshot() throws IOException;
    }

    GuardedStateMachine(StateMachine application, NodeLoop loop, NodeHost.Shared shared, Listener listener) {
        this.application = application;
        this.loop = loop;
        this.listener = listener;
        codec = shared.codec();
        rejections = shared.rejections();
    }

    /** MicroRaft passes both entries and queries here, and fails a future if the result is an exception. */
    @Override
    public @Nullable Object runOperation(long index, Object operation) {
        if (!(operation instanceof Payload entry)) {
            return application.runOperation(index, operation);
        }
        if (loop.failure() != null) {
            return null;
        }
        try {
            Object result = apply(index, codec.read(entry.bytes()));
            listener.onApplied(index, entry, result);
            return result;
        } catch (Throwable e) {
            loop.fail("apply entry " + index, e, false);
            return null;
        }
    }

    private @Nullable Object apply(long index, Object operation) {
        try {
            return application.runOperation(index, operation);
        } catch (Exception e) {
            if (rejections.stream().anyMatch(type -> type.isInstance(e))) {
                return e;
            }
            throw e;
        }
    }

    @Override
    public void takeSnapshot(long index, Consumer<Object> chunks) {
        stopOnFailure("take a snapshot at entry " + index, () -> {
            listener.beforeSnapshot();
            application.takeSnapshot(index, chunk -> chunks.accept(new Payload(codec.writeChunk(chunk))));
        });
    }

    @Override
    public void installSnapshot(long index, List<Object> chunks) {
        stopOnFailure("install the snapshot at entry " + index, () -> {
            List<Object> decoded = new ArrayList<>();
            for (Object chunk : chunks) {
                decoded.add(codec.readChunk(((Payload) chunk).bytes()));
            }
            application.installSnapshot(index, decoded);
        });
    }

    private interface Step {
        void run() throws IOException;
    }

    /** Throws after any failure, also an earlier one, so that MicroRaft does not continue as if the step had worked. */
    private void stopOnFailure(String action, Step step) {
        try {
            if (loop.failure() == null) {
                step.run();
            }
        } catch (Throwable e) {
            loop.fail(action, e, false);
        }
        loop.throwIfFailed();
    }

    @Override
    @SuppressWarnings("NullAway") // MicroRaft documents and handles null, although its annotation forbids it.
    public Object getNewTermOperation() {
        try {
            return Operations.encode(
                    codec, Objects.requireNonNull(application.getNewTermOperation(), NEEDS_NEW_TERM_OPERATION));
        } catch (Throwable e) {
            long index = loop.state().log().lastLogOrSnapshotIndex() + 1;
            loop.fail("begin its term with entry " + index, e, false);
            return null;
        }
    }

    @Override
    public void onInternalCommit(long index) {
        if (application instanceof InternalCommitAware aware) {
            stopOnFailure("apply entry " + index, () -> aware.onInternalCommit(index));
        }
    }

    @Override
    public void onRaftNodeStart() {
        Lifecycles.of(application).onRaftNodeStart();
    }

    @Override
    public void onRaftNodeTerminate() {
        Lifecycles.of(application).onRaftNodeTerminate();
    }
}
