package dev.rafthttp.system.contract;

import dev.rafthttp.Envelope;
import dev.rafthttp.MemberId;
import dev.rafthttp.RaftCallback;
import dev.rafthttp.RaftTransport;
import dev.rafthttp.RemovedMemberException;
import dev.rafthttp.SnapshotStatus;
import dev.rafthttp.raftpb.Entry;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.raftpb.MessageType;
import dev.rafthttp.spi.FileSnapshotStore;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * A Raft node that knows only {@link RaftTransport}. It has one thread and no lock: a second thread in its callback
 * would lose calls, and is recorded. It syncs once for each batch of messages.
 */
final class Node implements RaftCallback {
    final MemberId id;
    final ExecutorService thread;
    final FileSnapshotStore snapshots;
    final RaftTransport transport;

    final Set<MemberId> removed = ConcurrentHashMap.newKeySet();
    final Set<Thread> callers = ConcurrentHashMap.newKeySet();

    /** The indexes of the probes that have arrived, which are messages without a term. */
    final Set<Long> probes = ConcurrentHashMap.newKeySet();

    /** Counts the messages that the transport has read, even while the node's thread is busy. */
    final AtomicInteger removalChecks = new AtomicInteger();

    /** What Raft does with a message. */
    volatile RaftCallback raft = this::syncLater;

    // Written only by the node's thread. The volatile count publishes the calls to the test.
    private final String[] calls = new String[20_000];
    private volatile int callCount;
    private boolean isDirty;
    volatile int syncs;

    Node(MemberId id, ExecutorService thread, Path directory, Form.Host host, FaultyCode faults) {
        this.id = id;
        this.thread = thread;
        snapshots = new FileSnapshotStore(directory);
        transport = host.transports().build(this, thread, faults.around(snapshots));
    }

    @SuppressWarnings("NonAtomicVolatileUpdate") // There is one writer.
    private CompletionStage<Void> syncLater(Envelope envelope) {
        if (!isDirty) {
            isDirty = true;
            thread.execute(() -> {
                isDirty = false;
                syncs++;
            });
        }
        return ACCEPTED;
    }

    @SuppressWarnings("NonAtomicVolatileUpdate") // There is one writer.
    private void record(String call) {
        callers.add(Thread.currentThread());
        calls[callCount] = call;
        callCount++;
    }

    /** Returns the calls so far that start with the given text, such as "MsgApp 0/5" for group 0 and index 5. */
    List<String> calls(String prefix) {
        List<String> matching = new ArrayList<>();
        for (int i = 0, count = callCount; i < count; i++) {
            if (calls[i].startsWith(prefix)) {
                matching.add(calls[i]);
            }
        }
        return matching;
    }

    static String describe(Envelope envelope) {
        return envelope.message().getType() + " " + envelope.group() + "/"
                + envelope.message().getIndex();
    }

    @Override
    public CompletionStage<Void> process(Envelope envelope) throws Exception {
        if (envelope.message().getTerm() == 0) {
            probes.add(envelope.message().getIndex());
            return ACCEPTED;
        }
        record(describe(envelope));
        return raft.process(envelope);
    }

    @Override
    public CompletionStage<Void> processSnapshot(Envelope snapshot) throws Exception {
        record("stored " + describe(snapshot));
        return raft.process(snapshot);
    }

    @Override
    public boolean isIdRemoved(MemberId member) {
        removalChecks.incrementAndGet();
        return removed.contains(member);
    }

    @Override
    public void reportUnreachable(MemberId peer) {
        record("unreachable " + peer);
    }

    @Override
    public void reportDown(MemberId peer) {
        record("down " + peer);
    }

    @Override
    public void reportSnapshot(Envelope snapshot, SnapshotStatus status) {
        record("snapshot to " + snapshot.peer() + ": " + status);
    }

    @Override
    public void reportRemoved(RemovedMemberException cause) {
        record("removed");
    }

    Message.Builder message(MemberId to, MessageType type, long index) {
        Message.Builder message = Message.newBuilder()
                .setType(type)
                .setFrom(id.value())
                .setTo(to.value())
                .setTerm(1)
                .setIndex(index);
        if (type == MessageType.MsgApp || type == MessageType.MsgProp) {
            message.addEntries(Entry.newBuilder().setTerm(1).setIndex(index + 1));
        } else if (type == MessageType.MsgSnap) {
            message.getSnapshotBuilder().getMetadataBuilder().setTerm(1).setIndex(index);
        }
        return message;
    }
}
