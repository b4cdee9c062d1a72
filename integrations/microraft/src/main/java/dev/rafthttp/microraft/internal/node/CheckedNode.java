package dev.rafthttp.microraft.internal.node;

import io.microraft.MembershipChangeMode;
import io.microraft.Ordered;
import io.microraft.QueryPolicy;
import io.microraft.RaftConfig;
import io.microraft.RaftEndpoint;
import io.microraft.RaftNode;
import io.microraft.RaftNodeStatus;
import io.microraft.impl.RaftNodeImpl;
import io.microraft.impl.task.QueryTask;
import io.microraft.impl.util.OrderedFuture;
import io.microraft.model.message.RaftMessage;
import io.microraft.report.RaftGroupMembers;
import io.microraft.report.RaftNodeReport;
import io.microraft.report.RaftTerm;
import java.time.Duration;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The node that the application sees. It checks operations before they enter the log, and routes what the adapter does
 * in place of MicroRaft. Thread-safe.
 */
final class CheckedNode implements RaftNode {
    private final RaftNodeImpl node;
    private final NodeLoop loop;
    private final NodeParts parts;

    CheckedNode(NodeLoop loop, NodeParts parts) {
        this.loop = loop;
        this.parts = parts;
        node = loop.raft();
    }

    @Override
    public <T> CompletableFuture<Ordered<T>> replicate(Object operation) {
        Objects.requireNonNull(operation, "operation");
        Payload payload;
        try {
            payload = parts.operations.encode(operation);
        } catch (RuntimeException rejected) {
            return CompletableFuture.failedFuture(rejected);
        }
        HeapBudget.Reservation reservation = parts.reserveWrite(payload.size());
        if (reservation == null) {
            return CompletableFuture.failedFuture(node.newCannotReplicateException());
        }
        OrderedFuture<T> future = new OrderedFuture<>();
        // The memory is released first, so that a caller with one operation at a time is always admitted.
        BiConsumer<@Nullable Ordered<T>, @Nullable Throwable> outcome = (result, failure) -> {
            reservation.release();
            if (result == null) {
                future.fail(failure);
            } else {
                future.complete(result.getCommitIndex(), result.getResult());
            }
        };
        loop.post(() -> parts.operations.append(payload, outcome), () -> outcome.accept(null, notRunning()));
        return future;
    }

    private IllegalStateException notRunning() {
        return new IllegalStateException(loop.name() + " is not running");
    }

    @Override
    public Object getGroupId() {
        return node.getGroupId();
    }

    @Override
    public RaftEndpoint getLocalEndpoint() {
        return node.getLocalEndpoint();
    }

    @Override
    public RaftConfig getConfig() {
        return node.getConfig();
    }

    @Override
    public RaftTerm getTerm() {
        return node.getTerm();
    }

    @Override
    public RaftNodeStatus getStatus() {
        return node.getStatus();
    }

    @Override
    public RaftGroupMembers getInitialMembers() {
        return node.getInitialMembers();
    }

    @Override
    public RaftGroupMembers getCommittedMembers() {
        return node.getCommittedMembers();
    }

    @Override
    public RaftGroupMembers getEffectiveMembers() {
        return node.getEffectiveMembers();
    }

    @Override
    public CompletableFuture<Ordered<Object>> start() {
        throw new UnsupportedOperationException("cannot start " + loop.name() + " directly: its member does that");
    }

    @Override
    public CompletableFuture<Ordered<Object>> terminate() {
        return node.terminate();
    }

    @Override
    public void handle(RaftMessage message) {
        throw new UnsupportedOperationException("cannot pass a message to " + loop.name() + ": its link does that");
    }

    @Override
    public <T> CompletableFuture<Ordered<T>> query(
            Object operation, QueryPolicy policy, Optional<Long> minCommitIndex, Optional<Duration> timeout) {
        Objects.requireNonNull(operation, "operation");
        if (policy == QueryPolicy.EVENTUAL_CONSISTENCY) {
            return minCommitIndex.isPresent() && timeout.isPresent()
                    ? limited(() -> node.query(operation, policy, minCommitIndex, timeout))
                    : node.query(operation, policy, minCommitIndex, timeout);
        }
        OrderedFuture<T> future = new OrderedFuture<>();
        // MicroRaft's task checks the arguments, and runs the query on the state that the round has confirmed.
        Runnable query = new QueryTask(
                node, operation, QueryPolicy.EVENTUAL_CONSISTENCY, minCommitIndex.orElse(0L), Optional.empty(), future);
        loop.post(() -> parts.rounds.add(query, future::fail), () -> future.fail(notRunning()));
        return future;
    }

    /** Counts a query that may wait for an entry, which MicroRaft does not limit. */
    @SuppressWarnings("FutureReturnValueIgnored") // Releasing throws nothing.
    private <T> CompletableFuture<T> limited(Supplier<CompletableFuture<T>> query) {
        HeapBudget.Reservation reservation = parts.reserveQuery();
        if (reservation == null) {
            return CompletableFuture.failedFuture(node.newCannotReplicateException());
        }
        CompletableFuture<T> result = query.get();
        result.whenComplete((done, failure) -> reservation.release());
        return result;
    }

    @Override
    public CompletableFuture<Ordered<Object>> waitFor(long minCommitIndex, Duration timeout) {
        return node.waitFor(minCommitIndex, timeout);
    }

    @Override
    public CompletableFuture<Ordered<RaftGroupMembers>> changeMembership(
            RaftEndpoint endpoint, MembershipChangeMode mode, long expectedCommitIndex) {
        Objects.requireNonNull(endpoint, "endpoint");
        Objects.requireNonNull(mode, "mode");
        OrderedFuture<RaftGroupMembers> future = new OrderedFuture<>();
        MembershipChanges.Change change = new MembershipChanges.Change(endpoint, mode, expectedCommitIndex, future);
        loop.post(() -> parts.changes.add(change), () -> future.fail(notRunning()));
        return future;
    }

    @Override
    public CompletableFuture<Ordered<Object>> transferLeadership(RaftEndpoint endpoint) {
        Objects.requireNonNull(endpoint, "endpoint");
        OrderedFuture<Object> future = new OrderedFuture<>();
        loop.post(() -> parts.transfer.start(endpoint, future), () -> future.fail(notRunning()));
        return future;
    }

    @Override
    public CompletableFuture<Ordered<RaftNodeReport>> getReport() {
        return node.getReport();
    }

    @Override
    public CompletableFuture<Ordered<RaftNodeReport>> takeSnapshot() {
        return node.takeSnapshot();
    }
}
