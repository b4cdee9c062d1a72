package dev.rafthttp.microraft.internal.node;

import dev.rafthttp.microraft.internal.SharedStore;
import io.microraft.RaftEndpoint;
import io.microraft.model.groupop.RaftGroupOp;
import io.microraft.model.log.LogEntry;
import io.microraft.model.log.RaftGroupMembersView;
import io.microraft.model.log.SnapshotChunk;
import io.microraft.model.log.SnapshotEntry;
import io.microraft.model.message.AppendEntriesRequest;
import io.microraft.model.persistence.RaftEndpointPersistentState;
import io.microraft.model.persistence.RaftTermPersistentState;
import io.microraft.persistence.RaftStore;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Lets a replica's {@code flush} return before the sync, and holds its messages until then instead. Its thread then
 * runs other replicas, whose writes join the same sync. docs/adr/0026-hold-messages-for-a-shared-sync.md has the rule
 * and why it is safe. Confined to the node's executor.
 */
final class SyncBarrier implements RaftStore {
    private static final Logger LOG = LoggerFactory.getLogger(SyncBarrier.class);

    /** A replica with this many waiting messages blocks instead. It has a few dozen for each peer at most. */
    static final int MAX_HELD = 256;

    private final SharedStore.Log log;
    private final Node node;
    private final Queue<Held> held = new ArrayDeque<>();

    /** The sync of the last flush that did not wait. MicroRaft takes the entries before it for durable. */
    private CompletableFuture<Void> promised = CompletableFuture.completedFuture(null);

    /** The latest sync after which a release is scheduled. */
    private CompletableFuture<Void> awaited = promised;

    /** Whether a follower may acknowledge entries that are not durable here. */
    private boolean hasSentAhead;

    private boolean isClosed;

    /** What the barrier needs from its replica. */
    interface Node {
        void transmit(RaftEndpoint target, NodeMessage message);

        /** Returns whether one copy of an entry is enough to commit it. */
        boolean hasQuorumOfOne();

        /** Returns whether other writes could share the sync: another replica's that lacks a thread, or queued ones. */
        boolean hasMoreToWrite();

        /** Runs a task on the node's executor, unless the node terminates first. Thread-safe. */
        void execute(Runnable task);

        /** Terminates the node after a failure of the store. */
        void fail(IOException cause);
    }

    private record Held(RaftEndpoint target, NodeMessage message, CompletableFuture<Void> sync) {}

    SyncBarrier(SharedStore.Log log, Node node) {
        this.log = log;
        this.node = node;
    }

    /** Makes a failure of the store terminate the node, even if it is idle. Call it once the node exists. */
    void start() {
        log.failure().thenAccept(cause -> node.execute(() -> node.fail(cause)));
    }

    void send(RaftEndpoint target, NodeMessage message) {
        if (isClosed) {
            return;
        }
        if (held.isEmpty() && log.isDurable()) {
            node.transmit(target, message);
        } else if (held.isEmpty() && isAppend(message) && isSynced(promised) && shouldBlock()) {
            hasSentAhead = true;
            node.transmit(target, message);
        } else {
            try {
                sendAfterSync(target, message);
            } catch (IOException e) {
                node.execute(() -> node.fail(e));
            }
        }
    }

    @SuppressWarnings("UndefinedEquals") // The writes of one batch share a future.
    private void sendAfterSync(RaftEndpoint target, NodeMessage message) throws IOException {
        if (held.size() == MAX_HELD) {
            sync();
            node.transmit(target, message);
            return;
        }
        CompletableFuture<Void> sync = log.flushAsync();
        held.add(new Held(target, message, sync));
        if (isSynced(sync)) {
            release();
        } else if (!sync.equals(awaited)) {
            awaited = sync;
            sync.thenRun(() -> node.execute(this::release));
        }
    }

    private void release() {
        while (!held.isEmpty() && isSynced(held.element().sync)) {
            Held next = held.remove();
            node.transmit(next.target, next.message);
        }
    }

    /** Drops what waits for replicas whose process is gone, because their next process must not receive it. */
    void onDown(Predicate<RaftEndpoint> replicas) {
        held.removeIf(waiting -> replicas.test(waiting.target));
    }

    private static boolean isAppend(NodeMessage message) {
        return message instanceof NodeMessage.Heartbeat
                || (message instanceof NodeMessage.Plain plain && plain.message() instanceof AppendEntriesRequest);
    }

    private static boolean isSynced(CompletableFuture<Void> sync) {
        return sync.isDone() && !sync.isCompletedExceptionally();
    }

    /** Without contention, blocking is faster, because a leader then syncs at the same time as its followers. */
    private boolean shouldBlock() {
        return hasSentAhead || node.hasQuorumOfOne() || !(log.isContended() || node.hasMoreToWrite());
    }

    @Override
    public void flush() throws IOException {
        if (shouldBlock()) {
            sync();
        } else {
            promised = log.flushAsync();
        }
    }

    private void sync() throws IOException {
        log.flush();
        hasSentAhead = false;
        release();
    }

    @Override
    public void persistLogEntries(List<LogEntry> entries) throws IOException {
        log.persistLogEntries(entries);
        for (LogEntry entry : entries) {
            // A membership takes effect at once, and its quorum may consist of what earlier flushes have promised.
            // Those promises must therefore be kept first.
            if (entry.getOperation() instanceof RaftGroupOp) {
                sync();
            }
        }
    }

    /** Must be called once the node has taken or installed a snapshot, and before it acknowledges that. */
    void onSnapshot(SnapshotEntry snapshot) {
        try {
            log.persistIfEmpty(snapshot);
        } catch (IOException e) {
            node.fail(e);
        }
    }

    /**
     * Releases the store. A node that terminates normally first sends what is waiting, such as a departing leader's last
     * commit index. Idempotent.
     */
    void close(boolean hasFailed) {
        try {
            if (!hasFailed && !held.isEmpty()) {
                sync();
            }
        } catch (IOException e) {
            LOG.debug("dropped the last messages of a replica, because its store has failed", e);
        } finally {
            isClosed = true;
            held.clear();
            log.close();
        }
    }

    @Override
    public void persistAndFlushLocalEndpoint(RaftEndpointPersistentState state) throws IOException {
        log.persistAndFlushLocalEndpoint(state);
    }

    @Override
    public void persistAndFlushInitialGroupMembers(RaftGroupMembersView members) throws IOException {
        log.persistAndFlushInitialGroupMembers(members);
    }

    /** A vote counts only through a message, which waits for the sync. Only a sole voter wins without one. */
    @Override
    public void persistAndFlushTerm(RaftTermPersistentState state) throws IOException {
        log.persistTerm(state);
        if (node.hasQuorumOfOne()) {
            sync();
        }
    }

    @Override
    public void persistSnapshotChunk(SnapshotChunk chunk) throws IOException {
        log.persistSnapshotChunk(chunk);
    }

    @Override
    public void truncateLogEntriesFrom(long index) throws IOException {
        log.truncateLogEntriesFrom(index);
    }

    @Override
    public void truncateLogEntriesUntil(long index) throws IOException {
        log.truncateLogEntriesUntil(index);
    }

    @Override
    public void deleteSnapshotChunks(long index, int chunkCount) throws IOException {
        log.deleteSnapshotChunks(index, chunkCount);
    }
}
