package dev.rafthttp.cli.verify;

import dev.rafthttp.cli.verify.NodeRequests.Kind;
import dev.rafthttp.cli.verify.SimulatedCluster.Follower;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.raftpb.MessageType;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/** Checks the rules for receiving and sending snapshots. */
final class SnapshotChecks {
    /** Size of the test snapshot, chosen to exceed a typical client's queue limit. */
    private static final int LARGE_MIB = 80;

    /**
     * Timeout for the snapshot transfer. The per-step timeout does not apply, because the sidecar spends most of this
     * time on checksums and disk I/O.
     */
    private static final Duration TRANSFER_TIMEOUT = Duration.ofMinutes(2);

    private static final int ENTRIES_PER_MESSAGE = 100;
    private static final int ENTRIES_IN_FLIGHT = 2_000;

    private SnapshotChecks() {}

    /**
     * Sends a large snapshot. The node's snapshot format is unknown, so this uses an obsolete snapshot, which Raft
     * acknowledges without restoring it.
     */
    static Verdict large(NodeFixture fixture) throws InterruptedException {
        SimulatedCluster cluster = fixture.cluster();
        NodeRequests requests = fixture.requests();
        Duration timeout = fixture.timeout();
        // Act as leader for two terms, so that the entry from the first term is committed.
        for (int term = 0; term < 2; term++) {
            if (!cluster.lead(timeout)) {
                return Verdict.skipped(RaftChecks.NO_RESPONSE);
            }
        }
        int sessions = requests.count(Kind.READ);
        int dataRequests = requests.count(Kind.SNAPSHOT_DATA);
        int responses = cluster.appendResponses();
        CompletableFuture<Void> transfer = cluster.sendObsoleteSnapshot(fixture.zeros((long) LARGE_MIB << 20));
        boolean hasResponded = cluster.await(TRANSFER_TIMEOUT, transfer::isDone)
                && !transfer.isCompletedExceptionally()
                && cluster.await(timeout, () -> cluster.appendResponses() > responses);
        String snapshot = "a snapshot of " + LARGE_MIB + " MiB";
        if (!hasResponded || !cluster.lead(timeout) || requests.count(Kind.READ) > sessions) {
            return Verdict.failed("The node did not respond to " + snapshot + " within the same session.");
        }
        return requests.inlinesSnapshotData()
                        || requests.await(timeout, () -> requests.count(Kind.SNAPSHOT_DATA) > dataRequests)
                ? Verdict.passed("The node received " + snapshot + " and responded.")
                : Verdict.failed("The node received " + snapshot + " but did not request its data.");
    }

    static Verdict report(NodeFixture fixture) throws InterruptedException {
        SimulatedCluster cluster = fixture.cluster();
        Duration timeout = fixture.timeout();
        long last = cluster.lastIndex() + fixture.entries();
        for (int i = 0; i < RaftChecks.ATTEMPTS; i++) {
            if (!cluster.lead(timeout)) {
                return Verdict.skipped(RaftChecks.NO_RESPONSE);
            }
            if (!cluster.append(last - cluster.lastIndex(), ENTRIES_PER_MESSAGE, ENTRIES_IN_FLIGHT, timeout)) {
                continue;
            }
            if (!cluster.follow(Follower.EMPTY, timeout)) {
                return Verdict.skipped(RaftChecks.NO_LEADER);
            }
            if (!cluster.await(timeout, () -> firstSnapshot(cluster).isPresent())) {
                return Verdict.skipped("The node did not send a snapshot to a follower with an empty log."
                        + " If the node has not compacted its log yet, increase " + VerifyNodeCommand.ENTRIES + ".");
            }
            long term = cluster.term();
            Verdict verdict = whilePending(fixture);
            // Use the result only if no election occurred, because an election resets the follower's progress.
            if (cluster.term() == term) {
                return verdict;
            }
        }
        return Verdict.skipped(RaftChecks.BUSY);
    }

    /**
     * Checks that the node reports snapshot results to Raft. The node must be the leader and must be sending a snapshot
     * to the first peer.
     */
    private static Verdict whilePending(NodeFixture fixture) throws InterruptedException {
        SimulatedCluster cluster = fixture.cluster();
        long index =
                firstSnapshot(cluster).orElseThrow().getSnapshot().getMetadata().getIndex();
        // Appends that were sent before the snapshot may still be in flight.
        cluster.observe();
        cluster.become(Follower.EMPTY);
        cluster.observe();
        if (cluster.toFirst().stream().anyMatch(m -> m.getType() == MessageType.MsgApp && m.getIndex() >= index)) {
            return Verdict.failed("The node resumed replication before its snapshot was acknowledged.");
        }
        cluster.become(Follower.EMPTY);
        cluster.releaseSnapshots();
        if (!cluster.await(fixture.timeout(), () -> firstSnapshot(cluster).isPresent())) {
            return Verdict.failed("The node did not resume replication after its snapshot was delivered.");
        }
        cluster.become(Follower.EMPTY);
        fixture.restart();
        // Complete the pending snapshot transfer. Otherwise, a retry with the same data would be blocked behind that
        // transfer and would never reach the simulated peer.
        cluster.releaseSnapshots();
        return cluster.await(fixture.timeout(), () -> !cluster.toFirst().isEmpty())
                ? Verdict.passed("The node resumed replication after both successful and failed snapshot transfers.")
                : Verdict.failed(
                        "The node did not resume replication after a snapshot was lost during a sidecar restart.");
    }

    private static Optional<Message> firstSnapshot(SimulatedCluster cluster) {
        return cluster.toFirst().stream()
                .filter(message -> message.getType() == MessageType.MsgSnap)
                .findFirst();
    }
}
