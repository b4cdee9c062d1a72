package dev.rafthttp.microraft.internal.node;

import io.microraft.RaftEndpoint;
import io.microraft.impl.RaftNodeImpl;
import io.microraft.impl.state.FollowerState;
import io.microraft.impl.state.LeaderState;
import io.microraft.impl.state.RaftGroupMembersState;
import io.microraft.impl.state.RaftState;
import io.microraft.impl.task.FlushTask;
import io.microraft.model.log.LogEntry;
import io.microraft.model.log.SnapshotEntry;
import io.microraft.model.message.AppendEntriesFailureResponse;
import io.microraft.model.message.AppendEntriesRequest;
import io.microraft.model.message.AppendEntriesSuccessResponse;
import io.microraft.model.message.RaftMessage;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * A leader's side of replication, in place of MicroRaft's: it keeps a {@link Progress} for each follower, builds their
 * messages, and tells MicroRaft what they have stored. Confined to the node's executor.
 */
final class Replication implements Progress.Leader {
    /** Never matches one of MicroRaft's own numbers, so its backoff never ends, and it builds no more appends. */
    private static final long NO_FLOW_CONTROL_NUMBER = -1;

    private final NodeLoop loop;
    private final NodeHost host;
    private final RetainedLog log;
    private final HeapBudget.Part budget;
    private final long foundersDigest;
    private final BiConsumer<RaftEndpoint, NodeMessage> outbox;
    private final RaftNodeImpl raft;
    private final RaftState state;
    private final Map<RaftEndpoint, Follower> followers = new LinkedHashMap<>();

    private @Nullable LeaderState leadership;
    private @Nullable RaftGroupMembersState members;
    private int term;
    private long round;

    private record Follower(FollowerState state, Progress progress, SnapshotTransfer transfer) {}

    Replication(
            NodeLoop loop,
            NodeHost host,
            RetainedLog log,
            HeapBudget.Part budget,
            long foundersDigest,
            BiConsumer<RaftEndpoint, NodeMessage> outbox) {
        this.loop = loop;
        this.host = host;
        this.log = log;
        this.budget = budget;
        this.foundersDigest = foundersDigest;
        this.outbox = outbox;
        raft = loop.raft();
        state = raft.state();
    }

    /** Follows the node's log, role and membership, and returns whether it leads. Must precede the other methods. */
    @SuppressWarnings("ReferenceEquality") // MicroRaft creates new objects for each leadership and membership.
    boolean refresh() {
        log.sync();
        LeaderState current = state.leaderState();
        if (current != leadership) {
            leadership = current;
            members = null;
            term = state.term();
            followers.clear();
        }
        if (current != null && members != state.effectiveGroupMembers()) {
            members = state.effectiveGroupMembers();
            followers
                    .entrySet()
                    .removeIf(known -> current.getFollowerStateOrNull(known.getKey()) != known.getValue().state);
            state.remoteMembers()
                    .forEach(member -> followers.computeIfAbsent(member, added -> {
                        FollowerState follower = current.getFollowerState(added);
                        if (!follower.isRequestBackoffSet()) {
                            follower.setRequestBackoff(1, 1);
                        }
                        SnapshotTransfer transfer =
                                new SnapshotTransfer(added, loop, host, log, this::snapshotInTransfer);
                        return new Follower(
                                follower, new Progress(added, this, log, transfer, follower.nextIndex() - 1), transfer);
                    }));
        }
        return current != null;
    }

    /** Sends what is due, and then syncs the leader's copy of those entries, which may commit them. */
    void send() {
        LeaderState leader = leadership;
        boolean needsSync = state.logReplicationQuorumSize() == 1;
        String problem = null;
        for (Follower follower : followers.values()) {
            needsSync |= follower.progress.send();
            problem = problem == null ? follower.transfer.problem() : problem;
        }
        host.setProblem(NodeHost.Problem.SNAPSHOT, problem);
        if (needsSync && leader != null && leader.flushedLogIndex() < log.lastIndex()) {
            new FlushTask(raft).run();
            loop.requestPass();
        }
    }

    /** Returns the followers of a node that has led until its termination, and otherwise none. */
    Set<RaftEndpoint> lastFollowers() {
        return term == state.term() ? followers.keySet() : Set.of();
    }

    /** Tells those followers the last commit index. */
    void sendFarewell() {
        log.sync();
        forEach(lastFollowers()::contains, progress -> progress.sendHeartbeat(now()));
    }

    void forEach(Consumer<Progress> action) {
        followers.values().forEach(follower -> action.accept(follower.progress));
    }

    void forEach(Predicate<RaftEndpoint> filter, Consumer<Progress> action) {
        followers.forEach((endpoint, follower) -> {
            if (filter.test(endpoint)) {
                action.accept(follower.progress);
            }
        });
    }

    void onAccepted(AppendEntriesSuccessResponse response) {
        Follower follower = responder(response, response.getQuerySequenceNumber());
        if (follower == null) {
            return;
        }
        follower.progress.onAccepted(response.getLastLogIndex(), response.getFlowControlSequenceNumber());
        if (follower.progress.match() > follower.state.matchIndex()) {
            boolean mayCommit = mayCommit();
            for (Follower each : followers.values()) {
                if (mayCommit || log.termAt(each.progress.match()) != term) {
                    each.state.matchIndex(each.progress.match());
                }
            }
            raft.tryAdvanceCommitIndex();
        }
    }

    /**
     * MicroRaft commits with half of an even number of voters. The other half could then elect a former leader that
     * has an uncommitted new voter on its side, unless a true majority has an entry of this term.
     */
    private boolean mayCommit() {
        return hasCommittedInTerm()
                || hasVoters(state.leaderElectionQuorumSize(), progress -> log.termAt(progress.match()) == term);
    }

    void onRejected(AppendEntriesFailureResponse response, long hint) {
        if (leadership != null && response.getTerm() > term && state.isKnownMember(response.getSender())) {
            raft.toFollower(response.getTerm());
            return;
        }
        Follower follower = responder(response, response.getQuerySequenceNumber());
        if (follower != null) {
            follower.progress.onRejected(
                    response.getExpectedNextIndex() - 1, hint, response.getFlowControlSequenceNumber());
        }
    }

    void onChunkRequest(NodeMessage.ChunkRequest request) {
        Follower follower = responder(request.message(), request.message().getQuerySequenceNumber());
        if (follower != null) {
            follower.progress.onChunkRequest(request);
        }
    }

    private @Nullable SnapshotEntry snapshotInTransfer() {
        return followers.values().stream()
                .map(follower -> follower.transfer.snapshot())
                .filter(Objects::nonNull)
                .findAny()
                .orElse(null);
    }

    /** Records a response, and returns its sender unless it is stale. */
    private @Nullable Follower responder(RaftMessage response, long confirmedRound) {
        Follower follower = response.getTerm() == term ? followers.get(response.getSender()) : null;
        if (follower != null) {
            follower.state.responseReceived(
                    NO_FLOW_CONTROL_NUMBER, raft.getClock().millis());
            follower.progress.onResponse(confirmedRound);
        }
        return follower;
    }

    boolean hasCommittedInTerm() {
        return log.termAt(state.commitIndex()) == term;
    }

    /**
     * Returns whether the voters that match a condition could commit an entry. The smaller quorum of an even number of
     * voters is safe only once this term has committed one.
     */
    boolean hasQuorum(Predicate<Progress> condition) {
        return hasVoters(
                hasCommittedInTerm() ? state.logReplicationQuorumSize() : state.leaderElectionQuorumSize(), condition);
    }

    /** Returns whether enough voters match a condition. The leader always does. */
    private boolean hasVoters(int count, Predicate<Progress> condition) {
        int found = state.isVotingMember(raft.getLocalEndpoint()) ? 1 : 0;
        for (RaftEndpoint voter : state.remoteVotingMembers()) {
            found += condition.test(progressOf(voter)) ? 1 : 0;
        }
        return found >= count;
    }

    Progress progressOf(RaftEndpoint follower) {
        return Objects.requireNonNull(followers.get(follower)).progress;
    }

    /** Returns the index after which some follower needs the log. */
    long neededAfter() {
        long needed = Long.MAX_VALUE;
        for (Follower follower : followers.values()) {
            needed = Math.min(needed, follower.progress.neededAfter());
        }
        return needed;
    }

    /** Begins a round of reads, and returns its number. Only messages that are built from now on have that number. */
    long beginRound() {
        return ++round;
    }

    @Override
    public long round() {
        return round;
    }

    @Override
    public long now() {
        return loop.now();
    }

    @Override
    public void wakeAt(long nanos) {
        loop.wakeAt(nanos);
    }

    @Override
    public long commitIndex() {
        return state.commitIndex();
    }

    @Override
    public long heartbeatPeriodNanos() {
        return TimeUnit.SECONDS.toNanos(raft.getConfig().getLeaderHeartbeatPeriodSecs());
    }

    @Override
    public long windowBytes() {
        return budget.windowBytes();
    }

    @Override
    public List<LogEntry> entries(RaftEndpoint follower, long previous, long maxBytes) {
        return log.entriesAfter(
                previous,
                raft.getConfig().getAppendEntriesRequestBatchSize(),
                Math.min(maxBytes, host.maxMessageBytes(follower) - Payload.FRAMING_BYTES));
    }

    @Override
    public void sendAppend(RaftEndpoint follower, long previous, List<LogEntry> entries, long number) {
        AppendEntriesRequest append = Models.FACTORY
                .createAppendEntriesRequestBuilder()
                .setGroupId(raft.getGroupId())
                .setSender(raft.getLocalEndpoint())
                .setTerm(term)
                .setPreviousLogIndex(previous)
                // Only a heartbeat can name an entry that has left the log. A rejection of it is ignored.
                .setPreviousLogTerm(previous < log.baseIndex() ? 0 : log.termAt(previous))
                .setCommitIndex(state.commitIndex())
                .setLogEntries(entries)
                .setQuerySequenceNumber(entries.isEmpty() ? round : 0)
                .setFlowControlSequenceNumber(number)
                .build();
        outbox.accept(
                follower,
                entries.isEmpty()
                        ? new NodeMessage.Heartbeat(append, number > 0 ? foundersDigest : Founders.NO_DIGEST)
                        : new NodeMessage.Plain(append));
    }
}
