package dev.rafthttp.safety;

import com.google.protobuf.ByteString;
import dev.rafthttp.raftpb.Entry;
import dev.rafthttp.raftpb.EntryType;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.raftpb.MessageType;
import dev.rafthttp.raftpb.Snapshot;
import dev.rafthttp.raftpb.SnapshotMetadata;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.LongStream;

/** A member of a {@link RaftModel}, which uses the message semantics of etcd's Raft. */
final class ModelMember {
    private static final int ELECTION_MILLIS = 1_000;
    private static final int MAX_ENTRIES = 8;
    private static final int MAX_LOG = 300;

    private enum Role {
        FOLLOWER,
        PRE_CANDIDATE,
        CANDIDATE,
        LEADER
    }

    private final RaftModel model;
    private final long id;
    private final int members;
    private final boolean preVote;

    // Persistent state.
    private final ModelLog log;
    private long term = 1;
    private long vote;

    // Volatile state.
    private boolean isRunning = true;
    private Role role = Role.FOLLOWER;
    private long commit;
    private long leaderSeenMillis;
    private long electionMillis;
    private final Set<Long> granted = new HashSet<>();
    private final Map<Long, Long> next = new HashMap<>();
    private final Map<Long, Long> match = new HashMap<>();

    ModelMember(RaftModel model, long id, int members, boolean preVote) {
        this.model = model;
        this.id = id;
        this.members = members;
        this.preVote = preVote;
        this.log =
                new ModelLog(LongStream.rangeClosed(1, members).boxed().collect(Collectors.toCollection(TreeSet::new)));
        waitForLeader();
    }

    long id() {
        return id;
    }

    boolean isLeader() {
        return isRunning && role == Role.LEADER;
    }

    void stop() {
        isRunning = false;
    }

    void restart() {
        if (isRunning) {
            return;
        }
        if (model.has(Mutation.LOST_ENTRY)) {
            log.truncate(Math.max(log.first(), log.last() - 20));
        } else if (model.has(Mutation.REWRITTEN_ENTRY) && log.last() >= log.first()) {
            log.rewrite(log.last());
        } else if (model.has(Mutation.FORGOTTEN_TERM)) {
            term = Math.max(1, term - 3);
            vote = 0;
        }
        model.restarted(id);
        isRunning = true;
        role = Role.FOLLOWER;
        commit = log.first() - 1;
        waitForLeader();
    }

    private void waitForLeader() {
        electionMillis = model.nowMillis() + ELECTION_MILLIS + model.below(ELECTION_MILLIS);
    }

    void tick() {
        if (!isRunning) {
            return;
        }
        if (role == Role.LEADER) {
            lead();
        } else if (model.nowMillis() >= electionMillis && log.voters().contains(id)) {
            campaign(preVote);
        }
        long applied = Math.min(commit, log.last());
        if (applied - log.first() > MAX_LOG) {
            log.compact(applied - model.below(MAX_LOG / 3));
        }
    }

    private void lead() {
        for (long other = 1; other <= members; other++) {
            if (other != id) {
                send(message(MessageType.MsgHeartbeat, other)
                        .setCommit(Math.min(match.getOrDefault(other, 0L), commit)));
            }
        }
        for (int i = model.below(3); i > 0; i--) {
            propose(EntryType.EntryNormal, ByteString.copyFromUtf8(id + " " + model.below(1_000_000)));
        }
        if (model.changesVoters() && model.oneIn(50) && log.votersIndex() <= commit && log.term(commit) == term) {
            changeVoters();
        }
        if (model.oneIn(500)) {
            send(message(MessageType.MsgTimeoutNow, anyOther()));
        }
    }

    private long anyOther() {
        return 1 + (id + model.below(members - 1)) % members;
    }

    private void changeVoters() {
        Set<Long> voters = new TreeSet<>(log.voters());
        long other = anyOther();
        // Usually keep at least three voters, so that elections are contested.
        if (!voters.add(other) && (voters.size() > 3 || model.oneIn(10))) {
            voters.remove(other);
        }
        propose(EntryType.EntryConfChange, ModelLog.write(voters));
    }

    private void propose(EntryType type, ByteString data) {
        log.append(Entry.newBuilder()
                .setType(type)
                .setTerm(term)
                .setIndex(log.last() + 1)
                .setData(data)
                .build());
        advanceCommit();
        for (long other = 1; other <= members; other++) {
            if (other != id) {
                replicate(other);
            }
        }
    }

    private void replicate(long to) {
        long first = Math.min(next.getOrDefault(to, 1L), log.last() + 1);
        if (first < log.first()) {
            send(message(MessageType.MsgSnap, to)
                    .setSnapshot(
                            Snapshot.newBuilder().setMetadata(log.snapshot()).setData(log.snapshotData())));
            next.put(to, log.first());
            return;
        }
        Message.Builder append = message(MessageType.MsgApp, to)
                .setIndex(first - 1)
                .setLogTerm(log.term(first - 1))
                .setCommit(commit)
                .addAllEntries(log.from(first, MAX_ENTRIES));
        next.put(to, first + append.getEntriesCount());
        send(append);
    }

    private void campaign(boolean isPreVote) {
        granted.clear();
        granted.add(id);
        waitForLeader();
        if (isPreVote) {
            role = Role.PRE_CANDIDATE;
        } else {
            role = Role.CANDIDATE;
            term++;
            vote = id;
        }
        for (long voter : log.voters()) {
            if (voter != id) {
                send(message(isPreVote ? MessageType.MsgPreVote : MessageType.MsgVote, voter)
                        .setTerm(isPreVote ? term + 1 : term)
                        .setIndex(log.last())
                        .setLogTerm(log.term(log.last())));
            }
        }
        countVotes();
    }

    private boolean isQuorum(Set<Long> ids) {
        long needed = model.has(Mutation.TWO_LEADERS) ? 2 : log.voters().size() / 2 + 1;
        return ids.stream().filter(log.voters()::contains).count() >= needed;
    }

    private void countVotes() {
        if (isQuorum(granted)) {
            if (role == Role.PRE_CANDIDATE) {
                campaign(false);
            } else {
                role = Role.LEADER;
                match.clear();
                for (long other = 1; other <= members; other++) {
                    next.put(other, log.last() + 1);
                }
                propose(EntryType.EntryNormal, ByteString.EMPTY);
            }
        }
    }

    void receive(Message message) {
        if (!isRunning) {
            return;
        }
        if (message.getType() == MessageType.MsgPreVote) {
            handlePreVote(message);
            return;
        }
        boolean isGrantedPreVote = message.getType() == MessageType.MsgPreVoteResp && !message.getReject();
        if (message.getTerm() > term && !isGrantedPreVote) {
            term = message.getTerm();
            vote = 0;
            role = Role.FOLLOWER;
            waitForLeader();
        }
        if (message.getTerm() < term) {
            if (message.getType() == MessageType.MsgApp || message.getType() == MessageType.MsgHeartbeat) {
                send(message(MessageType.MsgAppResp, message.getFrom()));
            }
            return;
        }
        switch (message.getType()) {
            case MsgPreVoteResp -> {
                if (role == Role.PRE_CANDIDATE && isGrantedPreVote && message.getTerm() == term + 1) {
                    granted.add(message.getFrom());
                    countVotes();
                }
            }
            case MsgVote -> handleVote(message);
            case MsgVoteResp -> {
                if (role == Role.CANDIDATE && !message.getReject()) {
                    granted.add(message.getFrom());
                    countVotes();
                }
            }
            case MsgApp -> append(message);
            case MsgHeartbeat -> {
                follow();
                commit = Math.max(commit, Math.min(message.getCommit(), log.last()));
                send(message(MessageType.MsgHeartbeatResp, message.getFrom()));
            }
            case MsgSnap -> restore(message);
            case MsgAppResp -> progress(message);
            case MsgHeartbeatResp -> {
                if (role == Role.LEADER && model.oneIn(3) && match.getOrDefault(message.getFrom(), 0L) < log.last()) {
                    next.put(message.getFrom(), match.getOrDefault(message.getFrom(), 0L) + 1);
                    replicate(message.getFrom());
                }
            }
            case MsgTimeoutNow -> {
                if (role == Role.FOLLOWER && log.voters().contains(id)) {
                    campaign(false);
                }
            }
            default -> throw new IllegalStateException("unexpected " + message);
        }
    }

    private boolean isUpToDate(Message candidate) {
        long lastTerm = log.term(log.last());
        return candidate.getLogTerm() > lastTerm
                || (candidate.getLogTerm() == lastTerm && candidate.getIndex() >= log.last());
    }

    private void handlePreVote(Message request) {
        boolean isGranted = request.getTerm() > term
                && isUpToDate(request)
                && role != Role.LEADER
                && model.nowMillis() - leaderSeenMillis >= ELECTION_MILLIS;
        send(message(MessageType.MsgPreVoteResp, request.getFrom())
                .setTerm(isGranted ? request.getTerm() : term)
                .setReject(!isGranted));
    }

    private void handleVote(Message request) {
        boolean isFree = vote == 0 || vote == request.getFrom() || model.has(Mutation.DOUBLE_VOTE);
        boolean isGranted = isFree && isUpToDate(request);
        if (isGranted) {
            vote = request.getFrom();
            waitForLeader();
        }
        send(message(MessageType.MsgVoteResp, request.getFrom()).setReject(!isGranted));
    }

    private void follow() {
        role = Role.FOLLOWER;
        leaderSeenMillis = model.nowMillis();
        waitForLeader();
    }

    private void append(Message append) {
        follow();
        Message.Builder response = message(MessageType.MsgAppResp, append.getFrom());
        if (append.getIndex() < commit) {
            send(response.setIndex(commit));
            return;
        }
        if (!log.has(append.getIndex(), append.getLogTerm())) {
            send(response.setIndex(append.getIndex()).setReject(true).setRejectHint(log.last()));
            return;
        }
        for (Entry entry : append.getEntriesList()) {
            if (entry.getIndex() <= log.last() && log.term(entry.getIndex()) != entry.getTerm()) {
                log.truncate(entry.getIndex());
            }
            if (entry.getIndex() == log.last() + 1) {
                log.append(entry);
            }
        }
        long last = append.getIndex() + append.getEntriesCount();
        commit = Math.max(commit, Math.min(append.getCommit(), last));
        send(response.setIndex(last));
    }

    private void restore(Message message) {
        follow();
        SnapshotMetadata snapshot = message.getSnapshot().getMetadata();
        if (snapshot.getIndex() > commit) {
            // Keep the log if it matches the snapshot, because later entries may already have been acknowledged.
            if (!log.has(snapshot.getIndex(), snapshot.getTerm())) {
                log.restore(snapshot, message.getSnapshot().getData());
            }
            commit = snapshot.getIndex();
        }
        send(message(MessageType.MsgAppResp, message.getFrom()).setIndex(commit));
    }

    private void progress(Message response) {
        if (role != Role.LEADER) {
            return;
        }
        long from = response.getFrom();
        long matched = match.getOrDefault(from, 0L);
        if (response.getReject()) {
            if (response.getIndex() > matched) {
                next.put(from, Math.max(matched + 1, Math.min(response.getIndex(), response.getRejectHint() + 1)));
                replicate(from);
            }
        } else if (response.getIndex() > matched) {
            match.put(from, response.getIndex());
            next.merge(from, response.getIndex() + 1, Math::max);
            advanceCommit();
        }
    }

    private void advanceCommit() {
        for (long index = log.last(); index > commit && log.term(index) == term; index--) {
            long candidate = index;
            Set<Long> replicas = match.entrySet().stream()
                    .filter(each -> each.getValue() >= candidate)
                    .map(Map.Entry::getKey)
                    .collect(Collectors.toSet());
            replicas.add(id);
            if (model.has(Mutation.EARLY_COMMIT) || isQuorum(replicas)) {
                commit = index;
                return;
            }
        }
    }

    private Message.Builder message(MessageType type, long to) {
        return Message.newBuilder().setType(type).setFrom(id).setTo(to).setTerm(term);
    }

    private void send(Message.Builder message) {
        model.send(message.build());
    }
}
