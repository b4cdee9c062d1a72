package dev.rafthttp.sidecar.session;

import dev.rafthttp.DropReason;
import dev.rafthttp.Envelope;
import dev.rafthttp.MemberId;
import dev.rafthttp.RaftCallback;
import dev.rafthttp.admin.json.RoutedMessage;
import dev.rafthttp.session.Down;
import dev.rafthttp.session.FromNode;
import dev.rafthttp.session.Goodbye;
import dev.rafthttp.session.Membership;
import dev.rafthttp.session.Ping;
import dev.rafthttp.session.Result;
import dev.rafthttp.session.ToNode;
import dev.rafthttp.sidecar.peers.Peers;
import java.net.ProtocolException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * The session of one node process. Everything that waits for that process belongs to the session and ends with it:
 * messages, reports, offered snapshots and transfers. Thread-safe.
 *
 * <p>A session expires when nothing has been read from it for {@link #TIMEOUT}. The node pings every second, so either
 * the node is dead or this process was suspended. In the second case the sockets may hold stale messages, and Raft
 * would commit a stale proposal after newer writes. Any thread may be the first to resume, so each checks for expiry
 * before it forwards a message.
 */
final class Session implements NodeConnection.Exchange {
    /** Slightly shorter than the 5 s after which peers close a silent stream. */
    static final Duration TIMEOUT = Duration.ofSeconds(4);

    static final Duration PING_INTERVAL = Duration.ofSeconds(1);

    private static final long TIMEOUT_NANOS = TIMEOUT.toNanos();
    private static final ToNode PING =
            ToNode.newBuilder().setPing(Ping.getDefaultInstance()).build();

    /** Random, so that a transfer cannot join a session of a restarted sidecar. */
    private final long id = ThreadLocalRandom.current().nextLong(1, Long.MAX_VALUE);

    private final NodeConnection connection;
    private final Sessions sessions;
    private final Outgoing outgoing;
    private final Peers peers;
    private final NodeQueue nodeQueue;
    private final Offers offers;
    private final Executor executor;
    private final LongSupplier clock;
    private final Losses losses = new Losses();

    /** The peers to report as down once their queued messages are written. Their later messages wait for the stage. */
    private final Map<MemberId, CompletableFuture<Void>> downPeers = new ConcurrentHashMap<>();

    private final Queue<ToNode> control = new ConcurrentLinkedQueue<>();
    private final AtomicBoolean isPingDue = new AtomicBoolean();
    private final Set<NodeConnection> transfers = ConcurrentHashMap.newKeySet();

    /** Messages that have been queued in the transport since the last flush. Accessed only by the reading thread. */
    private final List<Envelope> unflushed = new ArrayList<>();

    /** Null unless the node has asked for merging. Accessed only by the reading thread. */
    private final @Nullable Merger merger;

    private final Consumer<RoutedMessage> validMessages;

    private volatile long lastReadNanos;
    private volatile boolean closed;

    Session(
            NodeConnection connection,
            Sessions sessions,
            Outgoing outgoing,
            boolean merges,
            Peers peers,
            NodeQueue nodeQueue,
            Offers offers,
            Executor executor,
            LongSupplier clock) {
        this.connection = connection;
        this.sessions = sessions;
        this.outgoing = outgoing;
        Consumer<RoutedMessage> send = message -> outgoing.send(message, unflushed);
        this.merger = merges ? outgoing.newMerger(send) : null;
        this.validMessages = merger == null ? send : merger::add;
        this.peers = peers;
        this.nodeQueue = nodeQueue;
        this.offers = offers;
        this.executor = executor;
        this.clock = clock;
        lastReadNanos = clock.getAsLong();
    }

    /** Returns the failure for a message or snapshot whose session has ended. */
    static RejectedExecutionException detached() {
        return new RejectedExecutionException("the Raft node has detached");
    }

    long id() {
        return id;
    }

    NodeConnection connection() {
        return connection;
    }

    NodeQueue nodeQueue() {
        return nodeQueue;
    }

    Offers offers() {
        return offers;
    }

    /** Ends the session if it has expired, and returns whether it is still open. */
    boolean checkAlive() {
        long silentNanos = clock.getAsLong() - lastReadNanos;
        if (silentNanos >= TIMEOUT_NANOS && !closed) {
            connection.goodbye(
                    Goodbye.Reason.REASON_TIMEOUT,
                    "nothing was read from the node for " + TimeUnit.NANOSECONDS.toMillis(silentNanos) + " ms (limit "
                            + TIMEOUT.toMillis() + " ms)");
        }
        return silentNanos < TIMEOUT_NANOS && !closed;
    }

    /** Ties a snapshot connection to this session, which closes it at the latest when the session ends. */
    void adopt(NodeConnection transfer) {
        transfers.add(transfer);
        transfer.closed().thenRun(() -> transfers.remove(transfer));
        if (closed) {
            transfer.close();
        }
    }

    @Override
    public void onEnd(String reason) {
        sessions.detach(this, reason);
    }

    /** Discards everything that waits for the node. */
    void close() {
        closed = true;
        nodeQueue.close(detached());
        offers.close();
        downPeers.values().forEach(reported -> reported.complete(null));
        transfers.forEach(NodeConnection::close);
    }

    // From the node.

    @Override
    public Executor executor() {
        return executor;
    }

    @Override
    public void beforeDecode() {
        if (checkAlive()) {
            lastReadNanos = clock.getAsLong();
        }
    }

    @Override
    public void onFrame(FromNode frame) throws ProtocolException {
        switch (frame.getFrameCase()) {
            case MESSAGE -> outgoing.validate(frame.getMessage(), validMessages);
            case MEMBERSHIP -> sessions.apply(this, frame.getMembership());
            case PROBLEMS -> sessions.setProblems(this, frame.getProblems());
            case PING, FRAME_NOT_SET -> {}
            default -> throw NodeConnection.unexpected(frame, "message, membership, problems or ping");
        }
    }

    @Override
    public void onSkipped(FromNodeDecoder.Skipped frame) throws ProtocolException {
        switch (frame.kind()) {
            case MESSAGE -> outgoing.unreadable(frame.route(), frame.reason(), frame.error());
            case MEMBERSHIP -> membershipResult(frame.error());
            default -> throw new ProtocolException(frame.error());
        }
    }

    @Override
    public void afterDecode() {
        flush();
    }

    private void flush() {
        if (merger != null) {
            merger.flush();
        }
        outgoing.flush(unflushed);
    }

    @Override
    public boolean shouldPause() {
        return merger != null && merger.getAndClearMergedEntries();
    }

    void apply(Membership membership) {
        flush();
        membershipResult(peers.apply(membership).orElse(""));
    }

    private void membershipResult(String error) {
        write(ToNode.newBuilder()
                .setMembershipResult(Result.newBuilder().setError(error))
                .build());
    }

    // To the node.

    /** Queues a message, and returns a stage that completes when its sender may continue. */
    CompletionStage<Void> deliver(Envelope envelope) {
        checkAlive();
        CompletionStage<Void> accepted = nodeQueue.put(envelope);
        connection.signal();
        return closed ? CompletableFuture.failedStage(detached()) : accepted;
    }

    /** Queues a frame ahead of all messages. */
    void write(ToNode frame) {
        control.add(frame);
        connection.signal();
    }

    void reportLoss(long member, long group, DropReason reason, String detail) {
        losses.add(member, group, reason, detail);
        connection.signal();
    }

    /** Implements {@link SessionReports#reportDown}. */
    CompletionStage<Void> reportDown(MemberId peer) {
        CompletableFuture<Void> reported = downPeers.computeIfAbsent(peer, any -> new CompletableFuture<>());
        connection.signal();
        return closed ? RaftCallback.ACCEPTED : reported;
    }

    private void drainDownPeers(List<ToNode> frames) {
        downPeers.forEach((peer, reported) -> {
            if (!nodeQueue.hasMessagesFrom(peer)) {
                frames.add(ToNode.newBuilder()
                        .setDown(Down.newBuilder().setMember(peer.value()))
                        .build());
                downPeers.remove(peer);
                reported.complete(null);
            }
        });
    }

    void ping() {
        isPingDue.set(true);
        connection.signal();
    }

    @Override
    public NodeConnection.@Nullable Output poll() {
        if (!checkAlive()) {
            return null;
        }
        List<ToNode> frames = new ArrayList<>();
        for (ToNode frame = control.poll(); frame != null; frame = control.poll()) {
            frames.add(frame);
        }
        losses.drainTo(loss -> frames.add(ToNode.newBuilder().setLoss(loss).build()));
        if (!downPeers.isEmpty()) {
            drainDownPeers(frames);
        }
        offers.drainTo(
                offer -> frames.add(ToNode.newBuilder().setSnapshotOffer(offer).build()));
        if (isPingDue.getAndSet(false)) {
            frames.add(PING);
        }
        return frames.isEmpty() ? nodeQueue.poll() : out -> frames.forEach(frame -> ToNodeEncoder.put(out, frame));
    }
}
