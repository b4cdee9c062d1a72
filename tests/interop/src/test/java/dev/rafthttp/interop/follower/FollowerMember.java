package dev.rafthttp.interop.follower;

import dev.rafthttp.Envelope;
import dev.rafthttp.MemberId;
import dev.rafthttp.RaftCallback;
import dev.rafthttp.RemovedMemberException;
import dev.rafthttp.SnapshotStatus;
import dev.rafthttp.fixture.SimulatedPeer;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.raftpb.MessageType;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;

/** A Raft follower that stands in for an etcd member. Subclasses provide the transport. */
public abstract class FollowerMember implements RaftCallback, AutoCloseable {
    private final MemberId id;
    private final SimulatedPeer follower;
    private final Set<MessageType> receivedTypes = ConcurrentHashMap.newKeySet();
    private final PutStore store = new PutStore();
    private final Queue<RemovedMemberException> removals = new ConcurrentLinkedQueue<>();
    private final Queue<RuntimeException> failures = new ConcurrentLinkedQueue<>();

    FollowerMember(MemberId id) {
        this.id = id;
        follower = new SimulatedPeer(id.value(), store::apply);
    }

    /** Starts receiving messages. Peers can reach the member once this method returns. */
    public abstract void start();

    /** Sends a message to the member identified by the message's {@code to} field. The message may be dropped. */
    abstract void send(Message message);

    /** Throws unless a snapshot's data has been stored. Called before the follower processes the snapshot message. */
    abstract void checkSnapshotData();

    public MemberId id() {
        return id;
    }

    /** Forwards a put proposal to the leader. */
    public void propose(String key, String value) {
        send(follower.toLeader(MessageType.MsgProp, PutStore.put(key, value)));
    }

    /** Requests a read index from the leader. The result is available from {@link #readIndex}. */
    public void requestReadIndex() {
        send(follower.toLeader(MessageType.MsgReadIndex, PutStore.put("read", "1")));
    }

    /** Returns the latest response to {@link #requestReadIndex}, or 0 if there is none. */
    public long readIndex() {
        return follower.readIndex();
    }

    /** Returns the types of all messages received. */
    public Set<MessageType> receivedTypes() {
        return Set.copyOf(receivedTypes);
    }

    /** Returns the keys and values of the puts applied since the last snapshot. */
    public Map<String, String> puts() {
        return store.puts();
    }

    /** Returns the current leader's ID in hexadecimal, or "0" if the leader is unknown. */
    public String leader() {
        return Long.toHexString(follower.leader());
    }

    /** Returns this member's commit index. */
    public long committed() {
        return follower.committed();
    }

    /** Returns the number of entries acknowledged. */
    public int acknowledged() {
        return follower.acknowledged();
    }

    /** Returns the removal notifications received. */
    public List<RemovedMemberException> removals() {
        return List.copyOf(removals);
    }

    /** Returns the exceptions thrown while processing messages. Each one causes the transport to close a stream. */
    public List<RuntimeException> failures() {
        return List.copyOf(failures);
    }

    @Override
    public CompletionStage<Void> process(Envelope envelope) {
        Message message = envelope.message();
        try {
            if (message.getType() == MessageType.MsgSnap) {
                checkSnapshotData();
                store.clear();
            }
            receivedTypes.add(message.getType());
            follower.step(message).ifPresent(this::send);
        } catch (RuntimeException e) {
            failures.add(e);
            throw e;
        }
        return ACCEPTED;
    }

    @Override
    public boolean isIdRemoved(MemberId member) {
        return false;
    }

    @Override
    public void reportUnreachable(MemberId member) {
        // There is nothing to do, because a follower never retransmits messages.
    }

    @Override
    public void reportSnapshot(Envelope snapshot, SnapshotStatus status) {
        throw new IllegalStateException("unexpected snapshot report: followers do not send snapshots");
    }

    @Override
    public void reportRemoved(RemovedMemberException cause) {
        removals.add(cause);
    }

    /** Describes the follower's Raft state for failure messages. */
    @Override
    public String toString() {
        return follower.toString();
    }

    @Override
    public abstract void close();
}
