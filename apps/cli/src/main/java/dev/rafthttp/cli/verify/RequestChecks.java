package dev.rafthttp.cli.verify;

import dev.rafthttp.cli.verify.NodeRequests.Kind;
import java.time.Duration;
import java.util.Collection;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Checks for rules that are observable in the node's API requests. */
final class RequestChecks {
    /** Must exceed both the client's reconnect backoff and the leader's heartbeat interval. */
    private static final Duration SILENCE = Duration.ofSeconds(3);

    /** Enough failures that the leader sends heartbeats before the peer update succeeds. */
    private static final int FAILED_PEER_UPDATES = 3;

    private RequestChecks() {}

    static Verdict identity(NodeFixture fixture) {
        return fixture.requests().isKnownBeforeSending()
                ? Verdict.passed("It requested the sidecar's status before it sent a message.")
                : Verdict.failed("It sent messages before any " + Kind.STATUS + ".");
    }

    static Verdict reconnect(NodeFixture fixture) throws InterruptedException {
        if (!fixture.cluster().lead(fixture.timeout())) {
            return Verdict.skipped(RaftChecks.NO_RESPONSE);
        }
        List<Kind> open = openRequests(fixture);
        for (Kind kind : open) {
            if (!fixture.requests().cutAndAwait(kind, fixture.timeout())) {
                return Verdict.failed("It did not repeat " + kind + " when the connection broke.");
            }
            if (!fixture.cluster().lead(fixture.timeout())) {
                return Verdict.failed("It repeated " + kind + ", but no longer responds to its leader.");
            }
        }
        return open.isEmpty()
                ? Verdict.skipped("It has no long request.")
                : Verdict.passed("It repeated these requests when their connections broke: " + names(open) + ".");
    }

    static Verdict session(NodeFixture fixture) throws InterruptedException {
        if (!fixture.cluster().lead(fixture.timeout())) {
            return Verdict.skipped(RaftChecks.NO_RESPONSE);
        }
        NodeRequests requests = fixture.requests();
        Map<Kind, Integer> before = new EnumMap<>(Kind.class);
        openRequests(fixture).forEach(kind -> before.put(kind, requests.count(kind)));
        if (!requests.cutAndAwait(Kind.EVENTS, fixture.timeout())) {
            return Verdict.skipped(RaftChecks.notRepeated(Kind.EVENTS));
        }
        boolean areRepeated = requests.await(fixture.timeout(), () -> {
            before.entrySet().removeIf(each -> requests.count(each.getKey()) > each.getValue());
            return before.isEmpty();
        });
        return areRepeated
                ? Verdict.passed("It repeated all its requests when " + Kind.EVENTS + " broke.")
                : Verdict.failed(Kind.EVENTS + " broke, and it did not repeat " + names(before.keySet()) + ".");
    }

    static Verdict invalid(NodeFixture fixture) throws InterruptedException {
        if (!fixture.cluster().lead(fixture.timeout())) {
            return Verdict.skipped(RaftChecks.NO_RESPONSE);
        }
        NodeRequests requests = fixture.requests();
        int sessions = requests.count(Kind.READ);
        if (!requests.deliverInvalidFrame(fixture.timeout())) {
            return Verdict.skipped("It does not read frames from " + Kind.READ + ".");
        }
        return fixture.cluster().lead(fixture.timeout()) && requests.count(Kind.READ) == sessions + 1
                ? Verdict.passed("It skipped an invalid message, and responded to the next ones.")
                : Verdict.failed("It stopped reading its response after an invalid message.");
    }

    private static List<Kind> openRequests(NodeFixture fixture) {
        return Stream.of(Kind.SEND, Kind.READ, Kind.READ_SNAPSHOTS, Kind.EVENTS)
                .filter(fixture.requests()::isOpen)
                .toList();
    }

    private static String names(Collection<Kind> kinds) {
        return kinds.stream().map(Kind::toString).collect(Collectors.joining(", "));
    }

    static Verdict peers(NodeFixture fixture) throws InterruptedException {
        NodeRequests requests = fixture.requests();
        SimulatedCluster cluster = fixture.cluster();
        if (requests.count(Kind.PEERS) == 0) {
            return Verdict.skipped("It sets no peers, so the sidecar's options must list them.");
        }
        if (!cluster.lead(fixture.timeout())) {
            return Verdict.skipped(RaftChecks.NO_RESPONSE);
        }
        // Make the node the leader, so that it has messages to send while the sidecar has no peers.
        if (!cluster.follow(SimulatedCluster.Follower.GOOD, fixture.timeout())) {
            return Verdict.skipped(RaftChecks.NO_LEADER);
        }
        int before = requests.count(Kind.PEERS);
        requests.failPeerUpdates(FAILED_PEER_UPDATES);
        fixture.restartWithoutPeers();
        if (!requests.await(fixture.timeout(), () -> requests.count(Kind.PEERS) > before + FAILED_PEER_UPDATES)) {
            boolean hasTried = requests.count(Kind.PEERS) > before;
            requests.failPeerUpdates(0);
            fixture.restart();
            return Verdict.failed(
                    hasTried
                            ? "It did not retry " + Kind.PEERS + " after status 500."
                            : "It did not set its peers again after a sidecar restart.");
        }
        return fixture.sentToUnknownPeers() == 0
                ? Verdict.passed("It set its peers again after a sidecar restart, and retried after status 500.")
                : Verdict.failed("It sent messages to its peers before the sidecar had them.");
    }

    static Verdict removal(NodeFixture fixture) throws InterruptedException {
        SimulatedCluster cluster = fixture.cluster();
        // A leader sends heartbeats continuously, so silence shows that it has stopped.
        boolean isLeading =
                cluster.lead(fixture.timeout()) && cluster.follow(SimulatedCluster.Follower.GOOD, fixture.timeout());
        long start = System.nanoTime();
        if (!isLeading && !cluster.await(fixture.timeout(), () -> cluster.lastNanos() > start)) {
            return Verdict.skipped("It sent nothing before its member was removed.");
        }
        cluster.first().removeNode();
        // Waits for the node to disconnect. A node that stays connected passes if it is silent at the timeout.
        boolean isGone =
                cluster.await(fixture.timeout(), () -> !fixture.requests().isOpen() && isSilent(fixture));
        return isGone || isSilent(fixture)
                ? Verdict.passed("Its member was removed from the cluster, and it sent nothing more.")
                : Verdict.failed("Its member was removed from the cluster, and it kept sending.");
    }

    private static boolean isSilent(NodeFixture fixture) {
        long last = Math.max(fixture.cluster().lastNanos(), fixture.requests().lastNanos());
        return System.nanoTime() - last > SILENCE.toNanos();
    }
}
