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
                ? Verdict.passed("It asked for the member and the cluster of the sidecar before it sent a message.")
                : Verdict.failed("It sent messages, and had not asked for " + Kind.STATUS + " before.");
    }

    static Verdict reconnect(NodeFixture fixture) throws InterruptedException {
        if (!fixture.cluster().lead(fixture.timeout())) {
            return Verdict.skipped(RaftChecks.NO_RESPONSE);
        }
        NodeRequests requests = fixture.requests();
        List<Kind> broken = new ArrayList<>();
        for (Kind kind : List.of(Kind.SEND, Kind.READ, Kind.EVENTS)) {
            if (requests.isOpen(kind)) {
                int before = requests.count(kind);
                requests.cut(kind);
                if (!requests.await(fixture.timeout(), () -> requests.count(kind) > before)) {
                    return Verdict.failed(
                            "The connection of its " + kind + " broke, and it did not make that request again.");
                }
                broken.add(kind);
            }
        }
        if (broken.isEmpty()) {
            return Verdict.skipped("It has no long request whose connection could break.");
        }
        return fixture.cluster().lead(fixture.timeout())
                ? Verdict.passed("The connections of these requests broke, and it made them again: "
                        + broken.stream().map(Kind::toString).collect(Collectors.joining(", ")) + ".")
                : Verdict.failed(
                        "Its connections broke. It made its requests again, but has not responded to its leader since.");
    }

    static Verdict peers(NodeFixture fixture) throws InterruptedException {
        NodeRequests requests = fixture.requests();
        int before = requests.count(Kind.PEERS);
        if (before == 0) {
            return Verdict.skipped("It sets no peers. So its sidecar must have all of them in its options.");
        }
        fixture.restart();
        return requests.await(fixture.timeout(), () -> requests.count(Kind.PEERS) > before)
                ? Verdict.passed("The sidecar was started again, and it set its peers again.")
                : Verdict.failed("It had set its peers. The sidecar was started again, and it did not set them again.");
    }

    static Verdict removal(NodeFixture fixture) throws InterruptedException {
        SimulatedCluster cluster = fixture.cluster();
        // As the leader it sends heartbeats all the time, so that its silence means something.
        boolean isLeading =
                cluster.lead(fixture.timeout()) && cluster.follow(SimulatedCluster.Follower.GOOD, fixture.timeout());
        long start = System.nanoTime();
        if (!isLeading && !cluster.await(fixture.timeout(), () -> cluster.lastNanos() > start)) {
            return Verdict.skipped("It sent nothing before its member was removed.");
        }
        cluster.first().removeNode();
        // A node that only falls silent may do so at any time.
        boolean isGone =
                cluster.await(fixture.timeout(), () -> !fixture.requests().isOpen() && isSilent(fixture));
        return isGone || isSilent(fixture)
                ? Verdict.passed("Its member was removed from the cluster, and it sent nothing more.")
                : Verdict.failed("Its member was removed from the cluster, which " + Kind.EVENTS
                        + " tells. It went on sending messages.");
    }

    private static boolean isSilent(NodeFixture fixture) {
        long last = Math.max(fixture.cluster().lastNanos(), fixture.requests().lastNanos());
        return System.nanoTime() - last > SILENCE.toNanos();
    }
}
