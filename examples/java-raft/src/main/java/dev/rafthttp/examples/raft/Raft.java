package dev.rafthttp.examples.raft;

import com.google.protobuf.ByteString;
import dev.rafthttp.MemberId;
import dev.rafthttp.raftpb.Entry;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.raftpb.MessageType;
import dev.rafthttp.raftpb.Snapshot;
import dev.rafthttp.raftpb.SnapshotMetadata;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The Raft algorithm for a fixed membership. Section numbers refer to the extended version of the Raft paper.
 *
 * <p>It has no threads, clock or network, and changes its {@link Storage} only in memory. Its owner passes in events,
 * syncs the storage, and then sends what {@link #advance} returns. Not thread-safe.
 */
final class Raft {
    private static final Logger LOG = LoggerFactory.getLogger(Raft.class);

    /** The shortest election timeout. It counts ticks, not time, so a slow sync does not trigger an election. */
    static final int ELECTION_TICKS = 10;

    /** A leader steps down after this long without a majority. By then, every follower's election timer has expired. */
    static final int STEP_DOWN_TICKS = 2 * ELECTION_TICKS;

    /** How long the leader waits for a response to an append before it probes, and after a failed snapshot. */
    static final int RETRY_TICKS = 5;

    /** Keeps a MsgApp well below the transport's size limit. The transport drops a larger message every time. */
    static final int MAX_APPEND_BYTES = 1 << 20;

    private enum Role {
        FOLLOWER,
        CANDIDATE,
        LEADER
    }

    /** What the leader knows about a follower. It sends one append or snapshot at a time. */
    private static final class Progress {
        /** The last entry that the follower has confirmed to be the same as the leader's. */
        long matchIndex;

        /** The first entry of the append in flight, or else of the next one. */
        long nextIndex;

        /** The last entry of the append in flight, or 0 if there is none. */
        long sentIndex;

        boolean hasProbed;
        int ticksUntilRetry;
        long ticksSinceResponse;
        boolean isReachable = true;
        boolean isSendingSnapshot;

        Progress(long nextIndex) {
            this.nextIndex = nextIndex;
        }

        /** Stops waiting for the append in flight, which has arrived or is lost. */
        void endAppend() {
            sentIndex = 0;
            hasProbed = false;
            ticksUntilRetry = 0;
        }
    }

    private final long id;
    private final List<Long> peers;
    private final int maxEntriesPerMessage;
    private final Storage storage;
    private final Random random;
    private final List<Message> outbox = new ArrayList<>();
    private final Set<Long> votes = new HashSet<>();

    /** Empty unless this member is the leader. */
    private final Map<Long, Progress> followers = new HashMap<>();

    private Role role = Role.FOLLOWER;
    private @Nullable MemberId leader;
    private long commitIndex;
    private int ticksUntilElection;

    Raft(Config config, Storage storage, Random random) {
        this.id = config.id().value();
        this.peers = config.members().keySet().stream()
                .map(MemberId::value)
                .filter(member -> member != id)
                .toList();
        this.maxEntriesPerMessage = config.maxEntriesPerMessage();
        this.storage = storage;
        this.random = random;
        commitIndex = storage.snapshot().getIndex();
        resetElectionTimer();
    }

    boolean isLeader() {
        return role == Role.LEADER;
    }

    /** Returns the leader of the current term, if it is known. */
    @Nullable MemberId leader() {
        return leader;
    }

    long commitIndex() {
        return commitIndex;
    }

    void tick() {
        if (isLeader()) {
            followers.forEach(this::tickFollower);
            stepDownWithoutMajority();
        } else if (--ticksUntilElection == 0) {
            campaign();
        }
    }

    /** Appends a command to the leader's log. */
    void propose(ByteString command) {
        storage.append(Entry.newBuilder()
                .setTerm(storage.term())
                .setIndex(storage.lastIndex() + 1)
                .setData(command)
                .build());
    }

    void step(Message message) {
        if (!peers.contains(message.getFrom())) {
            return;
        }
        if (message.getTerm() < storage.term()) {
            // A deposed leader learns the new term from this response. All other old messages are ignored (§5.1).
            if (message.getType() == MessageType.MsgHeartbeat) {
                send(MessageType.MsgHeartbeatResp, message.getFrom(), Message.newBuilder());
            }
            return;
        }
        if (message.getTerm() > storage.term()) {
            storage.setTermAndVote(message.getTerm(), Storage.NO_VOTE);
            become(Role.FOLLOWER);
        }
        switch (message.getType()) {
            case MsgVote -> onVoteRequest(message);
            case MsgVoteResp -> onVoteResponse(message);
            case MsgHeartbeat, MsgApp, MsgSnap -> onLeaderRequest(message);
            case MsgHeartbeatResp, MsgAppResp -> onFollowerResponse(message);
            default -> LOG.warn("ignoring {} from member {}", message.getType(), new MemberId(message.getFrom()));
        }
    }

    /** Treats the append in flight as lost, and sends no other until the follower responds to a heartbeat. */
    void reportUnreachable(long peer) {
        Progress follower = followers.get(peer);
        if (follower != null) {
            follower.isReachable = false;
            follower.endAppend();
        }
    }

    /**
     * Resumes replication after a snapshot transfer. The transport always reports the result, so no timeout is needed.
     * Only a MsgAppResp confirms that the follower has installed the snapshot.
     */
    void reportSnapshot(Message snapshot, boolean hasArrived) {
        Progress follower = followers.get(snapshot.getTo());
        if (follower == null || snapshot.getTerm() != storage.term()) {
            return;
        }
        follower.isSendingSnapshot = false;
        if (hasArrived) {
            long index = snapshot.getSnapshot().getMetadata().getIndex();
            follower.nextIndex = Math.max(follower.nextIndex, index + 1);
        } else {
            follower.ticksUntilRetry = RETRY_TICKS;
        }
    }

    /** Commits and replicates what it can, and returns all messages to send. The storage must just have been synced. */
    List<Message> advance() {
        if (isLeader()) {
            commitReplicatedEntries();
            followers.forEach(this::replicate);
        }
        List<Message> messages = List.copyOf(outbox);
        outbox.clear();
        return messages;
    }

    private void send(MessageType type, long to, Message.Builder message) {
        outbox.add(message.setType(type)
                .setFrom(id)
                .setTo(to)
                .setTerm(storage.term())
                .build());
    }

    private int majority() {
        return (peers.size() + 1) / 2 + 1;
    }

    // Elections (§5.2).

    private void become(Role next) {
        role = next;
        leader = next == Role.LEADER ? new MemberId(id) : null;
        votes.clear();
        followers.clear();
    }

    private void resetElectionTimer() {
        ticksUntilElection = ELECTION_TICKS + random.nextInt(ELECTION_TICKS);
    }

    private void campaign() {
        storage.setTermAndVote(storage.term() + 1, id);
        become(Role.CANDIDATE);
        resetElectionTimer();
        for (long peer : peers) {
            send(
                    MessageType.MsgVote,
                    peer,
                    Message.newBuilder().setIndex(storage.lastIndex()).setLogTerm(storage.lastTerm()));
        }
        countVote(id);
    }

    private void onVoteRequest(Message request) {
        // A candidate that lacks one of this member's entries might lack a committed one (§5.4.1).
        boolean isUpToDate = request.getLogTerm() > storage.lastTerm()
                || (request.getLogTerm() == storage.lastTerm() && request.getIndex() >= storage.lastIndex());
        boolean isGranted = isUpToDate && (storage.vote() == Storage.NO_VOTE || storage.vote() == request.getFrom());
        if (isGranted) {
            storage.setTermAndVote(storage.term(), request.getFrom());
            resetElectionTimer();
        }
        send(MessageType.MsgVoteResp, request.getFrom(), Message.newBuilder().setReject(!isGranted));
    }

    private void onVoteResponse(Message response) {
        if (role == Role.CANDIDATE && !response.getReject()) {
            countVote(response.getFrom());
        }
    }

    private void countVote(long voter) {
        votes.add(voter);
        if (votes.size() >= majority()) {
            LOG.info("member {} is the leader in term {}", new MemberId(id), storage.term());
            become(Role.LEADER);
            peers.forEach(peer -> followers.put(peer, new Progress(storage.lastIndex() + 1)));
            // The entries of earlier terms can be committed only by one of this term (§5.4.2).
            propose(ByteString.EMPTY);
        }
    }

    // The follower (§5.3, §7).

    private void onLeaderRequest(Message request) {
        become(Role.FOLLOWER);
        leader = new MemberId(request.getFrom());
        resetElectionTimer();
        switch (request.getType()) {
            case MsgApp -> onAppend(request);
            case MsgSnap -> onSnapshot(request);
            default -> onHeartbeat(request);
        }
    }

    private void onHeartbeat(Message heartbeat) {
        // The leader announces only entries that this member has acknowledged. If they are gone, its votes may be too,
        // and it could help to elect a leader that lacks committed entries.
        if (heartbeat.getCommit() > storage.lastIndex()) {
            throw new IllegalStateException("the leader's commit index " + heartbeat.getCommit()
                    + " exceeds this member's last index " + storage.lastIndex() + "; the log was lost");
        }
        commitIndex = Math.max(commitIndex, heartbeat.getCommit());
        send(MessageType.MsgHeartbeatResp, heartbeat.getFrom(), Message.newBuilder());
    }

    private void onAppend(Message append) {
        // Committed entries always match. They may be in the snapshot by now, and so cannot be compared.
        if (append.getIndex() < commitIndex || storage.contains(append.getIndex(), append.getLogTerm())) {
            for (Entry entry : append.getEntriesList()) {
                // A repeated append must not truncate the entries that have followed it.
                if (entry.getIndex() > commitIndex && !storage.contains(entry.getIndex(), entry.getTerm())) {
                    storage.append(entry);
                }
            }
            // This is not the length of the log, which may end with entries that the leader does not have.
            long matchIndex = Math.max(commitIndex, append.getIndex() + append.getEntriesCount());
            commitIndex = Math.max(commitIndex, Math.min(append.getCommit(), matchIndex));
            acknowledge(append, matchIndex);
        } else {
            // Committed entries always match, so the leader can continue from there.
            send(
                    MessageType.MsgAppResp,
                    append.getFrom(),
                    Message.newBuilder()
                            .setReject(true)
                            .setIndex(append.getIndex())
                            .setRejectHint(commitIndex));
        }
    }

    private void onSnapshot(Message request) {
        SnapshotMetadata snapshot = request.getSnapshot().getMetadata();
        if (snapshot.getIndex() > commitIndex) {
            // If the log has the snapshot's last entry, keep it, because later entries may have been acknowledged.
            if (!storage.contains(snapshot.getIndex(), snapshot.getTerm())) {
                LOG.info("member {} installs the leader's snapshot at index {}", new MemberId(id), snapshot.getIndex());
                storage.install(snapshot);
            }
            commitIndex = snapshot.getIndex();
        }
        acknowledge(request, commitIndex);
    }

    private void acknowledge(Message request, long matchIndex) {
        send(MessageType.MsgAppResp, request.getFrom(), Message.newBuilder().setIndex(matchIndex));
    }

    // The leader (§5.3, §7).

    /**
     * Sends a MsgHeartbeat instead of the paper's empty append, so that it does not wait behind entries. It has no
     * previous entry to check, so it announces only the committed entries that the follower is known to have.
     */
    private void tickFollower(long peer, Progress follower) {
        long commit = Math.min(commitIndex, follower.matchIndex);
        send(MessageType.MsgHeartbeat, peer, Message.newBuilder().setCommit(commit));
        follower.ticksUntilRetry = Math.max(0, follower.ticksUntilRetry - 1);
        follower.ticksSinceResponse++;
    }

    /** A leader that cannot commit must fail its proposals, so that their clients can try another member. */
    private void stepDownWithoutMajority() {
        long responsive = followers.values().stream()
                .filter(follower -> follower.ticksSinceResponse < STEP_DOWN_TICKS)
                .count();
        if (responsive + 1 < majority()) {
            LOG.warn("member {} steps down in term {}: no majority responds", new MemberId(id), storage.term());
            become(Role.FOLLOWER);
            resetElectionTimer();
        }
    }

    private void onFollowerResponse(Message response) {
        Progress follower = followers.get(response.getFrom());
        if (follower == null) {
            return;
        }
        follower.isReachable = true;
        follower.ticksSinceResponse = 0;
        if (response.getType() == MessageType.MsgHeartbeatResp) {
            return;
        }
        // Responses may be late or repeated. Only those about the append in flight may trigger another one.
        long index = response.getIndex();
        if (index <= follower.matchIndex) {
            return;
        }
        if (!response.getReject()) {
            follower.matchIndex = index;
            follower.nextIndex = Math.max(follower.nextIndex, index + 1);
            if (index >= follower.sentIndex) {
                follower.endAppend();
            }
        } else if (index == follower.nextIndex - 1 || (follower.hasProbed && index == follower.sentIndex)) {
            follower.nextIndex = Math.max(follower.matchIndex, response.getRejectHint()) + 1;
            follower.endAppend();
        }
    }

    private void commitReplicatedEntries() {
        long[] matchIndexes = LongStream.concat(
                        LongStream.of(storage.lastIndex()),
                        followers.values().stream().mapToLong(follower -> follower.matchIndex))
                .sorted()
                .toArray();
        long onMajority = matchIndexes[matchIndexes.length - majority()];
        if (onMajority > commitIndex && storage.contains(onMajority, storage.term())) {
            commitIndex = onMajority;
        }
    }

    private void replicate(long peer, Progress follower) {
        boolean isWaiting = !follower.isReachable || follower.isSendingSnapshot || follower.ticksUntilRetry > 0;
        if (isWaiting || follower.matchIndex == storage.lastIndex()) {
            return;
        }
        boolean isInFlight = follower.sentIndex > 0;
        long previous = isInFlight ? follower.sentIndex : follower.nextIndex - 1;
        if (previous < storage.compactedIndex()) {
            follower.endAppend();
            follower.isSendingSnapshot = true;
            send(
                    MessageType.MsgSnap,
                    peer,
                    Message.newBuilder().setSnapshot(Snapshot.newBuilder().setMetadata(storage.snapshot())));
            return;
        }
        // An append without a response may only be slow, and a copy would queue behind it and delay the next one. So
        // probe with an empty append, which arrives after it. The follower rejects that if the entries were lost.
        List<Entry> entries =
                isInFlight ? List.of() : storage.entriesAfter(previous, maxEntriesPerMessage, MAX_APPEND_BYTES);
        follower.sentIndex = previous + entries.size();
        follower.hasProbed = isInFlight;
        follower.ticksUntilRetry = RETRY_TICKS;
        send(
                MessageType.MsgApp,
                peer,
                Message.newBuilder()
                        .setIndex(previous)
                        .setLogTerm(storage.termAt(previous))
                        .addAllEntries(entries)
                        .setCommit(commitIndex));
    }
}
