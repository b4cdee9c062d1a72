package dev.rafthttp.microraft;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.microraft.RaftNode;
import io.microraft.report.RaftNodeReport;
import io.microraft.transport.Transport;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Transfers a node's leadership to its most up-to-date reachable voter. Thread-safe. */
final class LeadershipTransfer {
    private static final Logger LOG = LoggerFactory.getLogger(LeadershipTransfer.class);

    private final RaftNode node;
    private final Transport transport;

    @GuardedBy("this") private CompletableFuture<Void> latest = CompletableFuture.completedFuture(null);

    LeadershipTransfer(RaftNode node, Transport transport) {
        this.node = node;
        this.transport = transport;
    }

    /** Starts a transfer if the node is the leader and none is in progress. The future never fails. */
    synchronized CompletableFuture<Void> start() {
        if (latest.isDone() && node.getLocalEndpoint().equals(node.getTerm().getLeaderEndpoint())) {
            latest = CompletableFuture.completedFuture(node)
                    .thenCompose(RaftNode::getReport)
                    .thenCompose(report -> transfer(report.getResult()))
                    .orTimeout(node.getConfig().getLeaderHeartbeatTimeoutSecs(), TimeUnit.SECONDS)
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
        return report.getLog().getFollowerMatchIndices().entrySet().stream()
                .filter(follower ->
                        report.getCommittedMembers().getVotingMembers().contains(follower.getKey()))
                .filter(follower -> transport.isReachable(follower.getKey()))
                .max(Map.Entry.comparingByValue())
                .map(best -> node.transferLeadership(best.getKey()).thenRun(() -> {}))
                .orElseGet(() -> CompletableFuture.completedFuture(null));
    }
}
