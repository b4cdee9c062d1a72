package dev.rafthttp.cli.verify;

import dev.rafthttp.cli.verify.NodeRequests.Kind;
import java.time.Duration;
import java.util.Collection;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Checks the rules that can be verified by observing the node's API requests. */
final class RequestChecks {
    /**
     * How long the node must be silent before it is considered stopped. Must exceed both the client's reconnect backoff
     * and the leader's heartbeat interval.
     */
    private static final Duration SILENCE_THRESHOLD = Duration.ofSeconds(3);

    /**
     * Number of peer updates to fail. This delays the first successful update long enough for the leader to send
     * heartbeats in the meantime.
     */
    private static final int FAILED_PEER_UPDATES = 3;

    private RequestChecks() {}

    static Verdict identity(NodeFixture fixture) {
        return fixture.requests().requestedStatusFirst()
                ? Verdict.passed("The node requested the sidecar status before sending messages.")
                : Verdict.failed("The node sent messages before requesting " + Kind.STATUS + ".");
    }

    static Verdict reconnect(NodeFixture fixture) throws InterruptedException {
        if (!fixture.cluster().lead(fixture.timeout())) {
            return Verdict.skipped(RaftChecks.NO_RESPONSE);
        }
        List<Kind> open = openRequests(fixture);
        for (Kind kind : open) {
            if (!fixture.requests().abortAndAwaitRetry(kind, fixture.timeout())) {
                return Verdict.failed("The node did not retry " + kind + " after its connection was aborted.");
            }
            if (!fixture.cluster().lead(fixture.timeout())) {
                return Verdict.failed("The node retried " + kind + " but stopped responding to the leader.");
            }
        }
        return open.isEmpty()
                ? Verdict.skipped("The node did not open any streaming requests.")
                : Verdict.passed("The node retried each aborted request: " + names(open) + ".");
    }

    static Verdict session(NodeFixture fixture) throws InterruptedException {
        if (!fixture.cluster().lead(fixture.timeout())) {
            return Verdict.skipped(RaftChecks.NO_RESPONSE);
        }
        NodeRequests requests = fixture.requests();
        Map<Kind, Integer> before = new EnumMap<>(Kind.class);
        openRequests(fixture).forEach(kind -> before.put(kind, requests.count(kind)));
        if (!requests.abortAndAwaitRetry(Kind.EVENTS, fixture.timeout())) {
            return Verdict.skipped(RaftChecks.notRepeated(Kind.EVENTS));
        }
        boolean allRetried = requests.await(fixture.timeout(), () -> {
            before.entrySet().removeIf(each -> requests.count(each.getKey()) > each.getValue());
            return before.isEmpty();
        });
        return allRetried
                ? Verdict.passed("The node reopened all requests after " + Kind.EVENTS + " was aborted.")
                : Verdict.failed("The node did not reopen " + names(before.keySet()) + " after " + Kind.EVENTS
                        + " was aborted.");
    }

    static Verdict invalid(NodeFixture fixture) throws InterruptedException {
        if (!fixture.cluster().lead(fixture.timeout())) {
            return Verdict.skipped(RaftChecks.NO_RESPONSE);
        }
        NodeRequests requests = fixture.requests();
        int sessions = requests.count(Kind.READ);
        if (!requests.deliverInvalidFrame(fixture.timeout())) {
            return Verdict.skipped("The node does not read frames from " + Kind.READ + ".");
        }
        return fixture.cluster().lead(fixture.timeout()) && requests.count(Kind.READ) == sessions + 1
                ? Verdict.passed("The node skipped an invalid message and processed subsequent messages.")
                : Verdict.failed("The node stopped reading after it received an invalid message.");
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
            return Verdict.skipped("The node does not set peers through the API.");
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
            boolean attempted = requests.count(Kind.PEERS) > before;
            requests.failPeerUpdates(0);
            fixture.restart();
            return Verdict.failed(
                    attempted
                            ? "The node did not retry " + Kind.PEERS + " after an HTTP 500 response."
                            : "The node did not restore its peers after a sidecar restart.");
        }
        return fixture.sentToUnknownPeers() == 0
                ? Verdict.passed("The node restored its peers after a sidecar restart and retried on HTTP 500.")
                : Verdict.failed("The node sent messages before its peer update succeeded.");
    }

    static Verdict removal(NodeFixture fixture) throws InterruptedException {
        SimulatedCluster cluster = fixture.cluster();
        // Make the node the leader. A leader sends heartbeats continuously, so silence proves that it has stopped.
        boolean isLeading =
                cluster.lead(fixture.timeout()) && cluster.follow(SimulatedCluster.Follower.GOOD, fixture.timeout());
        long start = System.nanoTime();
        if (!isLeading && !cluster.await(fixture.timeout(), () -> cluster.lastNanos() > start)) {
            return Verdict.skipped("The node had already stopped sending messages before it was removed.");
        }
        cluster.first().removeNode();
        // Wait for the node to disconnect. A node that stays connected still passes if it has stopped sending by the
        // time the timeout expires.
        boolean stopped =
                cluster.await(fixture.timeout(), () -> !fixture.requests().isOpen() && isSilent(fixture));
        return stopped || isSilent(fixture)
                ? Verdict.passed("The node stopped sending messages after it was removed from the cluster.")
                : Verdict.failed("The node kept sending messages after it was removed from the cluster.");
    }

    private static boolean isSilent(NodeFixture fixture) {
        long last = Math.max(fixture.cluster().lastNanos(), fixture.requests().lastNanos());
        return System.nanoTime() - last > SILENCE_THRESHOLD.toNanos();
    }
}
