package dev.rafthttp.interop.follower;

import dev.rafthttp.Envelope;
import dev.rafthttp.MemberId;
import dev.rafthttp.RaftCallback;
import dev.rafthttp.RemovedMemberException;
import dev.rafthttp.SnapshotStatus;
import dev.rafthttp.cli.simulation.SimulatedPeer;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.raftpb.MessageType;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;

/** A follower in the place of an etcd member. Subclasses carry its messages. */
public abstract class FollowerMember implements RaftCallback, AutoCloseable {
    private final MemberId id;
    private final SimulatedPeer follower;
    private final Set<MessageType> taken = ConcurrentHashMap.newKeySet();
    private final PutStore store = new PutStore();
    private final Queue<RemovedMemberException> removals = new ConcurrentLinkedQueue<>();
    private final Queue<RuntimeException> failures = new ConcurrentLinkedQueue<>();

    FollowerMember(MemberId id) {
        this.id = id;
        follower = new SimulatedPeer(id.value(), store::apply);
    }

    /** Begins to take messages. When this returns, its peers can reach it. */
    public abstract void start();

    /** Sends a message to the member in its {@code to} field, or drops it. */
    abstract void send(Message message);

    /** Takes the data that came with a snapshot, before the follower takes the snapshot. */
    abstract void takeSnapshotData(Message snapshot);

    public MemberId id() {
        return id;
    }

    /** Asks the leader to put a key, as a member does for its clients. */
    public void propose(String key, String value) {
        send(follower.toLeader(MessageType.MsgProp, PutStore.put(key, value)));
    }

    /** Asks the leader up to which index a read must be applied. {@link #readIndex} has the response. */
    public void askForReadIndex() {
        send(follower.toLeader(MessageType.MsgReadIndex, PutStore.put("read", "1")));
    }

    /** The last response to {@link #askForReadIndex}; 0 before the first. */
    public long readIndex() {
        return follower.readIndex();
    }

    /** The types of all messages that it has taken. */
    public Set<MessageType> taken() {
        return Set.copyOf(taken);
    }

    /** The keys and values of all puts that are committed, as far as this member knows, since the last snapshot. */
    public Map<String, String> puts() {
        return store.puts();
    }

    /** Who leads, as far as this member knows, as etcd prints IDs; 0 if nobody. */
    public String leader() {
        return Long.toHexString(follower.leader());
    }

    /** Up to which index entries are committed, as far as this member knows. */
    public long committed() {
        return follower.committed();
    }

    /** How many entries it has acknowledged. */
    public int acknowledged() {
        return follower.acknowledged();
    }

    /** What said that it has been removed. */
    public List<RemovedMemberException> removals() {
        return List.copyOf(removals);
    }

    /** Why it failed to take messages; the transport then gives up the stream, and the member is without a response. */
    public List<RuntimeException> failures() {
        return List.copyOf(failures);
    }

    @Override
    public CompletionStage<Void> process(Envelope envelope) {
        Message message = envelope.message();
        try {
            if (message.getType() == MessageType.MsgSnap) {
                takeSnapshotData(message);
                store.clear();
            }
            taken.add(message.getType());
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
        // A follower has nothing to send again.
    }

    @Override
    public void reportSnapshot(Envelope snapshot, SnapshotStatus status) {
        throw new IllegalStateException("a follower sends no snapshot");
    }

    @Override
    public void reportRemoved(RemovedMemberException cause) {
        removals.add(cause);
    }

    /** What it knows, for a test that fails. */
    @Override
    public String toString() {
        return follower.toString();
    }

    @Override
    public abstract void close();
}
