package dev.rafthttp.cli.verify;

import dev.rafthttp.cli.verify.NodeRequests.Kind;
import dev.rafthttp.cli.verify.SimulatedCluster.Follower;
import java.time.Duration;
import java.util.Optional;

/** Checks for rules that are observable in the node's Raft messages. */
final class RaftChecks {
    static final String NO_RESPONSE = "It does not respond to its leader.";
    static final String NO_LEADER = "It was not elected, although its peers voted for it.";
    static final String BUSY = "Connections or leaderships were lost repeatedly. Is the machine too busy?";

    /** Maximum attempts per check. A check is retried if an election occurs while it runs. */
    static final int ATTEMPTS = 4;

    private static final int APPENDS = 300;

    /** Number of heartbeats to wait for, so that messages in flight on the old connection have arrived. */
    private static final int HEARTBEATS = 3;

    /** Injects a message loss that the node must report to Raft. */
    @FunctionalInterface
    private interface Loss {
        /** Injects the loss. Returns the reason to skip the check, or empty on success. */
        Optional<String> cause(NodeFixture fixture) throws InterruptedException;
    }

    private RaftChecks() {}

    static Verdict order(NodeFixture fixture) throws InterruptedException {
        SimulatedCluster cluster = fixture.cluster();
        for (int i = 0; i < ATTEMPTS; i++) {
            if (!cluster.lead(fixture.timeout())) {
                return Verdict.failed("It did not respond to the heartbeats and the first append of a leader.");
            }
            long irregularMessages = cluster.first().irregularMessages();
            boolean areAccepted = cluster.append(APPENDS, 1, APPENDS, fixture.timeout());
            if (cluster.first().irregularMessages() == irregularMessages) {
                if (cluster.rejections() > 0) {
                    return Verdict.failed(
                            "It rejected appends that arrived in order, as if an earlier one were missing.");
                }
                if (areAccepted) {
                    return Verdict.passed("It accepted " + APPENDS + " appends in order.");
                }
            }
        }
        return Verdict.skipped(BUSY);
    }

    static Verdict proposals(NodeFixture fixture) throws InterruptedException {
        Optional<String> obstacle = proposeWithoutLeader(fixture);
        if (obstacle.isPresent()) {
            return Verdict.skipped(obstacle.get());
        }
        return fixture.cluster().lead(fixture.timeout())
                ? Verdict.passed("It received a proposal without a leader, and then followed a new leader.")
                : Verdict.failed("It received a proposal without a leader, and then ignored a new leader.");
    }

    static Verdict stale(NodeFixture fixture) throws InterruptedException {
        SimulatedCluster cluster = fixture.cluster();
        Optional<String> obstacle = proposeWithoutLeader(fixture);
        if (obstacle.isPresent()) {
            return Verdict.skipped(obstacle.get());
        }
        int before = cluster.proposals();
        if (!fixture.requests().cutAndAwait(Kind.READ, fixture.timeout()) || !cluster.lead(fixture.timeout())) {
            return Verdict.skipped(notRepeated(Kind.READ));
        }
        cluster.observe();
        return cluster.proposals() == before
                ? Verdict.passed("It did not forward a proposal from an earlier session.")
                : Verdict.failed("It forwarded a proposal from an earlier session to a new leader.");
    }

    /** Delivers a proposal while the node has no leader. Returns the reason to skip the check, or empty on success. */
    private static Optional<String> proposeWithoutLeader(NodeFixture fixture) throws InterruptedException {
        SimulatedCluster cluster = fixture.cluster();
        if (!cluster.lead(fixture.timeout())) {
            return Optional.of(NO_RESPONSE);
        }
        if (!cluster.fallSilent(fixture.timeout())) {
            return Optional.of("It did not ask for votes when its leader was silent.");
        }
        long before = fixture.handedOver();
        cluster.propose();
        if (!cluster.await(fixture.timeout(), () -> fixture.handedOver() > before)) {
            return Optional.of("It read no messages.");
        }
        // The proposal may still be in the node's socket buffer.
        cluster.observe();
        return Optional.empty();
    }

    static Verdict unreachable(NodeFixture fixture) throws InterruptedException {
        return resends(
                fixture,
                "An entry was lost with its connection to the sidecar",
                each -> each.requests().cutAndAwait(Kind.SEND, each.timeout())
                        ? Optional.empty()
                        : Optional.of(notRepeated(Kind.SEND)));
    }

    static Verdict drops(NodeFixture fixture) throws InterruptedException {
        return resends(fixture, "The sidecar reported a follower as unreachable", each -> {
            each.cluster().first().close();
            each.cluster().observe();
            each.cluster().first().start();
            return Optional.empty();
        });
    }

    static String notRepeated(Kind kind) {
        return "It has no long " + kind + ", or did not recover when that broke.";
    }

    private static Verdict resends(NodeFixture fixture, String description, Loss loss) throws InterruptedException {
        SimulatedCluster cluster = fixture.cluster();
        for (int i = 0; i < ATTEMPTS; i++) {
            if (!cluster.lead(fixture.timeout())) {
                return Verdict.skipped(NO_RESPONSE);
            }
            long last = cluster.lastIndex();
            // A new leader appends an entry at the start of its term.
            if (!cluster.follow(Follower.GOOD, fixture.timeout()) || !isExtended(cluster, last, fixture.timeout())) {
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

    /** Makes the first peer ignore an entry, injects the loss, and checks for a resend. The node must be the leader. */
    private static Verdict afterLoss(NodeFixture fixture, String description, Loss loss) throws InterruptedException {
        SimulatedCluster cluster = fixture.cluster();
        Duration timeout = fixture.timeout();
        if (!isProposed(cluster, timeout)) {
            return Verdict.skipped("It accepts no forwarded proposals, so no entry could be lost.");
        }
        long match = cluster.lastIndex();
        cluster.become(Follower.SILENT);
        if (!isProposed(cluster, timeout) || !cluster.await(timeout, () -> cluster.committed() > match)) {
            return Verdict.skipped("It did not replicate an entry to both peers.");
        }
        Optional<String> obstacle = loss.cause(fixture);
        if (obstacle.isPresent()) {
            return Verdict.skipped(obstacle.get());
        }
        cluster.become(Follower.SILENT);
        if (!cluster.await(timeout, () -> cluster.heartbeats() >= HEARTBEATS)) {
            return Verdict.skipped("It sent no heartbeats.");
        }
        cluster.become(Follower.HEARTBEATS_ONLY);
        if (!cluster.await(timeout, () -> !cluster.toFirst().isEmpty())) {
            return Verdict.failed(description + ", and it did not resend the entry.");
        }
        return cluster.toFirst().get(0).getIndex() <= match
                ? Verdict.passed(description + ", and it resent the entry.")
                : Verdict.failed(description + ", and it continued as if the follower had the entry.");
    }

    /** Proposes an entry to the node. Returns true if the node replicates it in time. */
    private static boolean isProposed(SimulatedCluster cluster, Duration timeout) throws InterruptedException {
        long last = cluster.lastIndex();
        cluster.propose();
        return isExtended(cluster, last, timeout);
    }

    /** Waits until the node has sent an entry beyond index {@code last} to the first peer. */
    private static boolean isExtended(SimulatedCluster cluster, long last, Duration timeout)
            throws InterruptedException {
        return cluster.await(
                timeout,
                () -> cluster.lastIndex() > last
                        && cluster.toFirst().stream()
                                .anyMatch(each -> each.getIndex() + each.getEntriesCount() > last));
    }
}
