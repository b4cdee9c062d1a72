package dev.rafthttp.microraft.internal.node;

import dev.rafthttp.microraft.internal.SharedStore;
import io.microraft.Ordered;
import io.microraft.RaftEndpoint;
import io.microraft.RaftNode;
import io.microraft.RaftNode.RaftNodeBuilder;
import io.microraft.RaftNodeStatus;
import io.microraft.exception.CannotReplicateException;
import io.microraft.exception.RaftException;
import io.microraft.executor.RaftNodeExecutor;
import io.microraft.impl.RaftNodeImpl;
import io.microraft.lifecycle.RaftNodeLifecycleAware;
import io.microraft.model.message.AppendEntriesFailureResponse;
import io.microraft.model.message.AppendEntriesRequest;
import io.microraft.model.message.InstallSnapshotRequest;
import io.microraft.model.message.InstallSnapshotResponse;
import io.microraft.model.message.PreVoteRequest;
import io.microraft.model.message.RaftMessage;
import io.microraft.persistence.RaftStore;
import io.microraft.persistence.RestoredRaftState;
import io.microraft.report.RaftNodeReport;
import io.microraft.report.RaftNodeReport.RaftNodeReportReason;
import io.microraft.report.RaftNodeReportListener;
import io.microraft.statemachine.StateMachine;
import io.microraft.transport.Transport;
import java.io.IOException;
import java.time.Duration;
import java.util.Objects;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Owns one MicroRaft node, and is the only way into this package. A message enters through {@link #deliver}, and leaves
 * through {@link NodeHost#send}. Thread-safe, and no method blocks.
 */
public final class ManagedNode {
    private final NodeHost host;
    private final NodeLoop loop;
    private final HeapBudget.Part budget;

    private final Inbox inbox;
    private final NodeParts parts;
    private final RaftNodeImpl raft;
    private final RaftNode checked;
    private final CompletableFuture<Optional<NodeFailure>> terminated = new CompletableFuture<>();

    /** Null if the node keeps its state in memory. */
    private final @Nullable GuardedStore store;

    /** Null unless the store is shared. */
    private final @Nullable SyncBarrier barrier;

    /** The node's status cannot replace this, because it remains INITIAL while the node restores its state. */
    private volatile boolean isStarted;

    /** Whether {@link #terminate} was called. That may precede the start, because the link may report a removal. */
    private volatile boolean isStopping;

    /** Throws an {@link IllegalStateException} if this package was not written for the version of MicroRaft. */
    public static void checkVersion() {
        MicroRaftVersion.check();
    }

    /**
     * Builds the node without starting it.
     *
     * @param executor used unless the options set one
     * @param storage a {@link SharedStore.Log} that holds {@link Payload}s, the application's store, or null. The node
     *     closes the former when it terminates
     */
    public ManagedNode(
            NodeHost host,
            Object groupId,
            RaftNodeExecutor executor,
            @Nullable RaftStore storage,
            @Nullable RestoredRaftState restored,
            Consumer<RaftNodeBuilder> options) {
        this.host = host;
        NodeHost.Shared shared = host.shared();
        RaftNodeBuilder builder = RaftNode.newBuilder().setClock(SteadyClock.of(shared.timers()));
        NodeOptions application = new NodeOptions(builder, restored);
        application.apply(options);

        Hooks hooks = new Hooks();
        loop = new NodeLoop(application.get(RaftNodeExecutor.class).orElse(executor), shared.timers(), hooks);
        budget = shared.budget().new Part();
        inbox = new Inbox(loop, budget);
        SharedStore.Log sharedLog = storage instanceof SharedStore.Log log ? log : null;
        barrier = sharedLog == null ? null : new SyncBarrier(sharedLog, hooks);
        Codec storeCodec = barrier == null ? shared.codec() : null;
        store = storage == null ? null : new GuardedStore(barrier == null ? storage : barrier, loop, storeCodec);
        if (store != null) {
            builder.setStore(store);
        }
        if (restored != null) {
            builder.setRestoredState(Restoration.prepare(restored, storeCodec));
        }
        StateMachine stateMachine = application
                .get(StateMachine.class)
                .orElseThrow(() -> new IllegalArgumentException("cannot build a replica without a state machine"));
        if (stateMachine.getNewTermOperation() == null) {
            throw new IllegalArgumentException(
                    "cannot build a replica: " + GuardedStateMachine.NEEDS_NEW_TERM_OPERATION);
        }
        raft = (RaftNodeImpl) builder.setGroupId(groupId)
                .setModelFactory(Models.FACTORY)
                .setExecutor(loop)
                .setTransport(hooks)
                .setStateMachine(new GuardedStateMachine(stateMachine, loop, shared, hooks))
                .setRaftNodeReportListener(new Reports(
                        application.get(RaftNodeReportListener.class).orElse(report -> {})))
                .build();
        loop.attach(raft);
        Restoration.checkCapacity(raft, loop.name());
        Random random = application.get(Random.class).orElseGet(Random::new);
        parts = new NodeParts(loop, host, budget, new LostLog(loop, sharedLog), stateMachine, random, this::send);
        checked = new CheckedNode(loop, parts);
    }

    /** Returns the node for the application. */
    public RaftNode node() {
        return checked;
    }

    /** Returns the node's name in log messages and errors. */
    public String name() {
        return loop.name();
    }

    /** Starts the node. The future completes on its executor, and fails if the stored log cannot be applied. */
    public CompletableFuture<RaftNode> start() {
        isStarted = true;
        budget.onStart();
        if (barrier != null) {
            barrier.start();
        }
        CompletableFuture<RaftNode> started = raft.start().thenApply(done -> {
            loop.throwIfFailed();
            return checked;
        });
        if (isStopping) {
            raft.terminate();
        }
        return started;
    }

    public boolean isStarted() {
        return isStarted;
    }

    /**
     * Queues a message for the node.
     *
     * @param bytes the memory that the message occupies
     * @return a stage that is incomplete while too much is queued
     */
    public CompletionStage<Void> deliver(NodeMessage message, long bytes) {
        return inbox.add(message, bytes, ifActive(() -> parts.handle(message)), () -> refuseAsStopped(message));
    }

    /** Lets the sender of a request try the next leader. Without a reply, its writes would end as indeterminate. */
    private void refuseAsStopped(NodeMessage message) {
        if (message instanceof NodeMessage.Request request) {
            host.send(request.sender(), NodeMessage.Reply.refusal(raft.getLocalEndpoint(), request.id()));
        } else if (message instanceof NodeMessage.Departure departure) {
            host.send(departure.sender(), NodeMessage.Reply.refusal(raft.getLocalEndpoint(), departure.id()));
        }
    }

    /** Reports that messages to some replicas may have been lost. */
    public void reportUnreachable(Predicate<RaftEndpoint> replicas) {
        loop.post(ifActive(() -> parts.onUnreachable(replicas)));
    }

    /** Reports that the process of some replicas seems to be gone. It follows the messages that were delivered. */
    public void reportDown(Predicate<RaftEndpoint> replicas) {
        loop.post(ifActive(() -> {
            if (barrier != null) {
                barrier.onDown(replicas);
            }
            parts.onDown(replicas);
        }));
    }

    private Runnable ifActive(Runnable task) {
        return () -> {
            if (raft.getStatus() != RaftNodeStatus.INITIAL) {
                task.run();
            }
        };
    }

    /** See {@code MicroRaftMember.replicate}. */
    public <T> CompletableFuture<Ordered<T>> replicate(Object operation, Duration timeout) {
        checkCall(operation, timeout);
        Payload payload;
        try {
            payload = parts.operations.encode(operation);
        } catch (RaftException withoutSession) {
            return refuse(name() + " has had no session with its sidecar yet");
        } catch (IllegalArgumentException invalid) {
            return CompletableFuture.failedFuture(invalid);
        }
        return call(
                payload,
                () -> parts.reserveWrite(payload.size() + 2 * Payload.FRAMING_BYTES),
                timeout,
                parts.writes::add);
    }

    /** See {@code MicroRaftMember.query}. */
    public <T> CompletableFuture<Ordered<T>> query(Object operation, Duration timeout) {
        checkCall(operation, timeout);
        return call(operation, parts::reserveQuery, timeout, parts.reads::add);
    }

    private static void checkCall(Object operation, Duration timeout) {
        Objects.requireNonNull(operation, "operation");
        if (timeout.isNegative() || timeout.isZero()) {
            throw new IllegalArgumentException("timeout must be positive: " + timeout);
        }
    }

    private <T> CompletableFuture<Ordered<T>> call(
            Object operation, Supplier<HeapBudget.@Nullable Reservation> memory, Duration timeout, Consumer<Call> add) {
        if (!isStarted || isStopping) {
            return refuse(name() + (isStopping ? " has stopped" : " has not been started"));
        }
        HeapBudget.Reservation reservation = memory.get();
        if (reservation == null) {
            return refuse(name() + " has too many pending requests for its share of the heap");
        }
        Call call = new Call(operation, reservation);
        Runnable timeOut = () -> {
            call.giveUp(
                    name() + " got no response from a leader within " + timeout.toMillis() + " ms",
                    raft.getLeaderEndpoint());
            parts.onTimeout();
        };
        call.setTimer(host.shared().timers().schedule(timeOut, TimeUnit.NANOSECONDS.convert(timeout)));
        CompletableFuture<?> unused = call.future().whenComplete((result, failure) -> {
            if (call.abandon()) {
                parts.onTimeout();
            }
        });
        loop.post(() -> add.accept(call), () -> call.abort(name() + " has stopped", null));
        return call.future();
    }

    private <T> CompletableFuture<Ordered<T>> refuse(String reason) {
        return CompletableFuture.failedFuture(notApplied(reason, raft.getLeaderEndpoint()));
    }

    /** Returns the exception for a request that has had no effect. */
    public static CannotReplicateException notApplied(String reason, @Nullable RaftEndpoint leader) {
        return new Call.NotApplied(reason, leader);
    }

    public boolean isCaughtUp() {
        return parts.catchUp.isDone();
    }

    /** Transfers the leadership to a suitable voter, if the node leads. The future may outlast a blocked node. */
    public CompletableFuture<?> transferLeadership() {
        CompletableFuture<Void> done = new CompletableFuture<>();
        if (raft.getLocalEndpoint().equals(raft.getLeaderEndpoint()) || parts.handover.isActive()) {
            loop.post(() -> parts.handover.start(done), () -> done.complete(null));
        } else {
            done.complete(null);
        }
        return done;
    }

    /** Terminates the node, and returns a future that completes once it no longer uses its store. Idempotent. */
    public CompletableFuture<Void> terminate() {
        isStopping = true;
        return isStarted ? raft.terminate().thenAccept(done -> {}) : CompletableFuture.completedFuture(null);
    }

    public boolean isStopped() {
        return loop.isStopped();
    }

    /** Returns a future that completes when the node has terminated and no longer uses its store, with its failure. */
    public CompletableFuture<Optional<NodeFailure>> terminated() {
        return terminated;
    }

    private void send(RaftEndpoint target, NodeMessage message) {
        if (loop.failure() != null) {
            return;
        }
        if (barrier == null) {
            host.send(target, message);
        } else {
            barrier.send(target, message);
        }
    }

    /** What MicroRaft and the wrappers around it call. */
    private final class Hooks implements Transport, NodeLoop.Listener, GuardedStateMachine.Listener, SyncBarrier.Node {
        /** Passes on a follower's responses and the real votes. The parts build all other messages themselves. */
        @Override
        public void send(RaftEndpoint target, RaftMessage message) {
            if (message instanceof AppendEntriesFailureResponse rejection) {
                ManagedNode.this.send(target, new NodeMessage.Rejection(rejection, hintFor(rejection)));
            } else if (!(message instanceof AppendEntriesRequest
                    || message instanceof InstallSnapshotRequest
                    || message instanceof InstallSnapshotResponse
                    || message instanceof PreVoteRequest)) {
                ManagedNode.this.send(target, new NodeMessage.Plain(message));
            }
        }

        /** Lets the leader find the end of the shared log at once, where MicroRaft steps back one entry at a time. */
        private long hintFor(AppendEntriesFailureResponse rejection) {
            long last = raft.state().log().lastLogOrSnapshotIndex();
            // If this node has the rejected entry with another term, only its committed entries are known to match.
            return Math.max(
                    1,
                    rejection.getExpectedNextIndex() - 1 > last
                            ? last
                            : raft.state().commitIndex());
        }

        /** MicroRaft asks only in order to find other sources of a snapshot, which must not be used. */
        @Override
        public boolean isReachable(RaftEndpoint endpoint) {
            return false;
        }

        @Override
        public void pass() {
            parts.pass();
        }

        @Override
        public void onElectionDue() {
            parts.elections.onElectionDue();
        }

        @Override
        public void onHeartbeatDue() {
            parts.onHeartbeatDue();
        }

        @Override
        public void onApplied(long index, Payload operation, @Nullable Object result) {
            parts.writes.onApplied(index, operation, result);
        }

        @Override
        public void beforeSnapshot() throws IOException {
            parts.beforeSnapshot();
        }

        @Override
        public void transmit(RaftEndpoint target, NodeMessage message) {
            host.send(target, message);
        }

        @Override
        public boolean hasQuorumOfOne() {
            return raft.state().logReplicationQuorumSize() == 1;
        }

        @Override
        public boolean hasMoreToWrite() {
            return host.isThreadWanted() || inbox.hasEntries();
        }

        @Override
        public void execute(Runnable task) {
            loop.post(task);
        }

        @Override
        public void fail(IOException cause) {
            Objects.requireNonNull(store).onFailure(cause);
        }
    }

    /** Reacts to the node's reports, and then passes them to the application's listener. */
    private final class Reports implements RaftNodeReportListener, RaftNodeLifecycleAware {
        private final RaftNodeReportListener listener;

        Reports(RaftNodeReportListener listener) {
            this.listener = listener;
        }

        @Override
        public void accept(RaftNodeReport report) {
            RaftNodeReportReason reason = report.getReason();
            if (report.getStatus() == RaftNodeStatus.TERMINATED) {
                onTerminated(reason == RaftNodeReportReason.FATAL_FAILURE || loop.failure() != null);
            } else if (barrier != null
                    && (reason == RaftNodeReportReason.TAKE_SNAPSHOT
                            || reason == RaftNodeReportReason.INSTALL_SNAPSHOT)) {
                barrier.onSnapshot(raft.state().log().snapshotEntry());
            }
            host.onReport(report);
            listener.accept(report);
        }

        @SuppressWarnings("FutureReturnValueIgnored") // Completing a future throws nothing.
        private void onTerminated(boolean hasFailed) {
            NodeFailure failure =
                    hasFailed ? Objects.requireNonNullElseGet(loop.failure(), this::unknownFailure) : null;
            // MicroRaft has yet to notify the store, and completes this future afterward.
            raft.terminate().thenRun(() -> terminated.complete(Optional.ofNullable(failure)));
            budget.onTermination();
            try {
                parts.onTermination(hasFailed);
            } finally {
                if (barrier != null) {
                    barrier.close(hasFailed);
                }
            }
        }

        private NodeFailure unknownFailure() {
            return new NodeFailure(
                    name() + " has stopped after a fatal failure, whose cause MicroRaft has logged", null, false);
        }

        @Override
        public void onRaftNodeStart() {
            Lifecycles.of(listener).onRaftNodeStart();
            parts.lostLog.checkStore();
        }

        @Override
        public void onRaftNodeTerminate() {
            Lifecycles.of(listener).onRaftNodeTerminate();
        }
    }
}
