package dev.rafthttp.cli.verify;

import dev.rafthttp.cli.verify.NodeRequests.Kind;
import dev.rafthttp.cli.verify.SimulatedRaft.Follower;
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
        SimulatedRaft raft = fixture.raft();
        for (int i = 0; i < TRIES; i++) {
            if (!raft.lead(fixture.patience())) {
                return Verdict.wrong("It did not respond to the heartbeats and the first append of a leader.");
            }
            long strays = raft.first().strays();
            boolean areTaken = raft.append(APPENDS, 1, APPENDS, fixture.patience());
            if (raft.first().strays() == strays) {
                if (raft.refusals() > 0) {
                    return Verdict.wrong(
                            "It refused appends that came in their order, as if one before them were missing.");
                }
                if (areTaken) {
                    return Verdict.right("It took " + APPENDS + " appends in their order.");
                }
            }
        }
        return Verdict.notSeen(BUSY);
    }

    static Verdict proposals(NodeFixture fixture) throws InterruptedException {
        SimulatedRaft raft = fixture.raft();
        Duration patience = fixture.patience();
        if (!raft.lead(patience)) {
            return Verdict.notSeen(NO_RESPONSE);
        }
        if (!raft.fallSilent(patience)) {
            return Verdict.notSeen("Its leader was silent, and it did not ask for votes. So it always had a leader.");
        }
        long before = fixture.handedOver();
        raft.propose();
        if (!raft.await(patience, () -> fixture.handedOver() > before)) {
            return Verdict.notSeen("It read no messages.");
        }
        return raft.lead(patience)
                ? Verdict.right("It got a proposal while there was no leader, and then followed a new leader.")
                : Verdict.wrong(
                        "It got a proposal while there was no leader. Then it did not respond to a new leader.");
    }

    static Verdict unreachable(NodeFixture fixture) throws InterruptedException {
        SimulatedRaft raft = fixture.raft();
        for (int i = 0; i < TRIES; i++) {
            if (!raft.lead(fixture.patience())) {
                return Verdict.notSeen(NO_RESPONSE);
            }
            long last = raft.lastIndex();
            // A new leader begins with an entry.
            if (!raft.follow(Follower.GOOD, fixture.patience()) || !isExtended(raft, last, fixture.patience())) {
                return Verdict.notSeen(NO_LEADER);
            }
            long term = raft.term();
            Verdict verdict = afterABreak(fixture);
            if (raft.term() == term) {
                return verdict;
            }
        }
        return Verdict.notSeen(BUSY);
    }

    /** The node leads. Loses an entry on its way to the first peer, with the connection that had it. */
    private static Verdict afterABreak(NodeFixture fixture) throws InterruptedException {
        SimulatedRaft raft = fixture.raft();
        Duration patience = fixture.patience();
        if (!isProposed(raft, patience)) {
            return Verdict.notSeen("It takes no proposals of its peers, so there was nothing that could be lost.");
        }
        long match = raft.lastIndex();
        raft.become(Follower.SILENT);
        if (!isProposed(raft, patience) || !raft.await(patience, () -> raft.committed() > match)) {
            return Verdict.notSeen("It did not replicate an entry to both peers.");
        }
        NodeRequests requests = fixture.requests();
        int before = requests.count(Kind.SEND);
        requests.cut(Kind.SEND);
        if (!requests.await(patience, () -> requests.count(Kind.SEND) > before)) {
            return Verdict.notSeen(
                    "The connection of its " + Kind.SEND + " broke, and it did not make that request again.");
        }
        raft.become(Follower.SILENT);
        if (!raft.await(patience, () -> raft.heartbeats() >= HEARTBEATS)) {
            return Verdict.notSeen("It sent no heartbeats.");
        }
        raft.become(Follower.DEAF);
        if (!raft.await(patience, () -> !raft.toFirst().isEmpty())) {
            return Verdict.wrong("A connection broke, and an entry was lost in it. It did not send that entry again.");
        }
        return raft.toFirst().get(0).getIndex() <= match
                ? Verdict.right("A connection broke, and an entry was lost in it. It sent that entry again.")
                : Verdict.wrong(
                        "A connection broke, and an entry was lost in it. It went on after that entry, as if the"
                                + " follower had it.");
    }

    /** Lets the node append an entry. Returns whether it has sent it to the peers. */
    private static boolean isProposed(SimulatedRaft raft, Duration patience) throws InterruptedException {
        long last = raft.lastIndex();
        raft.propose();
        return isExtended(raft, last, patience);
    }

    /** Waits until the node has sent an entry after the given one, to the first peer too. */
    private static boolean isExtended(SimulatedRaft raft, long last, Duration patience) throws InterruptedException {
        return raft.await(
                patience,
                () -> raft.lastIndex() > last
                        && raft.toFirst().stream().anyMatch(each -> each.getIndex() + each.getEntriesCount() > last));
    }

    static Verdict snapshot(NodeFixture fixture) throws InterruptedException {
        SimulatedRaft raft = fixture.raft();
        Duration patience = fixture.patience();
        long last = raft.lastIndex() + fixture.entries();
        for (int i = 0; i < TRIES; i++) {
            if (!raft.lead(patience)) {
                return Verdict.notSeen(NO_RESPONSE);
            }
            if (!raft.append(last - raft.lastIndex(), ENTRIES_OF_A_MESSAGE, ENTRIES_AT_ONCE, patience)) {
                continue;
            }
            if (!raft.follow(Follower.EMPTY, patience)) {
                return Verdict.notSeen(NO_LEADER);
            }
            if (!raft.await(patience, () -> raft.toFirst().stream().anyMatch(RaftChecks::isSnapshot))) {
                return Verdict.notSeen(
                        "It sent no snapshot to a follower without a log. Does its log still begin with the"
                                + " first entry? Then choose more " + VerifyNodeCommand.ENTRIES + ".");
            }
            long term = raft.term();
            raft.become(Follower.EMPTY);
            fixture.restart();
            boolean isSentMore = raft.await(patience, () -> !raft.toFirst().isEmpty());
            // A new leader begins anew with each follower.
            if (raft.term() == term) {
                return isSentMore
                        ? Verdict.right("The sidecar was started again while it sent a snapshot, and the node sent the"
                                + " follower more.")
                        : Verdict.wrong(
                                "The sidecar was started again while it sent a snapshot. After that, the node sent"
                                        + " the follower only heartbeats.");
            }
        }
        return Verdict.notSeen(BUSY);
    }

    private static boolean isSnapshot(Message message) {
        return message.getType() == MessageType.MsgSnap;
    }
}
