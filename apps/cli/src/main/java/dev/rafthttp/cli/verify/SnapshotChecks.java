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
    /** More than a client would allow for a queue. */
    private static final int LARGE_MIB = 80;

    /** The node's timeout does not apply: most of this time is spent in the sidecar, on checksums and the disk. */
    private static final Duration TRANSFER_TIMEOUT = Duration.ofMinutes(2);

    private static final int ENTRIES_PER_MESSAGE = 100;
    private static final int ENTRIES_IN_FLIGHT = 2_000;

    private SnapshotChecks() {}

    /** The format of the node's state is unknown, so the snapshot is obsolete: Raft responds without restoring it. */
    static Verdict large(NodeFixture fixture) throws InterruptedException {
        SimulatedCluster cluster = fixture.cluster();
        NodeRequests requests = fixture.requests();
        Duration timeout = fixture.timeout();
        // The second term commits the first one's entry.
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
            return Verdict.failed("It did not respond to " + snapshot + " within the same session.");
        }
        return requests.inlinesSnapshotData()
                        || requests.await(timeout, () -> requests.count(Kind.SNAPSHOT_DATA) > dataRequests)
                ? Verdict.passed("It received " + snapshot + " and responded.")
                : Verdict.failed(
                        "It neither uses snapshot-data=inline nor requested the separate data of " + snapshot + ".");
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
                return Verdict.skipped("It sent no snapshot to a follower without a log. If it has not compacted its"
                        + " log yet, increase " + VerifyNodeCommand.ENTRIES + ".");
            }
            long term = cluster.term();
            Verdict verdict = whilePending(fixture);
            // A new leader starts over with each follower.
            if (cluster.term() == term) {
                return verdict;
            }
        }
        return Verdict.skipped(RaftChecks.BUSY);
    }

    /** The node leads, and the first peer has not acknowledged its snapshot. */
    private static Verdict whilePending(NodeFixture fixture) throws InterruptedException {
        SimulatedCluster cluster = fixture.cluster();
        long index =
                firstSnapshot(cluster).orElseThrow().getSnapshot().getMetadata().getIndex();
        // Appends that were sent before the snapshot may still be in flight.
        cluster.observe();
        cluster.become(Follower.EMPTY);
        cluster.observe();
        if (cluster.toFirst().stream().anyMatch(m -> m.getType() == MessageType.MsgApp && m.getIndex() >= index)) {
            return Verdict.failed("It continued after a snapshot that the follower had not acknowledged.");
        }
        cluster.become(Follower.EMPTY);
        cluster.releaseSnapshots();
        if (!cluster.await(fixture.timeout(), () -> firstSnapshot(cluster).isPresent())) {
            return Verdict.failed("After a snapshot had arrived, it sent the follower only heartbeats.");
        }
        cluster.become(Follower.EMPTY);
        fixture.restart();
        // While the first snapshot is pending, another upload of the same data would wait for it, unseen.
        cluster.releaseSnapshots();
        return cluster.await(fixture.timeout(), () -> !cluster.toFirst().isEmpty())
                ? Verdict.passed("It waited for the result of a snapshot, and continued when a restart lost another.")
                : Verdict.failed("After a sidecar restart had lost a snapshot, it sent the follower only heartbeats.");
    }

    private static Optional<Message> firstSnapshot(SimulatedCluster cluster) {
        return cluster.toFirst().stream()
                .filter(message -> message.getType() == MessageType.MsgSnap)
                .findFirst();
    }
}
