package dev.rafthttp.cli.verify;

import dev.rafthttp.cli.verify.NodeRequests.Kind;
import dev.rafthttp.cli.verify.SimulatedCluster.Follower;
import java.time.Duration;
import java.util.Optional;

/** Checks the rules that can be verified by observing the node's Raft messages. */
final class RaftChecks {
    static final String NO_RESPONSE = "The node did not respond to the leader.";
    static final String NO_LEADER = "The node did not become leader although its peers voted for it.";
    static final String BUSY =
            "Repeated elections or lost connections disrupted the check; the machine may be overloaded.";

    /** Maximum attempts per check. A check is retried if an election occurs while it runs. */
    static final int ATTEMPTS = 4;

    private static final int APPENDS = 300;

    /**
     * Number of heartbeats to wait for after injecting a message loss. This allows time for any messages still in
     * flight on the old connection to arrive.
     */
    private static final int HEARTBEATS = 3;

    /** Injects a message loss that the node must report to Raft. */
    @FunctionalInterface
    private interface Loss {
        /** Injects the loss. Returns the reason to skip the check, or empty on success. */
        Optional<String> inject(NodeFixture fixture) throws InterruptedException;
    }

    private RaftChecks() {}

    static Verdict order(NodeFixture fixture) throws InterruptedException {
        SimulatedCluster cluster = fixture.cluster();
        for (int i = 0; i < ATTEMPTS; i++) {
            if (!cluster.lead(fixture.timeout())) {
                return Verdict.failed("The node did not respond to the leader's heartbeats and first append.");
            }
            long lostOrReorderedMessages = cluster.first().lostOrReorderedMessages();
            boolean accepted = cluster.append(APPENDS, 1, APPENDS, fixture.timeout());
            if (cluster.first().lostOrReorderedMessages() == lostOrReorderedMessages) {
                if (cluster.rejections() > 0) {
                    return Verdict.failed("The node rejected appends that were delivered in order.");
                }
                if (accepted) {
                    return Verdict.passed("The node accepted " + APPENDS + " appends in order.");
                }
            }
        }
        return Verdict.skipped(BUSY);
    }

    static Verdict proposals(NodeFixture fixture) throws InterruptedException {
        Optional<String> skipReason = proposeWithoutLeader(fixture);
        if (skipReason.isPresent()) {
            return Verdict.skipped(skipReason.get());
        }
        return fixture.cluster().lead(fixture.timeout())
                ? Verdict.passed("The node followed a new leader while a proposal was pending.")
                : Verdict.failed("The node ignored a new leader while a proposal was pending.");
    }

    static Verdict stale(NodeFixture fixture) throws InterruptedException {
        SimulatedCluster cluster = fixture.cluster();
        Optional<String> skipReason = proposeWithoutLeader(fixture);
        if (skipReason.isPresent()) {
            return Verdict.skipped(skipReason.get());
        }
        int before = cluster.proposals();
        if (!fixture.requests().abortAndAwaitRetry(Kind.READ, fixture.timeout()) || !cluster.lead(fixture.timeout())) {
            return Verdict.skipped(notRepeated(Kind.READ));
        }
        cluster.observe();
        return cluster.proposals() == before
                ? Verdict.passed("The node did not forward a proposal from an earlier session.")
                : Verdict.failed("The node forwarded a proposal from an earlier session to a new leader.");
    }

    /** Delivers a proposal while the node has no leader. Returns the reason to skip the check, or empty on success. */
    private static Optional<String> proposeWithoutLeader(NodeFixture fixture) throws InterruptedException {
        SimulatedCluster cluster = fixture.cluster();
        if (!cluster.lead(fixture.timeout())) {
            return Optional.of(NO_RESPONSE);
        }
        if (!cluster.fallSilent(fixture.timeout())) {
            return Optional.of("The node did not start an election after losing the leader.");
        }
        long before = fixture.delivered();
        cluster.propose();
        if (!cluster.await(fixture.timeout(), () -> fixture.delivered() > before)) {
            return Optional.of("The node did not read any messages.");
        }
        // Wait a little longer, because the proposal may still be in the node's socket buffer.
        cluster.observe();
        return Optional.empty();
    }

    static Verdict unreachable(NodeFixture fixture) throws InterruptedException {
        return resends(
                fixture,
                "after its connection to the sidecar was aborted",
                each -> each.requests().abortAndAwaitRetry(Kind.SEND, each.timeout())
                        ? Optional.empty()
                        : Optional.of(notRepeated(Kind.SEND)));
    }

    static Verdict drops(NodeFixture fixture) throws InterruptedException {
        return resends(fixture, "after a follower was reported unreachable", each -> {
            each.cluster().first().close();
            each.cluster().observe();
            each.cluster().first().start();
            return Optional.empty();
        });
    }

    static String notRepeated(Kind kind) {
        return "The node did not open a streaming " + kind + " request, or did not retry it.";
    }

    private static Verdict resends(NodeFixture fixture, String description, Loss loss) throws InterruptedException {
        SimulatedCluster cluster = fixture.cluster();
        for (int i = 0; i < ATTEMPTS; i++) {
            if (!cluster.lead(fixture.timeout())) {
                return Verdict.skipped(NO_RESPONSE);
            }
            long last = cluster.lastIndex();
            // Wait for the entry that a new leader appends at the start of its term.
            if (!cluster.follow(Follower.GOOD, fixture.timeout())
                    || !awaitEntryAfter(cluster, last, fixture.timeout())) {
                return Verdict.skipped(NO_LEADER);
            }
            long term = cluster.term();
            Verdict verdict = afterLoss(fixture, description, loss);
            if (cluster.term() == term) {
                return verdict;
            }
        }
        return Verdict.skipped(BUSY);
    }

    /**
     * Makes the first peer ignore an entry, injects the loss, and checks that the node resends the entry. The node must
     * be the leader.
     */
    private static Verdict afterLoss(NodeFixture fixture, String description, Loss loss) throws InterruptedException {
        SimulatedCluster cluster = fixture.cluster();
        Duration timeout = fixture.timeout();
        if (!proposeAndAwaitReplication(cluster, timeout)) {
            return Verdict.skipped("The node does not accept forwarded proposals, which this check requires.");
        }
        long match = cluster.lastIndex();
        cluster.become(Follower.SILENT);
        if (!proposeAndAwaitReplication(cluster, timeout)
                || !cluster.await(timeout, () -> cluster.committed() > match)) {
            return Verdict.skipped("The node did not replicate an entry to both peers.");
        }
        Optional<String> skipReason = loss.inject(fixture);
        if (skipReason.isPresent()) {
            return Verdict.skipped(skipReason.get());
        }
        cluster.become(Follower.SILENT);
        if (!cluster.await(timeout, () -> cluster.heartbeats() >= HEARTBEATS)) {
            return Verdict.skipped("The node sent no heartbeats.");
        }
        cluster.become(Follower.HEARTBEATS_ONLY);
        if (!cluster.await(timeout, () -> !cluster.toFirst().isEmpty())) {
            return Verdict.failed("The node did not resend a lost entry " + description + ".");
        }
        return cluster.toFirst().get(0).getIndex() <= match
                ? Verdict.passed("The node resent a lost entry " + description + ".")
                : Verdict.failed("The node skipped a lost entry instead of resending it " + description + ".");
    }

    /** Proposes an entry to the node. Returns true if the node replicates it in time. */
    private static boolean proposeAndAwaitReplication(SimulatedCluster cluster, Duration timeout)
            throws InterruptedException {
        long last = cluster.lastIndex();
        cluster.propose();
        return awaitEntryAfter(cluster, last, timeout);
    }

    /** Waits until the node has sent an entry beyond index {@code last} to the first peer. */
    private static boolean awaitEntryAfter(SimulatedCluster cluster, long last, Duration timeout)
            throws InterruptedException {
        return cluster.await(
                timeout,
                () -> cluster.lastIndex() > last
                        && cluster.toFirst().stream()
                                .anyMatch(each -> each.getIndex() + each.getEntriesCount() > last));
    }
}
