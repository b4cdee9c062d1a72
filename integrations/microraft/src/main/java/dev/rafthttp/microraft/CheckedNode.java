package dev.rafthttp.microraft;

import com.google.protobuf.ByteString;
import dev.rafthttp.internal.concurrent.FatalErrors;
import dev.rafthttp.internal.concurrent.Interrupts;
import io.microraft.MembershipChangeMode;
import io.microraft.Ordered;
import io.microraft.QueryPolicy;
import io.microraft.RaftConfig;
import io.microraft.RaftEndpoint;
import io.microraft.RaftNode;
import io.microraft.RaftNodeStatus;
import io.microraft.impl.RaftNodeImpl;
import io.microraft.model.message.RaftMessage;
import io.microraft.report.RaftGroupMembers;
import io.microraft.report.RaftNodeReport;
import io.microraft.report.RaftTerm;
import java.time.Duration;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/**
 * The node that the application sees. It keeps an operation that no follower could receive out of the log. MicroRaft
 * would resend that entry with every append, and since its heartbeats are appends too, the group would stop until it
 * elects another leader. Thread-safe.
 */
final class CheckedNode implements RaftNode {
    private final RaftNodeImpl node;
    private final Host host;

    CheckedNode(RaftNodeImpl node, Host host) {
        this.node = node;
        this.host = host;
    }

    @Override
    public <T> CompletableFuture<Ordered<T>> replicate(Object operation) {
        Objects.requireNonNull(operation, "operation");
        try {
            checkSize(encode(operation).size());
        } catch (RuntimeException rejected) {
            return CompletableFuture.failedFuture(rejected);
        }
        return node.replicate(operation);
    }

    /** Also decodes the operation, because a follower that fails to do so never acknowledges the entry. */
    private ByteString encode(Object operation) {
        try {
            ByteString encoded = host.operations().write(operation);
            Objects.requireNonNull(host.operations().read(encoded), "the codec has decoded it as null");
            return encoded;
        } catch (Throwable failure) {
            if (FatalErrors.isFatal(failure)) {
                throw (Error) failure;
            }
            Interrupts.setIfThrown(failure);
            throw new IllegalArgumentException(
                    "cannot replicate a " + operation.getClass().getName() + ": its codec failed with " + failure,
                    failure);
        }
    }

    private void checkSize(int bytes) {
        long messageBytes = ToRaftpb.appendBytes(1, bytes);
        if (messageBytes <= MessageLimits.MIN_BYTES) {
            return;
        }
        if (!host.limits().isKnown()) {
            // Only the sole voter of a group can be its leader before the first session with the sidecar.
            throw getLocalEndpoint().equals(node.getLeaderEndpoint())
                    ? node.newCannotReplicateException()
                    : node.newNotLeaderException();
        }
        long limit = Long.MAX_VALUE;
        for (RaftEndpoint replica : getEffectiveMembers().getMembers()) {
            limit = Math.min(limit, host.limits().of(host.memberOf(MemberEndpoint.idOf(replica))));
        }
        if (messageBytes > limit) {
            throw new IllegalArgumentException("cannot replicate an operation of " + bytes + " bytes: with "
                    + (messageBytes - bytes) + " bytes of framing, it exceeds the message size limit of " + limit
                    + " bytes; split it, or increase the limit on every member");
        }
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
        return node.start();
    }

    @Override
    public CompletableFuture<Ordered<Object>> terminate() {
        return node.terminate();
    }

    @Override
    public void handle(RaftMessage message) {
        node.handle(message);
    }

    @Override
    public <T> CompletableFuture<Ordered<T>> query(
            Object operation, QueryPolicy policy, Optional<Long> minCommitIndex, Optional<Duration> timeout) {
        return node.query(operation, policy, minCommitIndex, timeout);
    }

    @Override
    public CompletableFuture<Ordered<Object>> waitFor(long minCommitIndex, Duration timeout) {
        return node.waitFor(minCommitIndex, timeout);
    }

    @Override
    public CompletableFuture<Ordered<RaftGroupMembers>> changeMembership(
            RaftEndpoint endpoint, MembershipChangeMode mode, long expectedCommitIndex) {
        return node.changeMembership(endpoint, mode, expectedCommitIndex);
    }

    @Override
    public CompletableFuture<Ordered<Object>> transferLeadership(RaftEndpoint endpoint) {
        return node.transferLeadership(endpoint);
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
