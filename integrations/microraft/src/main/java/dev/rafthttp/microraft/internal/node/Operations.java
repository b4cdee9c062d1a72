package dev.rafthttp.microraft.internal.node;

import dev.rafthttp.internal.concurrent.FatalErrors;
import dev.rafthttp.internal.concurrent.Interrupts;
import io.microraft.Ordered;
import io.microraft.RaftConfig;
import io.microraft.RaftEndpoint;
import io.microraft.RaftRole;
import io.microraft.impl.RaftNodeImpl;
import io.microraft.impl.state.RaftState;
import io.microraft.impl.task.ReplicateTask;
import io.microraft.impl.util.OrderedFuture;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Admits operations to a leader's log. It keeps out those that a follower could not receive, because the leader would
 * resend that entry forever, and the group would commit nothing more.
 */
final class Operations {
    private final NodeLoop loop;
    private final NodeHost host;

    Operations(NodeLoop loop, NodeHost host) {
        this.loop = loop;
        this.host = host;
    }

    /**
     * Encodes an operation for the log. Thread-safe.
     *
     * @throws IllegalArgumentException if the codec fails, or the operation is too large
     */
    Payload encode(Object operation) {
        Payload payload = encode(host.shared().codec(), operation);
        checkSize(payload);
        return payload;
    }

    static Payload encode(Codec codec, Object operation) {
        try {
            Payload payload = new Payload(codec.write(operation));
            Objects.requireNonNull(codec.read(payload.bytes()), "the codec has decoded it as null");
            return payload;
        } catch (Throwable failure) {
            throw codecFailure("a " + operation.getClass().getName(), failure);
        }
    }

    /** Checks an operation that another member has encoded, like {@link #encode(Object)}. */
    void check(Payload payload) {
        try {
            host.shared().codec().read(payload.bytes());
        } catch (Throwable failure) {
            throw codecFailure("an operation at leader " + loop.raft().getLocalEndpoint(), failure);
        }
        checkSize(payload);
    }

    private static IllegalArgumentException codecFailure(String operation, Throwable failure) {
        if (FatalErrors.isFatal(failure)) {
            throw (Error) failure;
        }
        Interrupts.setIfThrown(failure);
        return new IllegalArgumentException(
                "cannot replicate " + operation + ": its codec failed with " + failure, failure);
    }

    private void checkSize(Payload payload) {
        RaftNodeImpl raft = loop.raft();
        long messageBytes = Payload.FRAMING_BYTES + payload.size();
        if (messageBytes <= NodeHost.MIN_MESSAGE_BYTES) {
            return;
        }
        long limit = Long.MAX_VALUE;
        for (RaftEndpoint replica : raft.getEffectiveMembers().getMembers()) {
            limit = Math.min(limit, host.maxMessageBytes(replica));
        }
        if (messageBytes <= limit) {
            return;
        }
        if (!host.knowsLimits()) {
            // Only the sole voter of a group can be its leader before the first session with the sidecar.
            throw raft.getLocalEndpoint().equals(raft.getLeaderEndpoint())
                    ? raft.newCannotReplicateException()
                    : raft.newNotLeaderException();
        }
        int bytes = payload.bytes().size();
        throw new IllegalArgumentException("cannot replicate an operation of " + bytes + " bytes: with "
                + (messageBytes - bytes) + " bytes of framing, it exceeds the message size limit of " + limit
                + " bytes; split it, or increase the limit on every member");
    }

    /**
     * Returns false if a leader must keep the rest of its log free. MicroRaft's log ends {@code maxPendingLogEntryCount}
     * entries after the next snapshot. Half of those are reserved for the first entries of later terms, because a leader
     * that cannot append one can never commit. Must be called on the node's executor.
     */
    boolean hasRoom() {
        RaftConfig config = loop.raft().getConfig();
        RaftState state = loop.state();
        long interval = config.getCommitCountToTakeSnapshot();
        long nextSnapshot = (state.commitIndex() / interval + 1) * interval;
        return state.role() != RaftRole.LEADER
                || state.log().lastLogOrSnapshotIndex() < nextSnapshot + config.getMaxPendingLogEntryCount() / 2;
    }

    /**
     * Appends an operation if the node leads and has room, and returns whether it did. Must be called on the node's
     * executor.
     *
     * @param outcome called once the entry is applied or its fate is unknown, and at once after a refusal
     */
    <T> boolean append(Payload payload, BiConsumer<@Nullable Ordered<T>, @Nullable Throwable> outcome) {
        if (!hasRoom()) {
            outcome.accept(null, loop.raft().newCannotReplicateException());
            return false;
        }
        long before = loop.state().log().lastLogOrSnapshotIndex();
        OrderedFuture<T> future = new OrderedFuture<>();
        CompletableFuture<?> unused = future.whenComplete(outcome);
        new ReplicateTask(loop.raft(), payload, future).run();
        // MicroRaft only logs an Error of the store, which may have written the entry. That must not pass for a
        // refusal.
        loop.throwIfFailed();
        return loop.state().log().lastLogOrSnapshotIndex() > before;
    }
}
