package dev.rafthttp.microraft;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.microraft.RaftEndpoint;
import io.microraft.RaftNode;
import io.microraft.impl.RaftNodeImpl;
import io.microraft.model.message.RaftMessage;
import io.microraft.report.RaftNodeReport;
import io.microraft.transport.Transport;
import java.time.Duration;
import java.util.Comparator;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Transfers a node's leadership to its most up-to-date reachable voter. Thread-safe.
 *
 * <p>If a write is in flight, MicroRaft 0.7 postpones a transfer by a whole heartbeat period, and rejects writes
 * meanwhile. If the leader timeout is two periods, the transfer then times out without an attempt. This class therefore
 * triggers the election itself, as soon as the last entry is committed.
 */
final class LeadershipTransfer {
    private static final Logger LOG = LoggerFactory.getLogger(LeadershipTransfer.class);

    /** The implementation class is required because the interface does not expose the executor or the models. */
    private final RaftNodeImpl node;

    private final Transport transport;
    private final Duration timeout;

    @GuardedBy("this") private CompletableFuture<Void> latest = CompletableFuture.completedFuture(null);

    LeadershipTransfer(RaftNode node, Transport transport) {
        this.node = (RaftNodeImpl) node;
        this.transport = transport;
        this.timeout = Duration.ofSeconds(node.getConfig().getLeaderHeartbeatTimeoutSecs());
    }

    /** Starts a transfer if the node is the leader and none is in progress. The future never fails. */
    synchronized CompletableFuture<Void> start() {
        if (latest.isDone() && node.getLocalEndpoint().equals(node.getTerm().getLeaderEndpoint())) {
            latest = CompletableFuture.completedFuture(node)
                    .thenCompose(RaftNode::getReport)
                    .thenCompose(report -> transfer(report.getResult()))
                    .orTimeout(timeout.toSeconds(), TimeUnit.SECONDS)
                    .exceptionally(failure -> {
                        LOG.warn(
                                "member {} failed to transfer the leadership of group {}: {}",
                                node.getLocalEndpoint(),
                                node.getGroupId(),
                                failure.toString());
                        return null;
                    });
        }
        return latest.copy();
    }

    private CompletableFuture<Void> transfer(RaftNodeReport report) {
        Optional<RaftEndpoint> target = voters(report).max(byMatchIndex(report));
        if (target.isEmpty()) {
            return CompletableFuture.completedFuture(null);
        }
        CompletableFuture<Void> transferred =
                node.transferLeadership(target.get()).thenRun(() -> {});
        // The node runs these calls in order, and rejects writes during the transfer, so the report has the last entry.
        return node.getReport()
                .thenCompose(frozen -> node.waitFor(frozen.getResult().getLog().getLastLogOrSnapshotIndex(), timeout))
                .thenCompose(committed -> node.getReport())
                .thenAcceptAsync(
                        committed -> {
                            if (!transferred.isDone()) {
                                triggerElection(committed.getResult(), target.get());
                            }
                        },
                        node.getExecutor()::execute)
                .thenCompose(triggered -> transferred);
    }

    /**
     * Asks a voter that has the whole log to campaign. Prefers the transfer's target, because MicroRaft may have asked
     * it already, and it ignores a second request. Runs on the node's thread.
     */
    private void triggerElection(RaftNodeReport report, RaftEndpoint target) {
        RaftMessage request = node.getModelFactory()
                .createTriggerLeaderElectionRequestBuilder()
                .setGroupId(node.getGroupId())
                .setSender(node.getLocalEndpoint())
                .setTerm(report.getTerm().getTerm())
                .setLastLogTerm(report.getLog().getLastLogOrSnapshotTerm())
                .setLastLogIndex(report.getLog().getLastLogOrSnapshotIndex())
                .build();
        voters(report)
                .max(byMatchIndex(report).thenComparing(target::equals))
                .ifPresent(voter -> transport.send(voter, request));
    }

    /** Returns the reachable voters among the followers. */
    private Stream<RaftEndpoint> voters(RaftNodeReport report) {
        return report.getLog().getFollowerMatchIndices().keySet().stream()
                .filter(report.getCommittedMembers().getVotingMembers()::contains)
                .filter(transport::isReachable);
    }

    private static Comparator<RaftEndpoint> byMatchIndex(RaftNodeReport report) {
        return Comparator.comparing(report.getLog().getFollowerMatchIndices()::get);
    }
}
