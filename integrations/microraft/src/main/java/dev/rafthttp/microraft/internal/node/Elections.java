package dev.rafthttp.microraft.internal.node;

import io.microraft.RaftEndpoint;
import io.microraft.RaftRole;
import io.microraft.impl.RaftNodeImpl;
import io.microraft.impl.handler.VoteRequestHandler;
import io.microraft.impl.handler.VoteResponseHandler;
import io.microraft.impl.state.RaftState;
import io.microraft.model.log.BaseLogEntry;
import io.microraft.model.message.AppendEntriesRequest;
import io.microraft.model.message.PreVoteRequest;
import io.microraft.model.message.PreVoteResponse;
import io.microraft.model.message.VoteRequest;
import io.microraft.model.message.VoteResponse;
import java.util.HashSet;
import java.util.Objects;
import java.util.Random;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Decides when a node campaigns, and runs the pre-vote in place of MicroRaft, which still casts the real votes.
 * Safety depends on two rules here: the first election needs all {@link Founders}, and a candidate that is no longer a
 * voter does not count its own vote. Confined to the node's executor.
 *
 * <ul>
 *   <li>A follower stops protecting a leader that it {@linkplain KnownLeader suspects}, but forgets it only when a
 *       pre-vote succeeds. A false alarm therefore changes nothing.
 *   <li>The voters campaign in turns, in an order that differs by group and term. If two pre-votes cross, the later one
 *       in that order is given up, so the vote is not split however long a round trip takes.
 *   <li>Every retry begins with a pre-vote, which travels behind the messages of the last attempt. A slow election can
 *       therefore finish, where MicroRaft would begin a new term each second.
 * </ul>
 */
final class Elections {
    /** Enough for a pre-vote on a local network, so that usually only one voter campaigns. */
    private static final long TURN_NANOS = TimeUnit.MILLISECONDS.toNanos(20);

    private static final long FIRST_RETRY_NANOS = TimeUnit.MILLISECONDS.toNanos(50);

    /** The longest delay between attempts, in election timeouts. */
    private static final int MAX_BACKOFF = 4;

    private final NodeLoop loop;
    private final RaftNodeImpl raft;
    private final RaftState state;
    private final KnownLeader leader;
    private final Founders founders;
    private final Random random;
    private final BiConsumer<RaftEndpoint, NodeMessage> outbox;
    private final long timeoutNanos;

    /** The voters that have granted the pre-vote for {@link #preVoteTerm}. */
    private final Set<RaftEndpoint> preVotes = new HashSet<>();

    /** The votes in the current term, which are counted here only if this node is no voter itself. */
    private final Set<RaftEndpoint> votes = new HashSet<>();

    /** The term for which a pre-vote is open, or 0. */
    private int preVoteTerm;

    /** The term in which this node has yielded to a pre-vote since it last had a leader, or -1. */
    private int yieldedTerm = -1;

    private long yieldEndNanos;

    private boolean hasDeadline;
    private long deadline;
    private int attempts;

    /** The last pre-vote that was refused for the leader's sake. Its sender may have had the report first. */
    private @Nullable PreVoteRequest refused;

    private long refusedNanos;

    Elections(
            NodeLoop loop,
            KnownLeader leader,
            Founders founders,
            Random random,
            BiConsumer<RaftEndpoint, NodeMessage> outbox) {
        this.loop = loop;
        this.leader = leader;
        this.founders = founders;
        this.random = random;
        this.outbox = outbox;
        raft = loop.raft();
        state = raft.state();
        timeoutNanos = TimeUnit.MILLISECONDS.toNanos(raft.getConfig().getLeaderElectionTimeoutMillis());
    }

    private boolean needsLeader() {
        return (state.role() == RaftRole.FOLLOWER || state.role() == RaftRole.CANDIDATE)
                && (state.leader() == null || leader.isDown());
    }

    /** Campaigns if that is due. */
    void advance() {
        if (state.role() == RaftRole.LEADER) {
            leader.onLeading();
        }
        if (!needsLeader()) {
            reset();
            return;
        }
        if (!hasDeadline) {
            campaignIn(state.leaderElectionQuorumSize() == 1 ? 0 : retryNanos());
        }
        if (loop.now() - deadline >= 0) {
            campaign();
        }
        loop.wakeAt(deadline);
    }

    private void reset() {
        hasDeadline = false;
        attempts = 0;
        preVoteTerm = 0;
        yieldedTerm = -1;
    }

    /** Must be called after the node has handled an append of its current leader. */
    void onAppend(AppendEntriesRequest append) {
        leader.onAppend(append);
        if (!leader.isDown()) {
            reset();
        } else if (append.getLogEntries().isEmpty()) {
            // Lets the suspect prove itself now, instead of at the end of a backoff.
            outbox.accept(append.getSender(), preVoteRequest());
        }
    }

    /** The node has started, or MicroRaft's leader timeout has elapsed. */
    void onElectionDue() {
        if (!hasDeadline) {
            campaignIn(0);
        }
    }

    void onDown(Predicate<RaftEndpoint> replicas) {
        if (!leader.onDown(replicas)) {
            return;
        }
        long turn = state.remoteVotingMembers().stream()
                .filter(voter -> !replicas.test(voter) && precedes(voter))
                .count();
        attempts = 0;
        campaignIn(turn * TURN_NANOS);
        PreVoteRequest early = refused;
        refused = null;
        if (turn > 0 && early != null && loop.now() - refusedNanos < timeoutNanos) {
            onPreVoteRequest(early);
        }
    }

    /** Returns whether a voter's turn comes before this node's. All members agree on that. */
    private boolean precedes(RaftEndpoint voter) {
        return priority(voter) < priority(raft.getLocalEndpoint());
    }

    private long priority(RaftEndpoint voter) {
        int seed = Objects.hash(
                raft.getGroupId().toString(), state.term(), voter.getId().toString());
        return new SplittableRandom(seed).nextLong();
    }

    private void campaignIn(long delayNanos) {
        hasDeadline = true;
        deadline = loop.now() + delayNanos;
    }

    /** Leaves the next attempt to a candidate that this node supports, which retries by itself. */
    private void yieldFor(long delayNanos) {
        preVoteTerm = 0;
        if (!hasDeadline || loop.now() + delayNanos - deadline > 0) {
            campaignIn(delayNanos);
        }
    }

    /** Yields only for a limited time in each term, because a candidate that cannot win also keeps asking. */
    private void yieldToPreVote() {
        if (yieldedTerm != state.term()) {
            yieldedTerm = state.term();
            yieldEndNanos = loop.now() + MAX_BACKOFF * timeoutNanos;
        }
        long left = yieldEndNanos - loop.now();
        if (left > 0) {
            yieldFor(Math.min(2 * retryNanos(), left));
        }
    }

    private long retryNanos() {
        long first = leader.isDown() ? FIRST_RETRY_NANOS : timeoutNanos;
        long delay = Math.min(first << Math.min(attempts, Byte.SIZE), MAX_BACKOFF * timeoutNanos);
        return delay + (long) (random.nextDouble() * delay / 4);
    }

    private void campaign() {
        campaignIn(retryNanos());
        if (attempts++ > 0) {
            founders.onPreVoteExpired(preVotes);
        }
        if (isVoter() && state.leaderElectionQuorumSize() == 1) {
            raft.toSingletonLeader();
            return;
        }
        preVoteTerm = state.term() + 1;
        preVotes.clear();
        NodeMessage request = preVoteRequest();
        state.remoteVotingMembers().forEach(voter -> outbox.accept(voter, request));
    }

    /** Returns this node's request for the next term. From a leader, it tells the followers that it has resigned. */
    NodeMessage preVoteRequest() {
        BaseLogEntry last = state.log().lastLogOrSnapshotEntry();
        return new NodeMessage.Plain(Models.FACTORY
                .createPreVoteRequestBuilder()
                .setGroupId(raft.getGroupId())
                .setSender(raft.getLocalEndpoint())
                .setTerm(state.term() + 1)
                .setLastLogTerm(last.getTerm())
                .setLastLogIndex(last.getIndex())
                .build());
    }

    /** A node whose removal is not committed may have to lead once more, but its own vote no longer counts. */
    private boolean isVoter() {
        return state.isVotingMember(raft.getLocalEndpoint());
    }

    void onPreVoteRequest(PreVoteRequest request) {
        RaftEndpoint candidate = request.getSender();
        boolean isNextTerm = request.getTerm() > state.term();
        if (isNextTerm && candidate.equals(state.leader()) && !leader.isDown()) {
            // The leader has stepped down, restarted or stopped. If it can win again, it will ask again.
            onDown(candidate::equals);
            return;
        }
        boolean protectsLeader =
                state.role() == RaftRole.LEADER || !(leader.isDown() || raft.isLeaderHeartbeatTimeoutElapsed());
        BaseLogEntry last = state.log().lastLogOrSnapshotEntry();
        int lead = last.getTerm() == request.getLastLogTerm()
                ? Long.compare(request.getLastLogIndex(), last.getIndex())
                : Integer.compare(request.getLastLogTerm(), last.getTerm());
        boolean isStale = request.getTerm() < state.term();
        boolean isGranted = !isStale && !protectsLeader && lead >= 0;
        outbox.accept(
                candidate,
                new NodeMessage.Plain(Models.FACTORY
                        .createPreVoteResponseBuilder()
                        .setGroupId(raft.getGroupId())
                        .setSender(raft.getLocalEndpoint())
                        .setTerm(isGranted ? request.getTerm() : state.term())
                        .setGranted(isGranted)
                        .build()));
        if (protectsLeader) {
            refused = request;
            refusedNanos = loop.now();
        } else if (lead < 0 && (attempts > 2 || (isNextTerm && state.role() == RaftRole.FOLLOWER))) {
            // This node is the better candidate, so it waits neither for its turn nor for the end of a backoff.
            campaignIn(0);
        } else if (isGranted && isNextTerm && (lead > 0 || preVoteTerm == 0 || precedes(candidate))) {
            yieldToPreVote();
        }
    }

    void onPreVoteResponse(PreVoteResponse response) {
        leader.onPreVoteResponse(response.getSender());
        if (!needsLeader() || !state.isVotingMember(response.getSender())) {
            return;
        }
        if (!response.isGranted()) {
            // A voter in a later term would otherwise refuse every attempt.
            if (response.getTerm() > state.term() + 1) {
                raft.toFollower(response.getTerm());
            }
        } else if (response.getTerm() == preVoteTerm && preVoteTerm == state.term() + 1) {
            preVotes.add(response.getSender());
            founders.onPreVoteGranted(response.getSender());
            int needed = founders.areAllNeeded() ? state.votingMemberCount() : state.leaderElectionQuorumSize();
            if (preVotes.size() + (isVoter() ? 1 : 0) >= needed) {
                preVoteTerm = 0;
                votes.clear();
                raft.toCandidate(true);
                campaignIn(retryNanos());
            }
        }
    }

    void onVoteRequest(VoteRequest request) {
        // MicroRaft protects its leader only against a sticky request.
        new VoteRequestHandler(
                        raft,
                        Models.FACTORY
                                .createVoteRequestBuilder()
                                .setGroupId(request.getGroupId())
                                .setSender(request.getSender())
                                .setTerm(request.getTerm())
                                .setLastLogTerm(request.getLastLogTerm())
                                .setLastLogIndex(request.getLastLogIndex())
                                .setSticky(request.isSticky() && !leader.isDown())
                                .build())
                .run();
        if (request.getTerm() == state.term() && request.getSender().equals(state.votedEndpoint())) {
            founders.onVoteGranted(request);
            attempts = 0;
            yieldFor(timeoutNanos);
        }
    }

    void onVoteResponse(VoteResponse response) {
        if (state.role() != RaftRole.CANDIDATE) {
            return;
        }
        if (isVoter() || response.getTerm() != state.term()) {
            new VoteResponseHandler(raft, response).run();
        } else if (response.isGranted() && state.isVotingMember(response.getSender())) {
            votes.add(response.getSender());
            if (votes.size() >= state.leaderElectionQuorumSize()) {
                raft.toLeader();
            }
        }
    }
}
