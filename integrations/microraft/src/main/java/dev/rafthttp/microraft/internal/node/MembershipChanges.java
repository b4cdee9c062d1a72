package dev.rafthttp.microraft.internal.node;

import io.microraft.MembershipChangeMode;
import io.microraft.RaftEndpoint;
import io.microraft.impl.state.RaftState;
import io.microraft.impl.task.MembershipChangeTask;
import io.microraft.impl.util.OrderedFuture;
import io.microraft.report.RaftGroupMembers;
import java.util.ArrayDeque;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Queue;
import java.util.Set;

/**
 * Admits a membership change only if the voters after it have a working majority, like etcd's strict reconfiguration
 * check. A change takes effect when it is appended, so without that majority not even its reversal could be committed.
 * Confined to the node's executor.
 */
final class MembershipChanges {
    /** How many heartbeat periods the members have to respond. The second one makes up for a lost heartbeat. */
    private static final int PERIODS = 2;

    private final NodeLoop loop;
    private final RaftState state;
    private final Replication replication;
    private final Queue<Pending> pending = new ArrayDeque<>();

    /** The arguments and the result of {@code changeMembership}. */
    record Change(
            RaftEndpoint member,
            MembershipChangeMode mode,
            long membersIndex,
            OrderedFuture<RaftGroupMembers> result) {}

    /**
     * @param round only a response to this round of heartbeats, or a later one, shows that a member is alive now
     * @param commitIndex what a learner must have stored before it is promoted
     */
    private record Pending(Change change, int term, long round, long commitIndex, long deadline) {}

    MembershipChanges(NodeLoop loop, Replication replication) {
        this.loop = loop;
        this.replication = replication;
        state = loop.state();
    }

    void add(Change change) {
        long deadline = loop.now() + PERIODS * replication.heartbeatPeriodNanos();
        pending.add(new Pending(change, state.term(), replication.beginRound(), state.commitIndex(), deadline));
        if (replication.refresh()) {
            replication.forEach(Progress::contactNow);
        }
        advance();
    }

    /** Appends the changes that have become safe, and refuses those whose time is up. */
    void advance() {
        for (int count = pending.size(); count > 0 && !loop.isStopped(); count--) {
            if (!tryFinish(pending.element())) {
                pending.add(pending.element());
            }
            // A change that has terminated the node has emptied the queue.
            pending.poll();
        }
    }

    private boolean tryFinish(Pending waiting) {
        Change change = waiting.change;
        if (!replication.refresh() || waiting.term != state.term()) {
            change.result.fail(loop.raft().newNotLeaderException());
        } else if (isInvalid(change)) {
            run(change);
        } else if (isPromotion(change) && !state.isKnownMember(change.member)) {
            change.result.fail(new IllegalArgumentException(refusal(change)
                    + "it is not a learner; add it with ADD_LEARNER, and promote it once it has caught up"));
        } else {
            String obstacle = obstacleTo(waiting);
            if (obstacle.isEmpty()) {
                run(change);
            } else if (loop.now() - waiting.deadline >= 0) {
                change.result.fail(new Call.NotApplied(refusal(change) + obstacle, state.leader()));
            } else {
                loop.wakeAt(waiting.deadline);
                return false;
            }
        }
        return true;
    }

    private static boolean isPromotion(Change change) {
        return change.mode == MembershipChangeMode.ADD_OR_PROMOTE_TO_FOLLOWER;
    }

    /** Returns whether MicroRaft refuses the change itself, with an exception that its callers know. */
    private boolean isInvalid(Change change) {
        return change.membersIndex != state.committedGroupMembers().getLogIndex()
                || switch (change.mode) {
                    case ADD_LEARNER -> state.isKnownMember(change.member);
                    case ADD_OR_PROMOTE_TO_FOLLOWER -> state.isVotingMember(change.member);
                    case REMOVE_MEMBER ->
                        !state.isKnownMember(change.member)
                                || votersAfter(change).isEmpty();
                };
    }

    private Set<RaftEndpoint> votersAfter(Change change) {
        Set<RaftEndpoint> voters = new LinkedHashSet<>(state.votingMembers());
        if (isPromotion(change)) {
            voters.add(change.member);
        } else if (change.mode == MembershipChangeMode.REMOVE_MEMBER) {
            voters.remove(change.member);
        }
        return voters;
    }

    /** Returns why the change is not safe yet, or an empty string if it is. */
    private String obstacleTo(Pending waiting) {
        Change change = waiting.change;
        Set<RaftEndpoint> voters = votersAfter(change);
        List<RaftEndpoint> missing = voters.stream()
                .filter(voter -> !voter.equals(state.localEndpoint())
                        && replication.progressOf(voter).confirmedRound() < waiting.round)
                .toList();
        if (2 * missing.size() >= voters.size()) {
            return "the voters " + voters + " would have no working majority, because " + missing + " did not respond";
        }
        if (!isPromotion(change)) {
            return "";
        }
        if (missing.contains(change.member)) {
            return "it did not respond";
        }
        long match = replication.progressOf(change.member).match();
        return match < waiting.commitIndex
                ? "it has only " + match + " of the " + state.commitIndex() + " committed entries"
                : "";
    }

    private static String refusal(Change change) {
        String verb = switch (change.mode) {
            case ADD_LEARNER -> "add";
            case ADD_OR_PROMOTE_TO_FOLLOWER -> "promote";
            case REMOVE_MEMBER -> "remove";
        };
        return "cannot " + verb + " member " + change.member + ": ";
    }

    private void run(Change change) {
        new MembershipChangeTask(loop.raft(), change.result, change.member, change.mode, change.membersIndex).run();
    }

    void onTermination() {
        pending.forEach(waiting -> waiting.change.result.fail(loop.raft().newNotLeaderException()));
        pending.clear();
    }
}
