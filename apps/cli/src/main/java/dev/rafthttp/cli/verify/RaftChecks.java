package dev.rafthttp.cli.verify;

import dev.rafthttp.cli.verify.NodeRequests.Kind;
import dev.rafthttp.cli.verify.SimulatedCluster.Follower;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.raftpb.MessageType;
import java.time.Duration;

/** Tries the rules whose effect shows in what the node's Raft sends. */
final class RaftChecks {
    static final String NO_RESPONSE = "It does not respond to its leader.";
    private static final String NO_LEADER = "It was not elected, although its peers voted for it.";
    private static final String BUSY = "Connections or leaderships were lost again and again. Is the machine too busy?";

    /** An election that comes in between makes a check worthless. */
    private static final int TRIES = 4;

    private static final int APPENDS = 300;
    private static final int ENTRIES_OF_A_MESSAGE = 100;
    private static final int ENTRIES_AT_ONCE = 2_000;

    /** After the first one, those that were under way in the old connection have come. */
    private static final int HEARTBEATS = 3;

    private RaftChecks() {}

    static Verdict order(NodeFixture fixture) throws InterruptedException {
        SimulatedCluster cluster = fixture.cluster();
        for (int i = 0; i < TRIES; i++) {
            if (!cluster.lead(fixture.timeout())) {
                return Verdict.failed("It did not respond to the heartbeats and the first append of a leader.");
            }
            long irregularMessages = cluster.first().irregularMessages();
            boolean areTaken = cluster.append(APPENDS, 1, APPENDS, fixture.timeout());
            if (cluster.first().irregularMessages() == irregularMessages) {
                if (cluster.rejections() > 0) {
                    return Verdict.failed(
                            "It rejected appends that came in their order, as if one before them were missing.");
                }
                if (areTaken) {
                    return Verdict.passed("It took " + APPENDS + " appends in their order.");
                }
            }
        }
        return Verdict.skipped(BUSY);
    }

    static Verdict proposals(NodeFixture fixture) throws InterruptedException {
        SimulatedCluster cluster = fixture.cluster();
        Duration timeout = fixture.timeout();
        if (!cluster.lead(timeout)) {
            return Verdict.skipped(NO_RESPONSE);
        }
        if (!cluster.fallSilent(timeout)) {
            return Verdict.skipped("Its leader was silent, and it did not ask for votes. So it always had a leader.");
        }
        long before = fixture.handedOver();
        cluster.propose();
        if (!cluster.await(timeout, () -> fixture.handedOver() > before)) {
            return Verdict.skipped("It read no messages.");
        }
        return cluster.lead(timeout)
                ? Verdict.passed("It got a proposal while there was no leader, and then followed a new leader.")
                : Verdict.failed(
                        "It got a proposal while there was no leader. Then it did not respond to a new leader.");
    }

    static Verdict unreachable(NodeFixture fixture) throws InterruptedException {
        SimulatedCluster cluster = fixture.cluster();
        for (int i = 0; i < TRIES; i++) {
            if (!cluster.lead(fixture.timeout())) {
                return Verdict.skipped(NO_RESPONSE);
            }
            long last = cluster.lastIndex();
            // A new leader begins with an entry.
            if (!cluster.follow(Follower.GOOD, fixture.timeout()) || !isExtended(cluster, last, fixture.timeout())) {
                return Verdict.skipped(NO_LEADER);
            }
            long term = cluster.term();
            Verdict verdict = afterABreak(fixture);
            if (cluster.term() == term) {
                return verdict;
            }
        }
        return Verdict.skipped(BUSY);
    }

    /** The node leads. Loses an entry on its way to the first peer, with the connection that had it. */
    private static Verdict afterABreak(NodeFixture fixture) throws InterruptedException {
        SimulatedCluster cluster = fixture.cluster();
        Duration timeout = fixture.timeout();
        if (!isProposed(cluster, timeout)) {
            return Verdict.skipped("It takes no proposals of its peers, so there was nothing that could be lost.");
        }
        long match = cluster.lastIndex();
        cluster.become(Follower.SILENT);
        if (!isProposed(cluster, timeout) || !cluster.await(timeout, () -> cluster.committed() > match)) {
            return Verdict.skipped("It did not replicate an entry to both peers.");
        }
        NodeRequests requests = fixture.requests();
        if (!requests.isOpen(Kind.SEND)) {
            return Verdict.skipped("It has no long " + Kind.SEND + " whose connection could break.");
        }
        int before = requests.count(Kind.SEND);
        requests.cut(Kind.SEND);
        if (!requests.await(timeout, () -> requests.count(Kind.SEND) > before)) {
            return Verdict.skipped(
                    "The connection of its " + Kind.SEND + " broke, and it did not make that request again.");
        }
        cluster.become(Follower.SILENT);
        if (!cluster.await(timeout, () -> cluster.heartbeats() >= HEARTBEATS)) {
            return Verdict.skipped("It sent no heartbeats.");
        }
        cluster.become(Follower.HEARTBEATS_ONLY);
        if (!cluster.await(timeout, () -> !cluster.toFirst().isEmpty())) {
            return Verdict.failed("A connection broke, and an entry was lost in it. It did not send that entry again.");
        }
        return cluster.toFirst().get(0).getIndex() <= match
                ? Verdict.passed("A connection broke, and an entry was lost in it. It sent that entry again.")
                : Verdict.failed(
                        "A connection broke, and an entry was lost in it. It went on after that entry, as if the"
                                + " follower had it.");
    }

    /** Lets the node append an entry. Returns whether it has sent it to the peers. */
    private static boolean isProposed(SimulatedCluster cluster, Duration timeout) throws InterruptedException {
        long last = cluster.lastIndex();
        cluster.propose();
        return isExtended(cluster, last, timeout);
    }

    /** Waits until the node has sent an entry after the given one, to the first peer too. */
    private static boolean isExtended(SimulatedCluster cluster, long last, Duration timeout)
            throws InterruptedException {
        return cluster.await(
                timeout,
                () -> cluster.lastIndex() > last
                        && cluster.toFirst().stream()
                                .anyMatch(each -> each.getIndex() + each.getEntriesCount() > last));
    }

    static Verdict snapshot(NodeFixture fixture) throws InterruptedException {
        SimulatedCluster cluster = fixture.cluster();
        Duration timeout = fixture.timeout();
        long last = cluster.lastIndex() + fixture.entries();
        for (int i = 0; i < TRIES; i++) {
            if (!cluster.lead(timeout)) {
                return Verdict.skipped(NO_RESPONSE);
            }
            if (!cluster.append(last - cluster.lastIndex(), ENTRIES_OF_A_MESSAGE, ENTRIES_AT_ONCE, timeout)) {
                continue;
            }
            if (!cluster.follow(Follower.EMPTY, timeout)) {
                return Verdict.skipped(NO_LEADER);
            }
            if (!cluster.await(timeout, () -> cluster.toFirst().stream().anyMatch(RaftChecks::isSnapshot))) {
                return Verdict.skipped(
                        "It sent no snapshot to a follower without a log. Does its log still begin with the"
                                + " first entry? Then choose more " + VerifyNodeCommand.ENTRIES + ".");
            }
            long term = cluster.term();
            cluster.become(Follower.EMPTY);
            fixture.restart();
            // While the first snapshot is pending, another upload of the same data would wait for it, unseen.
            cluster.releaseSnapshots();
            boolean isSentMore = cluster.await(timeout, () -> !cluster.toFirst().isEmpty());
            // A new leader begins anew with each follower.
            if (cluster.term() == term) {
                return isSentMore
                        ? Verdict.passed("The sidecar was started again while it sent a snapshot, and the node sent the"
                                + " follower more.")
                        : Verdict.failed(
                                "The sidecar was started again while it sent a snapshot. After that, the node sent"
                                        + " the follower only heartbeats.");
            }
        }
        return Verdict.skipped(BUSY);
    }

    private static boolean isSnapshot(Message message) {
        return message.getType() == MessageType.MsgSnap;
    }
}
