package dev.rafthttp.system.contract;

import static org.assertj.core.api.Assertions.assertThat;

import dev.rafthttp.fixture.SimulatedPeer;
import dev.rafthttp.raftpb.Entry;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.raftpb.MessageType;
import dev.rafthttp.raftpb.Snapshot;
import dev.rafthttp.raftpb.SnapshotMetadata;
import java.io.IOException;
import java.net.URI;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;

/**
 * Controls the simulated peers and records the messages that the node sends them. At any time, either the first peer is
 * the leader, all peers follow the node, or all peers are silent. The first peer can also act as a faulty follower.
 *
 * <p>Thread-safe. All mutable state is guarded by {@code this}.
 */
public final class SimulatedCluster implements AutoCloseable {
    /** Heartbeat interval of the simulated leader, well below any reasonable election timeout. */
    private static final long HEARTBEAT_MILLIS = 100;

    /** Time to wait for an append response before resending. */
    private static final Duration RESEND_TIMEOUT = Duration.ofSeconds(1);

    /** How long to watch the node's messages. This spans several of the node's heartbeat intervals. */
    private static final Duration OBSERVATION_PERIOD = Duration.ofSeconds(1);

    /** Conditions are polled, because they may depend on the sidecar. */
    private static final long POLL_MILLIS = 20;

    private static final Duration NODE_START_TIMEOUT = Duration.ofMinutes(3);

    private final long node;
    private final SimulatedSidecar sidecar;
    private final Map<Long, SimulatedPeer> peers = new LinkedHashMap<>();
    private final long firstId;
    private final SimulatedPeer first;
    private final ScheduledExecutorService timer = Executors.newSingleThreadScheduledExecutor(task -> {
        Thread thread = new Thread(task, "simulated-leader");
        thread.setDaemon(true);
        return thread;
    });

    private Role role = Role.SILENT;
    private Follower follower = Follower.GOOD;

    /** The highest term seen so far. */
    private long term;

    /**
     * True if the node did not respond during the previous call to {@link #lead}. In that case, the next call uses a
     * shorter timeout.
     */
    private boolean isUnresponsive;

    private boolean hasCampaigned;
    private boolean isNodeLeading;
    private long committed;
    private int proposals;
    private final List<Message> toFirst = new ArrayList<>();

    private enum Role {
        SILENT,
        LEADING,
        FOLLOWING
    }

    /** The first peer's behavior as a follower. The other peers always behave correctly. */
    enum Follower {
        GOOD,
        /** Simulates a follower that has an empty log and accepts neither entries nor snapshots. */
        EMPTY,
        HEARTBEATS_ONLY,
        SILENT
    }

    /**
     * Listens in place of the node's sidecar.
     *
     * @param node the member ID of the node under test
     * @param peerIds the IDs of the other members, at least two
     */
    public SimulatedCluster(URI sidecarUrl, long node, List<Long> peerIds) throws IOException {
        this.node = node;
        peerIds.forEach(id -> peers.put(id, new SimulatedPeer(id, entry -> {})));
        firstId = peerIds.get(0);
        first = peers.values().iterator().next();
        sidecar = new SimulatedSidecar(this::onMessage);
        sidecar.start(sidecarUrl);
        var ignored = timer.scheduleWithFixedDelay(
                this::heartbeat, HEARTBEAT_MILLIS, HEARTBEAT_MILLIS, TimeUnit.MILLISECONDS);
    }

    /**
     * Waits for the node to start an election, and checks every rule. The last check removes the node's member.
     *
     * @param timeout the time limit for each step, which must exceed the node's election timeout
     * @param entries the number of entries after which the node compacts its log
     */
    public Map<Rule, Verdict> check(Duration timeout, int entries) throws InterruptedException {
        assertThat(fallSilent(NODE_START_TIMEOUT))
                .as("the node starts an election")
                .isTrue();
        Checks checks = new Checks(this, timeout, entries);
        Map<Rule, Verdict> verdicts = new EnumMap<>(Rule.class);
        for (Rule rule : Rule.values()) {
            verdicts.put(rule, rule.check(checks));
        }
        return verdicts;
    }

    SimulatedSidecar sidecar() {
        return sidecar;
    }

    long firstId() {
        return firstId;
    }

    /** Waits for a condition, which is evaluated under this object's lock. Returns false on timeout. */
    synchronized boolean await(Duration timeout, BooleanSupplier condition) throws InterruptedException {
        long deadline = System.nanoTime() + timeout.toNanos();
        while (!condition.getAsBoolean()) {
            if (System.nanoTime() - deadline >= 0) {
                return false;
            }
            wait(POLL_MILLIS);
        }
        return true;
    }

    /** Makes the first peer the leader of a new term. Returns true if the node follows it in time. */
    synchronized boolean lead(Duration timeout) throws InterruptedException {
        Duration limit = isUnresponsive ? RESEND_TIMEOUT : timeout;
        long deadline = System.nanoTime() + limit.toNanos();
        sidecar.completeSnapshots("the leader has changed");
        startTerm(term + 1);
        // Retry if the node starts an election in the meantime.
        do {
            // Append one entry so that the node's log matches the leader's.
            isUnresponsive = !(await(limit, () -> first.responses() > 0) && append(1, 1, 1, limit));
        } while (isUnresponsive && System.nanoTime() - deadline < 0);
        return !isUnresponsive;
    }

    /** Waits for a fixed period while recording messages. Used to check that something does not happen. */
    void observe() throws InterruptedException {
        await(OBSERVATION_PERIOD, () -> false);
    }

    /** Returns a MsgSnap at index 1, which the node has already committed. */
    synchronized Message obsoleteSnapshot() {
        SnapshotMetadata.Builder metadata =
                SnapshotMetadata.newBuilder().setIndex(1).setTerm(1);
        metadata.getConfStateBuilder().addVoters(node).addAllVoters(peers.keySet());
        return Message.newBuilder()
                .setType(MessageType.MsgSnap)
                .setFrom(firstId)
                .setTo(node)
                .setTerm(term)
                .setSnapshot(Snapshot.newBuilder().setMetadata(metadata))
                .build();
    }

    /** Returns the number of proposals forwarded by the node. */
    synchronized int proposals() {
        return proposals;
    }

    private void startTerm(long next) {
        shareLog();
        role = Role.LEADING;
        term = next;
        first.lead(next);
        heartbeat();
    }

    /**
     * Advances every peer's log to match the most up-to-date peer. This is safe because the node already has those
     * entries.
     */
    private void shareLog() {
        for (SimulatedPeer source : peers.values()) {
            peers.values().forEach(each -> each.catchUp(source.lastIndex(), source.lastTerm()));
        }
    }

    private synchronized void heartbeat() {
        if (role == Role.LEADING) {
            sidecar.deliver(first.heartbeat(node));
        }
    }

    /**
     * Appends entries as the leader, one window at a time, and resends lost or rejected entries.
     *
     * @param timeout the maximum time without progress
     * @return true if the node accepted all entries without a term change
     */
    synchronized boolean append(long entries, int perMessage, long window, Duration timeout)
            throws InterruptedException {
        long ownTerm = term;
        long last = first.lastIndex() + entries;
        long progressNanos = System.nanoTime();
        while (first.lastIndex() < last) {
            long from = first.lastIndex();
            long to = Math.min(last, from + window);
            int rejections = first.rejections();
            for (long after = from; after < to; after += perMessage) {
                sidecar.deliver(first.append(node, after, (int) Math.min(perMessage, to - after)));
            }
            await(RESEND_TIMEOUT, () -> first.lastIndex() >= to || first.rejections() > rejections || term != ownTerm);
            if (first.lastIndex() > from) {
                progressNanos = System.nanoTime();
            }
            if (term != ownTerm || System.nanoTime() - progressNanos > timeout.toNanos()) {
                return false;
            }
        }
        // Send the final commit index to the node.
        heartbeat();
        return true;
    }

    /** Returns the number of appends that the node rejected in the current term. */
    int rejections() {
        return first.rejections();
    }

    /** Transfers leadership to the node. Returns true if it becomes leader in time. */
    synchronized boolean follow(Follower behavior, Duration timeout) throws InterruptedException {
        shareLog();
        role = Role.FOLLOWING;
        isNodeLeading = false;
        become(behavior);
        sidecar.deliver(first.transferLeadership(node));
        return await(timeout, () -> isNodeLeading);
    }

    /** Sets the first peer's follower behavior and clears its recorded messages. */
    synchronized void become(Follower behavior) {
        follower = behavior;
        toFirst.clear();
    }

    /** Silences all peers. Returns true if the node starts an election in time. */
    synchronized boolean fallSilent(Duration timeout) throws InterruptedException {
        role = Role.SILENT;
        hasCampaigned = false;
        return await(timeout, () -> hasCampaigned);
    }

    /** Forwards an empty proposal to the node from the second peer, which is never the leader. */
    void propose() {
        long second = List.copyOf(peers.keySet()).get(1);
        sidecar.deliver(Message.newBuilder()
                .setType(MessageType.MsgProp)
                .setFrom(second)
                .setTo(node)
                .addEntries(Entry.getDefaultInstance())
                .build());
    }

    synchronized long term() {
        return term;
    }

    /** Returns the highest last index among the peers. */
    long lastIndex() {
        return peers.values().stream().mapToLong(SimulatedPeer::lastIndex).max().orElseThrow();
    }

    /** Returns the highest commit index that the node has sent as leader. */
    synchronized long committed() {
        return committed;
    }

    /** Returns the number of heartbeats that the first peer has received since {@link #become}. */
    synchronized int heartbeats() {
        return toFirst.size() - toFirst().size();
    }

    /** Returns the MsgApp and MsgSnap messages that the first peer has received since {@link #become}. */
    synchronized List<Message> toFirst() {
        return toFirst.stream()
                .filter(message -> message.getType() != MessageType.MsgHeartbeat)
                .toList();
    }

    private synchronized void onMessage(long to, Message message) {
        SimulatedPeer receiver = peers.get(to);
        if (receiver == null) {
            return;
        }
        notifyAll();
        // The term in a MsgPreVote is the sender's current term plus one.
        long nodeTerm = message.getType() == MessageType.MsgPreVote ? message.getTerm() - 1 : message.getTerm();
        switch (message.getType()) {
            case MsgPreVote, MsgVote -> onCampaign(receiver, message, nodeTerm);
            case MsgApp, MsgHeartbeat, MsgSnap -> onLeaderMessage(receiver, message);
            case MsgProp -> proposals++;
            case MsgAppResp, MsgHeartbeatResp -> {
                if (role == Role.LEADING && nodeTerm > term) {
                    startTerm(nodeTerm + 1);
                } else if (role == Role.LEADING) {
                    first.step(message);
                }
            }
            default -> {
                // Ignore other forwarded requests.
            }
        }
    }

    private void onCampaign(SimulatedPeer receiver, Message message, long nodeTerm) {
        hasCampaigned = true;
        if (role == Role.LEADING && message.getType() == MessageType.MsgPreVote) {
            // The node started an election because it missed some heartbeats. It will follow the leader again after the
            // next heartbeat.
            return;
        }
        receiver.catchUp(message.getIndex(), message.getLogTerm());
        term = Math.max(term, nodeTerm);
        if (role == Role.FOLLOWING) {
            receiver.step(message).ifPresent(sidecar::deliver);
        } else if (role == Role.LEADING) {
            startTerm(term + 1);
        }
    }

    private void onLeaderMessage(SimulatedPeer receiver, Message message) {
        if (message.getTerm() < term) {
            return;
        }
        if (role == Role.LEADING) {
            startTerm(message.getTerm() + 1);
            return;
        }
        term = message.getTerm();
        isNodeLeading = true;
        committed = Math.max(committed, message.getCommit());
        if (receiver.equals(first)) {
            toFirst.add(message);
        }
        if (message.getType() == MessageType.MsgSnap) {
            // The checks decide the outcome of a snapshot.
            return;
        }
        Follower behavior = receiver.equals(first) ? follower : Follower.GOOD;
        if (role == Role.FOLLOWING && responds(behavior, message)) {
            if (behavior == Follower.EMPTY) {
                first.resetLog(0, 0);
            }
            receiver.step(message).ifPresent(sidecar::deliver);
        }
    }

    private static boolean responds(Follower behavior, Message message) {
        boolean isPlainHeartbeat = message.getType() == MessageType.MsgHeartbeat && message.getIndex() == 0;
        return switch (behavior) {
            case GOOD -> true;
            case EMPTY -> isPlainHeartbeat || message.getIndex() > 0;
            case HEARTBEATS_ONLY -> isPlainHeartbeat;
            case SILENT -> false;
        };
    }

    @Override
    public void close() {
        timer.shutdownNow();
        sidecar.close();
    }
}
