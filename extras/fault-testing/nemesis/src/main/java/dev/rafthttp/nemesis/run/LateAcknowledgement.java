package dev.rafthttp.nemesis.run;

import static dev.rafthttp.nemesis.run.Step.ELECTION;
import static dev.rafthttp.nemesis.run.Step.drop;
import static dev.rafthttp.nemesis.run.Step.dropReplication;
import static dev.rafthttp.nemesis.run.Step.is;
import static dev.rafthttp.raftpb.MessageType.MsgApp;
import static dev.rafthttp.raftpb.MessageType.MsgAppResp;
import static dev.rafthttp.raftpb.MessageType.MsgHeartbeat;
import static dev.rafthttp.raftpb.MessageType.MsgPreVote;
import static dev.rafthttp.raftpb.MessageType.MsgSnap;
import static dev.rafthttp.raftpb.MessageType.MsgVote;

import dev.rafthttp.MemberId;
import dev.rafthttp.admin.json.RoutedMessage;
import dev.rafthttp.nemesis.faults.FaultRule;
import dev.rafthttp.nemesis.run.ClusterView.Leader;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;

/**
 * One application of {@link Step#LATE_ACKNOWLEDGEMENT}. Confined to the run's thread.
 *
 * <p>A leader that ignores the term of a response treats an old acknowledgement of index <i>n</i> as an
 * acknowledgement of its current entries. That is wrong only if its log was truncated below <i>n</i> in between, and is
 * detectable only if the acknowledgement completes a majority. The step needs five voters, because the others must elect
 * a successor without the leader and that follower.
 */
final class LateAcknowledgement {
    static final int MIN_VOTERS = 5;

    /** Leaves room below the acknowledged index for the successor's first append and the leader's new entry. */
    private static final int ABANDONED_ENTRIES = 32;

    /** One for the successor, and one for the reelected leader. */
    private static final int MIN_ABANDONED_ENTRIES = 2;

    private final Run run;
    private final MemberId leader;
    private final long firstTerm;

    /** The follower whose acknowledgement arrives late. It is isolated after the first phase. */
    private final MemberId follower;

    private final List<MemberId> others;

    LateAcknowledgement(Run run) {
        this.run = run;
        leader = run.leader();
        firstTerm = run.currentLeader().term();
        follower = run.anyFollower();
        others = run.others(leader, follower);
    }

    void apply() throws RunFailure {
        run.note(
                "replace entries of leader %s that only %s has, reelect it, and repeat their acknowledgement",
                leader, follower);
        List<MemberId> voters = new ArrayList<>(run.voters());
        voters.remove(follower);
        if (!recordGoal(voters.size() > run.followersForMajority(), "too few voters are running")) {
            return;
        }
        RoutedMessage acknowledgement = replicateToFollowerOnly().orElse(null);
        if (acknowledgement == null) {
            run.goal(false, "the follower acknowledged too few entries; write without waiting for commits");
            return;
        }
        long index = acknowledgement.message().getIndex();
        if (!recordGoal(replaceLeadersEntries(index), "no successor replaced the entries")) {
            return;
        }
        // The successor's own entries would have to be repaired first.
        voters.remove(run.currentLeader().id());
        List<MemberId> replicas = voters.subList(0, run.followersForMajority() - 1);
        if (recordGoal(reelectLeader(replicas), "it was not elected again")
                && recordGoal(
                        awaitOneShortOfMajority(replicas, index), "it replicated no new entry up to that index")) {
            run.goal(deliver(acknowledgement), "it stepped down too soon");
        }
    }

    private boolean recordGoal(boolean isReached, String otherwise) {
        run.goal(isReached, otherwise);
        return isReached;
    }

    /** Returns the follower's acknowledgement of the last entry that it alone has received. */
    private Optional<RoutedMessage> replicateToFollowerOnly() throws RunFailure {
        List<FaultRule> rules = dropEntriesTo(others);
        rules.add(drop(MsgVote, MsgPreVote));
        run.setRules(rules);
        long sent = run.currentLeader().lastIndex();
        run.capture(is(MsgAppResp).and(Step.from(follower)).and(inTerm(firstTerm)));
        run.await(() -> run.currentLeader().has(follower, sent + ABANDONED_ENTRIES), 4);
        // Of several responses with one index, max returns the first. Later ones may respond to empty appends.
        return run.captured().stream()
                .filter(response -> response.message().getIndex() >= sent + MIN_ABANDONED_ENTRIES)
                .max(Comparator.comparingLong(response -> response.message().getIndex()));
    }

    /**
     * Lets the others elect a successor, whose first entries reach only the former leader. That gives it a log that
     * ends below the acknowledged index, and with which it can win an election.
     */
    private boolean replaceLeadersEntries(long acknowledgedIndex) throws RunFailure {
        List<FaultRule> rules = dropEntriesTo(others);
        rules.add(dropReplication().from(leader));
        rules.add(drop(MsgVote, MsgPreVote).from(leader));
        rules.add(drop(MsgSnap));
        rules.add(drop(MsgApp)
                .when(append -> append.getEntriesCount() > 0
                        && append.getIndex() + append.getEntriesCount() >= acknowledgedIndex));
        run.isolate(follower, rules.toArray(FaultRule[]::new));
        return run.awaitLeader(next -> !next.id().equals(leader) && hasEntryOfTerm(next, leader), 2 * ELECTION);
    }

    /** Lets only the former leader campaign. Once it leads, its entries reach only the given replicas. */
    private boolean reelectLeader(List<MemberId> replicas) throws RunFailure {
        List<FaultRule> rules = dropEntriesTo(
                others.stream().filter(member -> !replicas.contains(member)).toList());
        for (MemberId member : others) {
            rules.add(dropReplication().from(member));
            rules.add(drop(MsgVote, MsgPreVote).from(member));
        }
        run.isolate(follower, rules.toArray(FaultRule[]::new));
        // Without pre-votes, it needs several attempts, because the others' terms rise as fast as its own.
        return run.awaitLeader(next -> next.id().equals(leader), 2 * ELECTION);
    }

    /** Waits until only the follower is missing for the commit of a new entry that the old acknowledgement covers. */
    private boolean awaitOneShortOfMajority(List<MemberId> replicas, long acknowledgedIndex) throws RunFailure {
        return run.awaitLeader(
                next -> next.id().equals(leader)
                        && replicas.stream().allMatch(replica -> hasEntryOfTerm(next, replica))
                        && next.firstIndex() <= acknowledgedIndex,
                4);
    }

    /** Returns whether the recipient is still the leader afterward, and so announces what it has committed. */
    private boolean deliver(RoutedMessage acknowledgement) throws RunFailure {
        long term = run.currentLeader().term();
        run.deliver(acknowledgement);
        run.pause(0.25);
        Predicate<RoutedMessage> announcement =
                is(MsgApp).or(is(MsgHeartbeat)).and(Step.from(leader)).and(inTerm(term));
        boolean hasAnnounced = run.awaitMessage(announcement, 1).isPresent();
        // The first announcement may be to a follower that is told only of the entries that it has.
        run.pause(0.5);
        return hasAnnounced;
    }

    /** A leader can have followers before it has sent an entry of its term. Its first index is 0 until then. */
    private static boolean hasEntryOfTerm(Leader leader, MemberId member) {
        return leader.firstIndex() > 0 && leader.has(member, leader.firstIndex());
    }

    /** Empty appends still pass, because they are the heartbeats of a Raft that follows the paper. */
    private static List<FaultRule> dropEntriesTo(List<MemberId> members) {
        List<FaultRule> rules = new ArrayList<>();
        for (MemberId member : members) {
            rules.add(drop(MsgApp).to(member).when(append -> append.getEntriesCount() > 0));
            rules.add(drop(MsgSnap).to(member));
        }
        return rules;
    }

    private static Predicate<RoutedMessage> inTerm(long term) {
        return routed -> routed.message().getTerm() == term;
    }
}
