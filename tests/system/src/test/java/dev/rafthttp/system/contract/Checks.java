package dev.rafthttp.system.contract;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnknownFieldSet;
import dev.rafthttp.DropReason;
import dev.rafthttp.raftpb.MessageType;
import dev.rafthttp.session.End;
import dev.rafthttp.session.Goodbye;
import dev.rafthttp.session.Hello;
import dev.rafthttp.session.Loss;
import dev.rafthttp.session.Membership;
import dev.rafthttp.session.SnapshotOffer;
import dev.rafthttp.session.ToNode;
import dev.rafthttp.system.contract.SimulatedCluster.Follower;
import dev.rafthttp.system.contract.SimulatedSidecar.Connection;
import java.time.Duration;
import java.util.Optional;
import java.util.Set;
import java.util.function.BooleanSupplier;

/**
 * The check for each {@link Rule}. A check returns what it observed, or throws a {@link Violation} or, if it cannot
 * test its rule, {@link Inconclusive}. Not thread-safe.
 */
final class Checks {
    /** The session's timeout in both directions. */
    private static final Duration SILENCE = Duration.ofSeconds(4);

    /** How often a check is tried if elections or stalls disrupt it. */
    private static final int ATTEMPTS = 4;

    private static final int APPENDS = 300;
    private static final int ENTRIES_PER_MESSAGE = 100;
    private static final int ENTRIES_IN_FLIGHT = 2_000;
    private static final int SNAPSHOT_MIB = 8;

    /** Heartbeats to wait for after a loss, so that the node has processed it. */
    private static final int HEARTBEATS = 3;

    private final SimulatedCluster cluster;
    private final SimulatedSidecar sidecar;
    private final Duration timeout;
    private final int entries;

    /** The node broke the rule. */
    static final class Violation extends Exception {
        Violation(String observed) {
            super(observed);
        }
    }

    /** The rule could not be tested. */
    static final class Inconclusive extends Exception {
        Inconclusive(String reason) {
            super(reason);
        }
    }

    @FunctionalInterface
    interface Step {
        void run() throws Violation, Inconclusive, InterruptedException;
    }

    /**
     * @param timeout the time limit for each step of a check
     * @param entries the number of entries after which the node compacts its log
     */
    Checks(SimulatedCluster cluster, Duration timeout, int entries) {
        this.cluster = cluster;
        this.sidecar = cluster.sidecar();
        this.timeout = timeout;
        this.entries = entries;
    }

    String order() throws Violation, Inconclusive, InterruptedException {
        for (int i = 0; i < ATTEMPTS; i++) {
            int sessions = sidecar.sessions();
            require(cluster.lead(timeout), "The node did not respond to the leader's heartbeats and first append.");
            int rejections = cluster.rejections();
            boolean accepted = cluster.append(APPENDS, 1, APPENDS, timeout);
            if (sidecar.sessions() == sessions) {
                require(cluster.rejections() <= rejections, "The node rejected appends that were delivered in order.");
                if (accepted) {
                    return "The node accepted " + APPENDS + " appends in order.";
                }
            }
        }
        throw disrupted();
    }

    String unknown() throws Violation, Inconclusive, InterruptedException {
        UnknownFieldSet.Field field = UnknownFieldSet.Field.newBuilder()
                .addLengthDelimited(ByteString.copyFromUtf8("unknown"))
                .build();
        for (int i = 0; i < ATTEMPTS; i++) {
            lead();
            int sessions = sidecar.sessions();
            sidecar.write(ToNode.newBuilder()
                    .setUnknownFields(
                            UnknownFieldSet.newBuilder().addField(1000, field).build()));
            require(cluster.lead(timeout), "The node stopped responding after an unknown frame.");
            if (sidecar.sessions() == sessions) {
                return "The node ignored an unknown frame.";
            }
        }
        throw new Violation("The node ended its session after each unknown frame.");
    }

    String ping() throws Violation, Inconclusive, InterruptedException {
        lead();
        for (int i = 0; i < ATTEMPTS; i++) {
            int pings = sidecar.pings();
            if (cluster.await(SILENCE, () -> sidecar.pings() >= pings + 3)) {
                return "The node pinged every second.";
            }
        }
        throw new Violation("The node sent fewer than three pings in four seconds.");
    }

    String timeout() throws Violation, Inconclusive, InterruptedException {
        lead();
        int sessions = sidecar.sessions();
        sidecar.session().ifPresent(Connection::mute);
        if (cluster.await(SILENCE.plus(timeout), () -> sidecar.sessions() > sessions)) {
            return "The node replaced a silent session.";
        }
        endSession();
        throw new Violation("The node did not replace a session on which nothing arrived.");
    }

    String reconnect() throws Violation, Inconclusive, InterruptedException {
        lead();
        Optional<Membership> membership = sidecar.membership();
        int sessions = sidecar.sessions();
        sidecar.write(SimulatedSidecar.goodbye(Goodbye.Reason.REASON_SHUTDOWN, "the check ended the session"));
        require(await(() -> sidecar.sessions() > sessions), "The node did not reconnect after a sidecar shutdown.");
        require(cluster.lead(timeout), "The node reconnected, but stopped responding to the leader.");
        if (membership.isEmpty()) {
            return "The node reconnected. It sets no membership.";
        }
        Hello hello = sidecar.session().orElseThrow().first().getHello();
        require(
                hello.hasMembership()
                        && Set.copyOf(hello.getMembership().getMembersList())
                                .equals(Set.copyOf(membership.get().getMembersList())),
                "The node reconnected without its current membership.");
        return "The node reconnected with its membership.";
    }

    /** The node's snapshot format is unknown, so the snapshot is obsolete: Raft acknowledges it without restoring it. */
    String fetch() throws Violation, Inconclusive, InterruptedException {
        // The second term commits the entry of the first.
        lead();
        lead();
        sidecar.write(ToNode.newBuilder()
                .setSnapshotOffer(SnapshotOffer.newBuilder()
                        .setId(1)
                        .setMessage(SimulatedSidecar.routed(cluster.obsoleteSnapshot()))
                        .setInline(true)
                        .setSize((long) SNAPSHOT_MIB << 20)));
        require(await(() -> sidecar.fetch().isPresent()), "The node did not fetch an offered snapshot.");
        Connection fetch = sidecar.fetch().orElseThrow(Checks::disrupted);
        boolean hasResponded = cluster.lead(timeout);
        for (int i = 0; i < SNAPSHOT_MIB; i++) {
            fetch.write(ToNode.newBuilder().setChunk(ByteString.copyFrom(new byte[1 << 20])));
        }
        fetch.write(ToNode.newBuilder().setEnd(End.getDefaultInstance()));
        require(hasResponded, "The node did not respond to the leader while it was fetching a snapshot.");
        require(await(fetch::hasResult), "The node fetched a snapshot, but sent no result.");
        return "The node fetched a snapshot without delaying its session, and sent the result.";
    }

    String loss() throws Violation, Inconclusive, InterruptedException {
        Loss.Builder loss = Loss.newBuilder().setMember(cluster.firstId()).setReason(DropReason.UNREACHABLE.label());
        return resends(
                "after a loss frame", () -> sidecar.write(ToNode.newBuilder().setLoss(loss)));
    }

    String unreachable() throws Violation, Inconclusive, InterruptedException {
        return resends("after its session ended", this::endSession);
    }

    /** Makes the first peer ignore an entry, injects a loss, and checks that the node resends the entry. */
    private String resends(String when, Step loss) throws Violation, Inconclusive, InterruptedException {
        inOneTerm(Follower.GOOD, () -> {
            // A new leader appends an entry at the start of its term.
            assume(
                    await(() -> cluster.toFirst().stream().anyMatch(m -> m.getEntriesCount() > 0)),
                    "The node sent no entry.");
            assume(replicates(), "The node does not accept forwarded proposals, which this check requires.");
            long match = cluster.lastIndex();
            cluster.become(Follower.SILENT);
            assume(
                    replicates() && await(() -> cluster.committed() > match),
                    "The node did not replicate an entry to both peers.");
            loss.run();
            cluster.become(Follower.SILENT);
            assume(await(() -> cluster.heartbeats() >= HEARTBEATS), "The node sent no heartbeats.");
            cluster.become(Follower.HEARTBEATS_ONLY);
            require(
                    await(() -> !cluster.toFirst().isEmpty())
                            && cluster.toFirst().get(0).getIndex() <= match,
                    "The node did not resend a lost entry " + when + ".");
        });
        return "The node resent a lost entry " + when + ".";
    }

    /** Proposes an entry to the node. Returns true if the node sends it to the first peer in time. */
    private boolean replicates() throws InterruptedException {
        long last = cluster.lastIndex();
        cluster.propose();
        return await(() -> cluster.lastIndex() > last
                && cluster.toFirst().stream().anyMatch(each -> each.getIndex() + each.getEntriesCount() > last));
    }

    String snapshot() throws Violation, Inconclusive, InterruptedException {
        long last = cluster.lastIndex() + entries;
        for (int i = 0; i < ATTEMPTS && cluster.lastIndex() < last; i++) {
            lead();
            cluster.append(last - cluster.lastIndex(), ENTRIES_PER_MESSAGE, ENTRIES_IN_FLIGHT, timeout);
        }
        inOneTerm(Follower.EMPTY, () -> {
            assume(
                    awaitSnapshot(),
                    "The node did not send a snapshot to a follower with an empty log. If the node has not compacted"
                            + " its log yet, append more entries.");
            // Appends that were sent before the snapshot may still be in flight.
            cluster.observe();
            int sessions = sidecar.sessions();
            cluster.become(Follower.EMPTY);
            cluster.observe();
            require(
                    cluster.toFirst().isEmpty() || sidecar.sessions() > sessions,
                    "The node resumed replication before its snapshot had a result.");
            resumes("had been accepted", () -> sidecar.completeSnapshots(""));
            resumes("had failed", () -> sidecar.completeSnapshots("the check rejected the snapshot"));
            resumes("had ended with its session", this::endSession);
        });
        return "The node resumed replication after an accepted, a failed and an interrupted snapshot.";
    }

    /** The first peer's log stays empty, so a node that resumes replication sends another snapshot. */
    private void resumes(String outcome, Step end) throws Violation, Inconclusive, InterruptedException {
        cluster.become(Follower.EMPTY);
        end.run();
        require(awaitSnapshot(), "The node did not resume replication after its snapshot " + outcome + ".");
    }

    private boolean awaitSnapshot() throws InterruptedException {
        return await(() -> cluster.toFirst().stream().anyMatch(each -> each.getType() == MessageType.MsgSnap));
    }

    /** Makes the node the leader and runs a step. An election resets Raft's progress, so the step is then repeated. */
    private void inOneTerm(Follower behavior, Step step) throws Violation, Inconclusive, InterruptedException {
        for (int i = 0; i < ATTEMPTS; i++) {
            lead();
            assume(
                    cluster.follow(behavior, timeout),
                    "The node did not become leader although its peers voted for it.");
            long term = cluster.term();
            try {
                step.run();
            } catch (Violation | Inconclusive e) {
                if (cluster.term() == term) {
                    throw e;
                }
            }
            if (cluster.term() == term) {
                return;
            }
        }
        throw disrupted();
    }

    String stale() throws Violation, Inconclusive, InterruptedException {
        proposeWithoutLeader();
        int proposals = cluster.proposals();
        endSession();
        lead();
        cluster.observe();
        require(
                cluster.proposals() == proposals,
                "The node forwarded a proposal from an earlier session to a new leader.");
        return "The node did not forward a proposal from an earlier session.";
    }

    String proposals() throws Violation, Inconclusive, InterruptedException {
        proposeWithoutLeader();
        require(cluster.lead(timeout), "The node ignored a new leader while a proposal was pending.");
        return "The node followed a new leader while a proposal was pending.";
    }

    private void proposeWithoutLeader() throws Inconclusive, InterruptedException {
        lead();
        assume(cluster.fallSilent(timeout), "The node did not start an election after losing the leader.");
        cluster.propose();
        cluster.observe();
    }

    String removal() throws Violation, Inconclusive, InterruptedException {
        lead();
        int sessions = sidecar.sessions();
        sidecar.write(SimulatedSidecar.goodbye(Goodbye.Reason.REASON_REMOVED, "the check removed the member"));
        // A node that ignores the goodbye reconnects after its read timeout at the latest.
        require(
                !cluster.await(SILENCE.plusSeconds(2), () -> sidecar.sessions() > sessions),
                "The node reconnected after it was removed from the cluster.");
        return "The node did not reconnect after it was removed from the cluster.";
    }

    private void lead() throws Inconclusive, InterruptedException {
        assume(cluster.lead(timeout), "The node did not respond to the leader.");
    }

    /** Closes the session, and waits for the next one. */
    private void endSession() throws Inconclusive, InterruptedException {
        int sessions = sidecar.sessions();
        sidecar.endSession();
        assume(await(() -> sidecar.sessions() > sessions), "The node did not reconnect.");
    }

    private boolean await(BooleanSupplier condition) throws InterruptedException {
        return cluster.await(timeout, condition);
    }

    private static void require(boolean condition, String violation) throws Violation {
        if (!condition) {
            throw new Violation(violation);
        }
    }

    private static void assume(boolean condition, String reason) throws Inconclusive {
        if (!condition) {
            throw new Inconclusive(reason);
        }
    }

    private static Inconclusive disrupted() {
        return new Inconclusive("Elections or lost sessions disrupted the check; the machine may be overloaded.");
    }
}
