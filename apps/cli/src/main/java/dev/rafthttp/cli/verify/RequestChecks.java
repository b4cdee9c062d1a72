package dev.rafthttp.cli.verify;

import dev.rafthttp.cli.verify.NodeRequests.Kind;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;

/** Tries the rules whose effect shows in the node's requests to its sidecar. */
final class RequestChecks {
    /** Longer than the pause before a client connects again, and than a leader is without a heartbeat. */
    private static final Duration SILENCE = Duration.ofSeconds(3);

    private RequestChecks() {}

    static Verdict identity(NodeFixture fixture) {
        return fixture.requests().isKnownBeforeSending()
                ? Verdict.right("It asked for the member and the cluster of the sidecar before it sent a message.")
                : Verdict.wrong("It sent messages, and had not asked for " + Kind.STATUS + " before.");
    }

    static Verdict reconnect(NodeFixture fixture) throws InterruptedException {
        if (!fixture.raft().lead(fixture.patience())) {
            return Verdict.notSeen(RaftChecks.NO_RESPONSE);
        }
        NodeRequests requests = fixture.requests();
        List<Kind> broken = new ArrayList<>();
        for (Kind kind : List.of(Kind.SEND, Kind.READ, Kind.EVENTS)) {
            if (requests.isOpen(kind)) {
                int before = requests.count(kind);
                requests.cut(kind);
                if (!requests.await(fixture.patience(), () -> requests.count(kind) > before)) {
                    return Verdict.wrong(
                            "The connection of its " + kind + " broke, and it did not make that request again.");
                }
                broken.add(kind);
            }
        }
        if (broken.isEmpty()) {
            return Verdict.notSeen("It has no long request whose connection could break.");
        }
        return fixture.raft().lead(fixture.patience())
                ? Verdict.right("The connections of these requests broke, and it made them again: "
                        + broken.stream().map(Kind::toString).collect(Collectors.joining(", ")) + ".")
                : Verdict.wrong(
                        "Its connections broke. It made its requests again, but has not responded to its leader since.");
    }

    static Verdict peers(NodeFixture fixture) throws InterruptedException {
        NodeRequests requests = fixture.requests();
        int before = requests.count(Kind.PEERS);
        if (before == 0) {
            return Verdict.notSeen("It sets no peers. So its sidecar must have all of them in its options.");
        }
        fixture.restart();
        return requests.await(fixture.patience(), () -> requests.count(Kind.PEERS) > before)
                ? Verdict.right("The sidecar was started again, and it set its peers again.")
                : Verdict.wrong("It had set its peers. The sidecar was started again, and it did not set them again.");
    }

    static Verdict removal(NodeFixture fixture) throws InterruptedException {
        SimulatedRaft raft = fixture.raft();
        // As the leader it sends heartbeats all the time, so that its silence means something.
        boolean isLeading =
                raft.lead(fixture.patience()) && raft.follow(SimulatedRaft.Follower.GOOD, fixture.patience());
        long start = System.nanoTime();
        if (!isLeading && !raft.await(fixture.patience(), () -> raft.lastNanos() > start)) {
            return Verdict.notSeen("It sent nothing before its member was removed.");
        }
        raft.first().removeNode();
        // A node that only falls silent may do so at any time.
        boolean isGone =
                raft.await(fixture.patience(), () -> !fixture.requests().isOpen() && isSilent(fixture));
        return isGone || isSilent(fixture)
                ? Verdict.right("Its member was removed from the cluster, and it sent nothing more.")
                : Verdict.wrong("Its member was removed from the cluster, which " + Kind.EVENTS
                        + " tells. It went on sending messages.");
    }

    private static boolean isSilent(NodeFixture fixture) {
        long last = Math.max(fixture.raft().lastNanos(), fixture.requests().lastNanos());
        return System.nanoTime() - last > SILENCE.toNanos();
    }
}
