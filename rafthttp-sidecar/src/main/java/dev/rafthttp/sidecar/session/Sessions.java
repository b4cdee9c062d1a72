package dev.rafthttp.sidecar.session;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.rafthttp.DropReason;
import dev.rafthttp.MemberId;
import dev.rafthttp.RaftCallback;
import dev.rafthttp.admin.api.Instruments;
import dev.rafthttp.admin.extension.SessionListener;
import dev.rafthttp.admin.member.NodeEvents;
import dev.rafthttp.admin.raft.RaftObserver;
import dev.rafthttp.internal.memory.MemoryBudget;
import dev.rafthttp.internal.node.ProblemTable;
import dev.rafthttp.internal.server.TransportInternals;
import dev.rafthttp.session.Draining;
import dev.rafthttp.session.Goodbye;
import dev.rafthttp.session.Hello;
import dev.rafthttp.session.Membership;
import dev.rafthttp.session.Problems;
import dev.rafthttp.session.ToNode;
import dev.rafthttp.session.Welcome;
import dev.rafthttp.sidecar.peers.Peers;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Tracks the current {@link Session}. The transport receives only while there is one. When a session ends, the peers'
 * streams are closed and the peers discard their queues, so no stale message reaches a later process.
 *
 * <p>Thread-safe. Attaching and detaching hold this object's lock; delivery does not.
 */
public final class Sessions {
    private static final Logger LOG = LoggerFactory.getLogger(Sessions.class);

    private final MemberId member;
    private final TransportInternals transport;
    private final Peers peers;
    private final Outgoing outgoing;
    private final Incoming incoming;
    private final SessionThreads threads;
    private final LongSupplier clock;
    private final SessionListener listener;
    private final RaftObserver raft;
    private final NodeEvents events;
    private final NodeQueue.Counters counters = new NodeQueue.Counters();

    private volatile @Nullable Session current;

    /** Written with the lock held. */
    private volatile ProblemTable.Report problems = ProblemTable.Report.NONE;

    @GuardedBy("this") private @Nullable ToNode draining;

    @GuardedBy("this") private @Nullable Goodbye rejection;

    /**
     * Counters for messages to the node.
     *
     * @param waiting messages and snapshots that are queued
     * @param backpressured messages waiting for queue space, each pausing its stream or post
     * @param taken messages dequeued for delivery to a node
     * @param inDoubt dequeued messages that were being written when the node's connection was lost
     * @param discarded messages that were still queued when their session ended
     */
    public record Status(int waiting, int backpressured, long taken, long inDoubt, long discarded) {}

    /** Creates an instance without a session. */
    public Sessions(
            MemberId member,
            TransportInternals transport,
            Peers peers,
            Outgoing outgoing,
            Incoming incoming,
            SessionThreads threads,
            LongSupplier clock,
            Instruments instruments,
            NodeEvents events) {
        this.member = member;
        this.transport = transport;
        this.peers = peers;
        this.outgoing = outgoing;
        this.incoming = incoming;
        this.threads = threads;
        this.clock = clock;
        this.events = events;
        listener = instruments.extension().sessions();
        raft = instruments.raft();
        raft.setNodeAttached(member, false);
    }

    /** Opens a session on a connection, and ends the current one. Call on the connection's reading thread. */
    synchronized void attach(NodeConnection connection, Hello hello) {
        if (rejection != null) {
            connection.goodbye(rejection.getReason(), rejection.getDetail());
            return;
        }
        end(Goodbye.Reason.REASON_REPLACED, "another session was opened");
        Session session = new Session(
                connection,
                this,
                outgoing,
                hello.getMerge(),
                peers,
                new NodeQueue(
                        NodeQueue.MAX_MESSAGES,
                        MemoryBudget.ofProcess(),
                        counters,
                        transport.peers()::reportBacklogFull),
                new Offers(connection, threads.disk(), threads.scheduler()),
                threads.pool(),
                clock);
        Welcome.Builder welcome = Welcome.newBuilder()
                .setSession(session.id())
                .setMaxMessageBytes(outgoing.maxMessageBytes())
                .setReportsProgress(true);
        session.write(ToNode.newBuilder().setWelcome(welcome).build());
        if (hello.hasMembership()) {
            session.apply(hello.getMembership());
        }
        if (draining != null) {
            session.write(draining);
        }
        raft.setNodeAttached(member, true);
        problems = ProblemTable.Report.NONE;
        current = session;
        SessionNode attached = new SessionNode(session, incoming);
        transport.peers().replaceNode(attached);
        listener.started(member, envelope -> {
            if (session.equals(session())) {
                attached.process(envelope);
            }
        });
        LOG.info("node attached");
        events.nodeAttached();
        connection.switchTo(session);
        tick(session);
    }

    /** Applies a membership, unless a later session may already have stated a newer one. */
    synchronized void apply(Session session, Membership membership) {
        if (session.equals(current)) {
            session.apply(membership);
        }
    }

    synchronized void setProblems(Session session, Problems frame) {
        if (session.equals(current)) {
            problems = new ProblemTable.Report(
                    frame.getReplicasList(),
                    frame.hasStopCause() ? Optional.of(frame.getStopCause()) : Optional.empty());
            events.problemsChanged(this::problems);
        }
    }

    /** Returns the problems of the attached node, or those of the last node if it reported that it had stopped. */
    public ProblemTable.Report problems() {
        return problems;
    }

    private void tick(Session session) {
        if (session.checkAlive()) {
            session.ping();
            threads.scheduler().schedule(() -> tick(session), Session.PING_INTERVAL);
        }
    }

    /** Detaches a session whose connection is ending, unless that has already happened. */
    synchronized void detach(Session session, String reason) {
        if (session.equals(current)) {
            // Stop receiving first, because closing the session resumes paused streams.
            transport.peers().replaceNode(null);
            raft.setNodeAttached(member, false);
            current = null;
            if (problems.stopCause().isEmpty()) {
                problems = ProblemTable.Report.NONE;
            }
            listener.ended(member);
            int queued = session.nodeQueue().size();
            String cause =
                    problems.stopCause().map(stop -> "it has stopped: " + stop).orElse(reason);
            events.nodeDetached(cause);
            LOG.info("node detached: {}{}", cause, queued == 0 ? "" : " (queued messages discarded: " + queued + ")");
            session.close();
        }
    }

    /**
     * Ends the current session, if there is one.
     *
     * @return a stage that completes when its connection has been closed, which takes at most a second
     */
    public synchronized CompletionStage<Void> end(Goodbye.Reason reason, String detail) {
        Session session = current;
        if (session == null) {
            return CompletableFuture.completedStage(null);
        }
        session.connection().goodbye(reason, detail);
        // Another thread may have ended the connection first, and may still be waiting for the lock.
        detach(session, detail);
        return session.connection().closed();
    }

    /** Like {@link #end}, but also rejects all later sessions with the same reason. */
    public synchronized CompletionStage<Void> reject(Goodbye.Reason reason, String detail) {
        if (rejection == null) {
            rejection = Goodbye.newBuilder().setReason(reason).setDetail(detail).build();
        }
        return end(reason, detail);
    }

    /** Tells the current and all later sessions that the sidecar is shutting down. */
    public synchronized void drain(Duration grace) {
        ToNode frame = ToNode.newBuilder()
                .setDraining(Draining.newBuilder().setGraceMillis(grace.toMillis()))
                .build();
        draining = frame;
        Optional.ofNullable(current).ifPresent(session -> session.write(frame));
    }

    /** Returns the current session, or null if there is none or it has just expired. */
    @Nullable Session session() {
        Session session = current;
        return session != null && session.checkAlive() ? session : null;
    }

    /**
     * Tells the node that messages to a member were lost. Does nothing without a session, because a node treats the end
     * of its session as a loss.
     *
     * @param group the affected group, or {@link dev.rafthttp.Envelope#NO_GROUP} for all of them
     * @param detail what the node did wrong, or the empty string
     */
    public void reportLoss(long member, long group, DropReason reason, String detail) {
        Session session = current;
        if (session != null) {
            session.reportLoss(member, group, reason, detail);
        }
    }

    CompletionStage<Void> reportDown(MemberId peer) {
        Session session = current;
        return session == null ? RaftCallback.ACCEPTED : session.reportDown(peer);
    }

    /** Returns the number of the node's messages that were merged with an earlier one, by type. */
    public Map<String, Long> merged() {
        return outgoing.merged();
    }

    public boolean isAttached() {
        return current != null;
    }

    public Status status() {
        Session session = current;
        int backpressured = session == null ? 0 : session.nodeQueue().backpressured();
        int waiting = session == null
                ? 0
                : Math.max(0, session.nodeQueue().size() - backpressured)
                        + session.offers().size();
        return new Status(
                waiting,
                backpressured,
                counters.taken().sum(),
                counters.inDoubt().sum(),
                counters.discarded().sum());
    }
}
