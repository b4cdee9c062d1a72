package dev.rafthttp.cli.simulation;

import com.google.protobuf.ByteString;
import dev.rafthttp.raftpb.Entry;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.raftpb.MessageType;
import dev.rafthttp.raftpb.SnapshotMetadata;
import java.util.Optional;
import java.util.function.Consumer;

/**
 * A simulated, in-memory Raft member. It follows and votes like etcd's {@code raft.Step}, and also accepts MicroRaft
 * heartbeats, which carry a log position. It becomes leader only through {@link #lead} and appends only empty entries.
 *
 * <p>This class has no timers or I/O: the caller sends the messages that its methods return. Thread-safe.
 */
public final class SimulatedPeer {
    private final long id;
    private final Consumer<Entry> committed;
    private final RaftLog log = new RaftLog();
    private long term;
    private long vote;
    private long leader;
    private int acknowledged;
    private long readIndex;
    private int responses;
    private int rejections;

    /** @param committed receives every committed entry, in order */
    public SimulatedPeer(long id, Consumer<Entry> committed) {
        this.id = id;
        this.committed = committed;
    }

    /** Processes a message and returns the response, if any. */
    public synchronized Optional<Message> step(Message m) {
        boolean isVoteRequest = m.getType() == MessageType.MsgVote || m.getType() == MessageType.MsgPreVote;
        if (m.getTerm() > term && m.getType() != MessageType.MsgPreVote) {
            term = m.getTerm();
            vote = 0;
            leader = 0;
        } else if (m.getTerm() < term) {
            return rejectStaleTerm(m);
        }
        if (m.getType() == MessageType.MsgAppResp || m.getType() == MessageType.MsgHeartbeatResp) {
            onResponse(m);
            return Optional.empty();
        }
        if (!isVoteRequest) {
            leader = m.getFrom();
        }
        return switch (m.getType()) {
            case MsgApp -> Optional.of(onAppend(m));
            case MsgHeartbeat -> Optional.of(m.getIndex() == 0 ? onHeartbeat(m) : onAppend(m));
            case MsgVote, MsgPreVote -> Optional.of(onVote(m));
            case MsgSnap -> Optional.of(onSnapshot(m));
            case MsgReadIndexResp -> {
                readIndex = m.getIndex();
                yield Optional.empty();
            }
            default -> Optional.empty();
        };
    }

    /**
     * Responds to a message from an older term, so that a deposed leader or stale candidate learns the current term.
     */
    private Optional<Message> rejectStaleTerm(Message m) {
        return switch (m.getType()) {
            case MsgApp, MsgHeartbeat ->
                Optional.of(respond(m, MessageType.MsgAppResp).build());
            case MsgPreVote ->
                Optional.of(
                        respond(m, MessageType.MsgPreVoteResp).setReject(true).build());
            default -> Optional.empty();
        };
    }

    private Message onAppend(Message m) {
        Message.Builder response = respond(m, MessageType.MsgAppResp).setContext(m.getContext());
        if (m.getIndex() < log.committed()) {
            return response.setIndex(log.committed()).build();
        }
        if (!log.matches(m.getIndex(), m.getLogTerm())) {
            // WIRE: etcd and MicroRaft expect different fields in a rejection. etcd expects index to be the rejected
            // index and rejectHint to be the follower's last index. MicroRaft, whose heartbeats are also handled here,
            // expects index to be the follower's next index and rejectHint to be the rejected index.
            boolean isHeartbeat = m.getType() == MessageType.MsgHeartbeat;
            return response.setReject(true)
                    .setIndex(isHeartbeat ? log.lastIndex() + 1 : m.getIndex())
                    .setRejectHint(isHeartbeat ? m.getIndex() + 1 : log.lastIndex())
                    .build();
        }
        log.append(m.getEntriesList());
        long matched = m.getIndex() + m.getEntriesCount();
        commit(Math.min(m.getCommit(), matched));
        acknowledged += m.getEntriesCount();
        return response.setIndex(matched).build();
    }

    private Message onSnapshot(Message m) {
        SnapshotMetadata snapshot = m.getSnapshot().getMetadata();
        if (snapshot.getIndex() > log.committed()) {
            log.reset(snapshot.getIndex(), snapshot.getTerm());
        }
        return respond(m, MessageType.MsgAppResp).setIndex(log.committed()).build();
    }

    private Message onHeartbeat(Message m) {
        // The leader caps the commit index at this member's match index.
        commit(m.getCommit());
        return respond(m, MessageType.MsgHeartbeatResp)
                .setContext(m.getContext())
                .build();
    }

    private Message onVote(Message m) {
        boolean isPreVote = m.getType() == MessageType.MsgPreVote;
        boolean canVote = vote == m.getFrom() || (vote == 0 && leader == 0) || (isPreVote && m.getTerm() > term);
        boolean granted = canVote && log.isUpToDate(m.getIndex(), m.getLogTerm());
        if (granted && !isPreVote) {
            vote = m.getFrom();
        }
        return respond(m, isPreVote ? MessageType.MsgPreVoteResp : MessageType.MsgVoteResp)
                .setTerm(granted ? m.getTerm() : term)
                .setReject(!granted)
                .build();
    }

    /**
     * Handles a follower's response. While this peer is the leader, it does not store log entries; it only records the
     * last index that the follower acknowledged.
     */
    private void onResponse(Message m) {
        if (leader != id) {
            return;
        }
        responses++;
        if (m.getReject()) {
            rejections++;
        } else if (m.getType() == MessageType.MsgAppResp && m.getIndex() > log.lastIndex()) {
            log.reset(m.getIndex(), term);
        }
    }

    private void commit(long index) {
        log.commit(index).forEach(committed);
    }

    private Message.Builder respond(Message m, MessageType type) {
        return message(type, m.getFrom());
    }

    private Message.Builder message(MessageType type, long to) {
        return Message.newBuilder().setType(type).setFrom(id).setTo(to).setTerm(term);
    }

    /** Replaces the log with a snapshot at the given position. An index of 0 clears the log. */
    public synchronized void resetLog(long lastIndex, long lastTerm) {
        log.reset(lastIndex, lastTerm);
    }

    /**
     * Like {@link #resetLog}, but never moves the log backward. This lets the peer join a cluster without receiving the
     * cluster's log entries.
     */
    public synchronized void catchUp(long lastIndex, long lastTerm) {
        if (log.isUpToDate(lastIndex, lastTerm)) {
            log.reset(lastIndex, lastTerm);
        }
    }

    /** Becomes leader for the given term without an election. Only one follower is supported. */
    public synchronized void lead(long newTerm) {
        term = newTerm;
        vote = id;
        leader = id;
        responses = 0;
        rejections = 0;
    }

    /** Returns a MsgHeartbeat for the follower. */
    public synchronized Message heartbeat(long to) {
        return fromLeader(MessageType.MsgHeartbeat, to, log.lastIndex()).build();
    }

    /**
     * Returns a MsgApp with {@code count} empty entries that follow index {@code after}. The follower need not have
     * acknowledged that index yet.
     */
    public synchronized Message append(long to, long after, int count) {
        Message.Builder append = fromLeader(MessageType.MsgApp, to, after);
        for (int i = 1; i <= count; i++) {
            append.addEntries(Entry.newBuilder().setTerm(term).setIndex(after + i));
        }
        return append.build();
    }

    /** Returns a MsgTimeoutNow, which makes the follower start an election immediately. */
    public synchronized Message transferLeadership(long to) {
        return fromLeader(MessageType.MsgTimeoutNow, to, log.lastIndex()).build();
    }

    private Message.Builder fromLeader(MessageType type, long to, long index) {
        return message(type, to)
                .setIndex(index)
                .setLogTerm(index > log.lastIndex() ? term : log.termAt(index))
                .setCommit(log.lastTerm() == term ? log.lastIndex() : 0);
    }

    /** Returns the number of responses received since the last call to {@link #lead}. */
    public synchronized int responses() {
        return responses;
    }

    /** Returns the number of rejections received since the last call to {@link #lead}. */
    public synchronized int rejections() {
        return rejections;
    }

    public synchronized long lastIndex() {
        return log.lastIndex();
    }

    public synchronized long lastTerm() {
        return log.lastTerm();
    }

    /** Returns a request to the current leader, such as a MsgProp or MsgReadIndex. These requests carry no term. */
    public synchronized Message toLeader(MessageType type, ByteString data) {
        return Message.newBuilder()
                .setType(type)
                .setFrom(id)
                .setTo(leader)
                .addEntries(Entry.newBuilder().setData(data))
                .build();
    }

    /** Returns the index in the latest MsgReadIndexResp, or 0 if none was received. */
    public synchronized long readIndex() {
        return readIndex;
    }

    /** Returns the ID of the current leader, or 0 if unknown. */
    public synchronized long leader() {
        return leader;
    }

    /** Returns the commit index. */
    public synchronized long committed() {
        return log.committed();
    }

    /** Returns the number of acknowledged entries, including duplicates. */
    public synchronized int acknowledged() {
        return acknowledged;
    }

    @Override
    public synchronized String toString() {
        return "peer %x (leader %x, term %d, last index %d, commit index %d)"
                .formatted(id, leader, term, log.lastIndex(), log.committed());
    }
}
