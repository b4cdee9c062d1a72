package dev.rafthttp.microraft.internal.node;

import io.microraft.RaftEndpoint;
import io.microraft.RaftNodeStatus;
import io.microraft.RaftRole;
import io.microraft.impl.RaftNodeImpl;
import io.microraft.impl.state.LeadershipTransferState;
import io.microraft.impl.state.RaftState;
import io.microraft.impl.util.OrderedFuture;
import io.microraft.model.log.BaseLogEntry;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.BiConsumer;
import java.util.function.Predicate;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;

/**
 * Hands the leadership to another voter as soon as that voter has the last entry. With a write in flight, MicroRaft
 * would postpone the transfer by a whole heartbeat period, and reject writes meanwhile. Confined to the node's executor.
 */
final class LeadershipTransfer {
    /**
     * How long a chosen successor may lack the last entry before another one is chosen. Choosing the first voter that
     * has it would move all busy groups to the fastest member.
     */
    private static final long SUCCESSOR_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

    private final NodeLoop loop;
    private final NodeHost host;
    private final Replication replication;
    private final BiConsumer<RaftEndpoint, NodeMessage> outbox;
    private final RaftNodeImpl raft;
    private final RaftState state;

    /** The rest is valid while MicroRaft has a transfer state, with which it refuses new operations. */
    private @Nullable RaftEndpoint successor;

    private boolean mayChooseOther;
    private long startNanos;
    private long triggerNanos;

    /** A successor must confirm this round, because an idle replica that has stopped still seems up to date. */
    private long round;

    LeadershipTransfer(
            NodeLoop loop, NodeHost host, Replication replication, BiConsumer<RaftEndpoint, NodeMessage> outbox) {
        this.loop = loop;
        this.host = host;
        this.replication = replication;
        this.outbox = outbox;
        raft = loop.raft();
        state = raft.state();
    }

    /** Starts a transfer to a suitable voter, or joins the current one. Does nothing if there is no such voter. */
    void startToAny(OrderedFuture<Object> done) {
        LeadershipTransferState current = state.leadershipTransferState();
        if (current != null) {
            start(current.endpoint(), done);
            return;
        }
        chooseAny().ifPresentOrElse(chosen -> start(chosen, done), () -> done.completeNull(state.commitIndex()));
        mayChooseOther = true;
    }

    /** Starts a transfer, with the outcomes that MicroRaft documents. */
    void start(RaftEndpoint target, OrderedFuture<Object> done) {
        String refusal = "cannot transfer the leadership to " + target + ": ";
        if (!raft.getCommittedMembers().getVotingMembers().contains(target)) {
            done.fail(new IllegalArgumentException(refusal + "it is not a committed voter"));
        } else if (raft.getStatus() != RaftNodeStatus.ACTIVE) {
            done.fail(new IllegalStateException(refusal + "the status is " + raft.getStatus()));
        } else if (state.role() != RaftRole.LEADER) {
            done.fail(raft.newNotLeaderException());
        } else if (target.equals(raft.getLocalEndpoint())) {
            done.completeNull(state.commitIndex());
        } else if (state.initLeadershipTransfer(target, done)) {
            successor = target;
            mayChooseOther = false;
            startNanos = loop.now();
            triggerNanos = startNanos;
            round = replication.beginRound();
        }
    }

    /** Asks the successor to campaign once it can win, and repeats that after each heartbeat period. */
    void advance() {
        RaftEndpoint target = successor;
        if (state.leadershipTransferState() == null || target == null) {
            return;
        }
        long now = loop.now();
        long deadline = startNanos + TimeUnit.SECONDS.toNanos(raft.getConfig().getLeaderHeartbeatTimeoutSecs());
        if (now - deadline >= 0) {
            fail(target, "timed out");
            return;
        }
        loop.wakeAt(deadline);
        if (!isCommitted() || now - triggerNanos < 0) {
            return;
        }
        List<RaftEndpoint> upToDate = candidates(0).stream()
                .filter(voter -> replication.progressOf(voter).match() == state.commitIndex())
                .filter(voter -> replication.progressOf(voter).confirmedRound() >= round)
                .toList();
        if (upToDate.contains(target)) {
            trigger(target);
        } else if (mayChooseOther && now - startNanos >= SUCCESSOR_NANOS) {
            host.chooseSuccessor(upToDate).ifPresent(this::trigger);
        } else if (mayChooseOther) {
            loop.wakeAt(startNanos + SUCCESSOR_NANOS);
        }
    }

    /** Writes are refused during a transfer, so it does not wait for a successor that is down. */
    void onDown(Predicate<RaftEndpoint> replicas) {
        RaftEndpoint target = successor;
        if (state.leadershipTransferState() == null || target == null || !replicas.test(target)) {
            return;
        }
        Optional<RaftEndpoint> other = mayChooseOther ? chooseAny() : Optional.empty();
        other.ifPresentOrElse(chosen -> successor = chosen, () -> fail(target, "failed, because that member is down"));
        triggerNanos = loop.now();
    }

    /** Tests the successor of the current or the last transfer. */
    boolean isSuccessorAmong(Predicate<RaftEndpoint> replicas) {
        return successor != null && replicas.test(successor);
    }

    private Optional<RaftEndpoint> chooseAny() {
        // While entries are in flight, a voter that is one append behind is as suitable as the others.
        long maxLag = isCommitted() ? 0 : raft.getConfig().getAppendEntriesRequestBatchSize();
        return replication.refresh() ? host.chooseSuccessor(candidates(maxLag)) : Optional.empty();
    }

    private void fail(RaftEndpoint target, String outcome) {
        state.completeLeadershipTransfer(
                new TimeoutException("the leadership transfer from " + loop.name() + " to " + target + " " + outcome));
    }

    private void trigger(RaftEndpoint voter) {
        successor = voter;
        triggerNanos = loop.now() + replication.heartbeatPeriodNanos();
        BaseLogEntry last = state.log().lastLogOrSnapshotEntry();
        outbox.accept(
                voter,
                new NodeMessage.Plain(Models.FACTORY
                        .createTriggerLeaderElectionRequestBuilder()
                        .setGroupId(raft.getGroupId())
                        .setSender(raft.getLocalEndpoint())
                        .setTerm(state.term())
                        .setLastLogTerm(last.getTerm())
                        .setLastLogIndex(last.getIndex())
                        .build()));
    }

    private boolean isCommitted() {
        return state.commitIndex() == state.log().lastLogOrSnapshotIndex();
    }

    /** Returns the responsive voters that are at most {@code maxLag} entries behind the best. */
    private List<RaftEndpoint> candidates(long maxLag) {
        List<RaftEndpoint> voters = state.remoteVotingMembers().stream()
                .filter(raft.getCommittedMembers().getVotingMembers()::contains)
                .filter(voter -> replication.progressOf(voter).isResponsive())
                .toList();
        ToLongFunction<RaftEndpoint> match =
                voter -> replication.progressOf(voter).match();
        long best = voters.stream().mapToLong(match).max().orElse(0);
        return voters.stream()
                .filter(voter -> match.applyAsLong(voter) >= best - maxLag)
                .toList();
    }
}
