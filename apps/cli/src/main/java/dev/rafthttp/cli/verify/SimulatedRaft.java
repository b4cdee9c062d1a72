package dev.rafthttp.cli.verify;

import dev.rafthttp.RaftCallback;
import dev.rafthttp.raftpb.Entry;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.raftpb.MessageType;
import dev.rafthttp.sidecar.SidecarOptions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;

/**
 * Simulates Raft for all peers of the node. They have one log, whose end they learn from the node, and which they extend by
 * entries without content, as every new leader does. Either the first peer leads, or all follow the node, or all are
 * silent. The first peer can also be a bad follower.
 *
 * <p>Any thread. Guarded by its own lock.
 */
final class SimulatedRaft extends Awaited implements SimulatedPeer.Script, AutoCloseable {
    /** Well below every election timeout. */
    private static final long HEARTBEAT_MILLIS = 100;

    /** How long the response to an append may take before it is sent again. */
    private static final Duration RESEND = Duration.ofSeconds(1);

    private final SimulatedPeer first;
    private final List<SimulatedPeer> peers = new ArrayList<>();
    private final ScheduledExecutorService timer = Executors.newSingleThreadScheduledExecutor(task -> {
        Thread thread = new Thread(task, "simulated-raft");
        thread.setDaemon(true);
        return thread;
    });

    private Role role = Role.SILENT;
    private Follower follower = Follower.GOOD;

    /** The highest term that was heard of or used. */
    private long term;

    /** The end of the log that the node is known to have. */
    private Position end = new Position(0, 0);

    /** What the node has of the log of this term's leader, as far as it has said. */
    private long acknowledged;

    private boolean hasResponse;

    /** Whether the node did not follow the last leader. The next one does not wait for it as long. */
    private boolean isLost;

    private int refusals;
    private int campaigns;
    private boolean isNodeLeading;
    private long committed;
    private int heartbeats;
    private long lastNanos = System.nanoTime();

    /** The MsgApp and MsgSnap that the node has sent to the first peer. */
    private final List<Message> toFirst = new ArrayList<>();

    private final List<CompletableFuture<Void>> untakenSnapshots = new ArrayList<>();

    private enum Role {
        SILENT,
        LEADING,
        FOLLOWING
    }

    /** How the first peer follows. The others are good followers. */
    enum Follower {
        GOOD,
        /** Has no log, and takes no snapshot. */
        EMPTY,
        /** Responds to heartbeats only. */
        DEAF,
        SILENT
    }

    private record Position(long index, long term) {
        private boolean isBefore(Position other) {
            return term < other.term || term == other.term && index < other.index;
        }
    }

    /** @param options those of the node's sidecar, with two peers or more */
    SimulatedRaft(SidecarOptions options) {
        options.peers().forEach(peer -> peers.add(new SimulatedPeer(peer, options, this)));
        first = peers.get(0);
    }

    /** @throws dev.rafthttp.admin.config.CannotRunException if a peer's URL cannot be bound */
    void start() {
        peers.forEach(SimulatedPeer::start);
        var ignored = timer.scheduleWithFixedDelay(
                this::heartbeat, HEARTBEAT_MILLIS, HEARTBEAT_MILLIS, TimeUnit.MILLISECONDS);
    }

    SimulatedPeer first() {
        return first;
    }

    /** Lets the first peer lead a new term. Returns whether the node follows it in time. */
    boolean lead(Duration patience) throws InterruptedException {
        long start = System.nanoTime();
        Duration atMost;
        synchronized (this) {
            atMost = isLost ? RESEND : patience;
            untakenSnapshots.forEach(each -> each.complete(null));
            untakenSnapshots.clear();
            reign(term + 1);
        }
        boolean isFollowed = false;
        // Again, if the node wants to be elected meanwhile.
        while (!isFollowed && System.nanoTime() - start < atMost.toNanos()) {
            // With one entry more, the log of the node ends where the leader's does.
            isFollowed = await(atMost, () -> hasResponse) && append(1, 1, 1, atMost);
        }
        synchronized (this) {
            isLost = !isFollowed;
        }
        return isFollowed;
    }

    private void reign(long next) {
        role = Role.LEADING;
        term = next;
        acknowledged = end.index;
        hasResponse = false;
        isNodeLeading = false;
        refusals = 0;
        heartbeat();
    }

    private synchronized void heartbeat() {
        if (role == Role.LEADING) {
            // The position is for MicroRaft, whose heartbeats are appends without entries.
            first.send(Message.newBuilder()
                    .setType(MessageType.MsgHeartbeat)
                    .setTerm(term)
                    .setIndex(end.index)
                    .setLogTerm(end.term)
                    .setCommit(end.term == term ? end.index : 0));
        }
    }

    /**
     * Appends entries as the leader.
     *
     * @param each how many entries a message has
     * @param atOnce how many entries may be under way
     * @param patience how long the node may take for each step
     * @return whether the node has taken all, in one term
     */
    boolean append(long entries, int each, long atOnce, Duration patience) throws InterruptedException {
        long before;
        long ownTerm;
        synchronized (this) {
            before = end.index;
            ownTerm = term;
        }
        long last = before + entries;
        long next = before + 1;
        long taken = before;
        long takenNanos = System.nanoTime();
        int seen = refusals();
        while (taken < last) {
            long wanted = next > last ? last : next - atOnce;
            int known = seen;
            boolean isOpen = await(RESEND, () -> acknowledged >= wanted || refusals > known || term != ownTerm);
            synchronized (this) {
                if (acknowledged > taken) {
                    taken = acknowledged;
                    takenNanos = System.nanoTime();
                } else if (!isOpen) {
                    next = taken + 1;
                }
                if (term != ownTerm || System.nanoTime() - takenNanos > patience.toNanos()) {
                    return false;
                }
                if (refusals > known) {
                    // As Raft does: what was lost or came out of order is sent again.
                    seen = refusals;
                    next = taken + 1;
                }
                if (next <= last && next - atOnce <= taken) {
                    int count = (int) Math.min(each, last - next + 1);
                    appendFrom(next, count);
                    next += count;
                }
            }
        }
        // Tells the node that all is committed.
        heartbeat();
        return true;
    }

    private void appendFrom(long index, int count) {
        Message.Builder append = Message.newBuilder()
                .setType(MessageType.MsgApp)
                .setTerm(term)
                .setIndex(index - 1)
                .setLogTerm(index - 1 > end.index ? term : end.term)
                .setCommit(end.term == term ? end.index : 0);
        for (int i = 0; i < count; i++) {
            append.addEntries(Entry.newBuilder().setTerm(term).setIndex(index + i));
        }
        first.send(append);
    }

    /** How often the node has refused an append of this term. */
    synchronized int refusals() {
        return refusals;
    }

    /** Makes the node the leader. Returns whether it leads in time. */
    boolean follow(Follower how, Duration atMost) throws InterruptedException {
        synchronized (this) {
            role = Role.FOLLOWING;
            follower = how;
            isNodeLeading = false;
            toFirst.clear();
            first.send(Message.newBuilder()
                    .setType(MessageType.MsgTimeoutNow)
                    .setTerm(term)
                    .setIndex(end.index)
                    .setLogTerm(end.term));
        }
        return await(atMost, () -> isNodeLeading);
    }

    /** Changes how the first peer follows, and forgets what it has got. */
    synchronized void become(Follower how) {
        follower = how;
        toFirst.clear();
        heartbeats = 0;
    }

    /** Lets no peer say anything. Returns whether the node wants to be elected in time. */
    boolean fallSilent(Duration atMost) throws InterruptedException {
        synchronized (this) {
            role = Role.SILENT;
            campaigns = 0;
        }
        return await(atMost, () -> campaigns > 0);
    }

    /** Passes an entry without content on to the node, as a follower does with what its users write. */
    void propose() {
        first.send(Message.newBuilder().setType(MessageType.MsgProp).addEntries(Entry.getDefaultInstance()));
    }

    synchronized long term() {
        return term;
    }

    /** The index of the last entry. */
    synchronized long lastIndex() {
        return end.index;
    }

    /** The highest commit index that the node has told as the leader. */
    synchronized long committed() {
        return committed;
    }

    /** How many heartbeats the first peer has got since it became such a follower. */
    synchronized int heartbeats() {
        return heartbeats;
    }

    /** What the first peer has got since it became such a follower: MsgApp and MsgSnap. */
    synchronized List<Message> toFirst() {
        return List.copyOf(toFirst);
    }

    /** When the last message of the node came. */
    synchronized long lastNanos() {
        return lastNanos;
    }

    @Override
    public synchronized CompletionStage<Void> take(SimulatedPeer at, Message message) {
        lastNanos = System.nanoTime();
        notifyAll();
        switch (message.getType()) {
            case MsgPreVote, MsgVote -> asked(at, message);
            case MsgApp, MsgHeartbeat, MsgSnap -> {
                return led(at, message);
            }
            case MsgAppResp, MsgHeartbeatResp -> onResponse(message);
            default -> {
                // What a node passes on to its leader.
            }
        }
        return RaftCallback.TAKEN;
    }

    /** The node wants votes. */
    private void asked(SimulatedPeer at, Message message) {
        boolean isPreVote = message.getType() == MessageType.MsgPreVote;
        campaigns++;
        if (role == Role.LEADING && isPreVote) {
            // It has not heard the last heartbeats, and will hear the next one.
            return;
        }
        end = new Position(message.getIndex(), message.getLogTerm());
        // The term of a MsgPreVote is the one that would follow.
        term = Math.max(term, isPreVote ? message.getTerm() - 1 : message.getTerm());
        if (role == Role.FOLLOWING) {
            at.send(Message.newBuilder()
                    .setType(isPreVote ? MessageType.MsgPreVoteResp : MessageType.MsgVoteResp)
                    .setTerm(message.getTerm()));
        } else if (role == Role.LEADING) {
            reign(term + 1);
        }
    }

    /** The node responds to the first peer as its leader. */
    private void onResponse(Message message) {
        if (role != Role.LEADING || message.getTerm() < term) {
            return;
        }
        if (message.getTerm() > term) {
            reign(message.getTerm() + 1);
            return;
        }
        hasResponse = true;
        if (message.getReject()) {
            refusals++;
        } else if (message.getType() == MessageType.MsgAppResp && message.getIndex() > acknowledged) {
            acknowledged = message.getIndex();
            end = new Position(acknowledged, term);
        }
    }

    /** The node speaks as a leader. */
    private CompletionStage<Void> led(SimulatedPeer at, Message message) {
        if (message.getTerm() < term) {
            return RaftCallback.TAKEN;
        }
        if (role == Role.LEADING) {
            reign(message.getTerm() + 1);
            return RaftCallback.TAKEN;
        }
        term = message.getTerm();
        isNodeLeading = true;
        committed = Math.max(committed, message.getCommit());
        boolean isHeartbeat = message.getType() == MessageType.MsgHeartbeat;
        if (at == first) {
            if (isHeartbeat) {
                heartbeats++;
            } else {
                toFirst.add(message);
            }
        }
        if (message.getType() == MessageType.MsgSnap) {
            CompletableFuture<Void> taken = new CompletableFuture<>();
            untakenSnapshots.add(taken);
            return taken;
        }
        if (role == Role.FOLLOWING) {
            respond(at, message, at == first ? follower : Follower.GOOD);
        }
        return RaftCallback.TAKEN;
    }

    private void respond(SimulatedPeer at, Message message, Follower how) {
        boolean isHeartbeat = message.getType() == MessageType.MsgHeartbeat;
        Message.Builder response =
                Message.newBuilder().setTerm(message.getTerm()).setContext(message.getContext());
        if (isHeartbeat && message.getIndex() == 0 && how != Follower.SILENT) {
            at.send(response.setType(MessageType.MsgHeartbeatResp));
            return;
        }
        // MicroRaft's heartbeats have a position too.
        response.setType(MessageType.MsgAppResp);
        if (how == Follower.GOOD) {
            long index = message.getIndex() + message.getEntriesCount();
            Position own = new Position(
                    index,
                    message.getEntriesCount() == 0
                            ? message.getLogTerm()
                            : message.getEntries(message.getEntriesCount() - 1).getTerm());
            end = end.isBefore(own) ? own : end;
            at.send(response.setIndex(index));
        } else if (how == Follower.EMPTY && message.getIndex() > 0) {
            // etcd's Raft wants the refused position, and goes back to the hint. MicroRaft, whose empty appends are
            // heartbeats, wants the refused entry as the hint, and the newest entry of the follower as the index.
            at.send(response.setReject(true)
                    .setIndex(isHeartbeat ? 1 : message.getIndex())
                    .setRejectHint(isHeartbeat ? message.getIndex() + 1 : 0));
        }
    }

    @Override
    public void close() {
        timer.shutdownNow();
        peers.forEach(SimulatedPeer::close);
    }

    @Override
    public synchronized String toString() {
        return "simulated peers, " + role + " in term " + term + ", log up to " + end;
    }
}
