package dev.rafthttp.microraft.internal.node;

import io.microraft.RaftEndpoint;
import io.microraft.RaftRole;
import io.microraft.impl.state.RaftState;
import io.microraft.impl.util.OrderedFuture;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;

/**
 * Prepares a leader for its member's shutdown. After the {@link LeadershipTransfer}, it waits until the successor leads,
 * and until each follower has confirmed that it has a reply to all writes that it had forwarded. Those writes would
 * otherwise end as indeterminate. Confined to the node's executor, except for {@link #isActive}.
 */
final class Handover {
    private final NodeLoop loop;
    private final NodeHost host;
    private final RaftState state;
    private final Replication replication;
    private final LeadershipTransfer transfer;

    /** The followers that may still wait for a reply. */
    private final List<RaftEndpoint> unconfirmed = new ArrayList<>();

    private final List<CompletableFuture<Void>> callers = new ArrayList<>();

    /** The other fields are valid while this is set. */
    private volatile boolean isActive;

    private OrderedFuture<Object> transferred = new OrderedFuture<>();
    private int term;
    private long deadline;
    private boolean isSuccessorDown;
    private boolean isAnnounced;
    private long announcementId;
    private long confirmationDeadline;

    Handover(NodeLoop loop, NodeHost host, Replication replication, LeadershipTransfer transfer) {
        this.loop = loop;
        this.host = host;
        this.replication = replication;
        this.transfer = transfer;
        state = loop.state();
    }

    /** Returns whether a handover is in progress. Thread-safe. */
    boolean isActive() {
        return isActive;
    }

    /** Starts a handover if the node leads, or joins the current one. */
    void start(CompletableFuture<Void> done) {
        if (!isActive && !replication.refresh()) {
            done.complete(null);
            return;
        }
        callers.add(done);
        if (isActive) {
            return;
        }
        isActive = true;
        term = state.term();
        deadline = loop.now() + TimeUnit.SECONDS.toNanos(loop.raft().getConfig().getLeaderHeartbeatTimeoutSecs());
        isSuccessorDown = false;
        isAnnounced = false;
        transferred = new OrderedFuture<>();
        transfer.startToAny(transferred);
        unconfirmed.clear();
        state.remoteMembers().stream()
                .filter(follower -> replication.progressOf(follower).isResponsive())
                .forEach(unconfirmed::add);
    }

    void advance() {
        if (!isActive || !transferred.isDone()) {
            return;
        }
        if (state.role() == RaftRole.LEADER || loop.now() - deadline >= 0) {
            finish();
            return;
        }
        if (!isAnnounced) {
            announce();
        }
        if (loop.now() - confirmationDeadline >= 0) {
            unconfirmed.clear();
        }
        if (unconfirmed.isEmpty() && (state.leader() != null || isSuccessorDown)) {
            finish();
        } else {
            loop.wakeAt(unconfirmed.isEmpty() || deadline - confirmationDeadline < 0 ? deadline : confirmationDeadline);
        }
    }

    private void announce() {
        isAnnounced = true;
        announcementId = Forwarding.randomId();
        // A follower that takes longer has stopped or is cut off, and must not hold up the shutdown.
        confirmationDeadline = loop.now() + replication.heartbeatPeriodNanos();
        NodeMessage departure = new NodeMessage.Departure(state.localEndpoint(), term, announcementId);
        unconfirmed.forEach(follower -> host.send(follower, departure));
    }

    /** Returns whether the reply was a follower's confirmation. */
    boolean onReply(NodeMessage.Reply reply) {
        return isAnnounced && reply.id() == announcementId && unconfirmed.remove(reply.sender());
    }

    void onDown(Predicate<RaftEndpoint> replicas) {
        unconfirmed.removeIf(replicas);
        isSuccessorDown |= transferred.isDone() && transfer.isSuccessorAmong(replicas);
    }

    /** Ends the handover, if there is one, with the outcome of its transfer. */
    @SuppressWarnings("FutureReturnValueIgnored") // Completing a future throws nothing.
    void finish() {
        List<CompletableFuture<Void>> waiting = List.copyOf(callers);
        callers.clear();
        isActive = false;
        transferred.whenComplete((result, failure) -> waiting.forEach(
                failure == null ? done -> done.complete(null) : done -> done.completeExceptionally(failure)));
    }
}
