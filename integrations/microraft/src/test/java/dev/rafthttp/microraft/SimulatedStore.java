package dev.rafthttp.microraft;

import static org.assertj.core.api.Assertions.assertThat;

import dev.rafthttp.ClusterId;
import dev.rafthttp.MemberId;
import dev.rafthttp.internal.log.Log;
import dev.rafthttp.microraft.internal.SharedStore;
import dev.rafthttp.microraft.internal.node.Payload;
import io.microraft.RaftEndpoint;
import io.microraft.model.impl.DefaultRaftModelFactory;
import io.microraft.model.log.BaseLogEntry;
import io.microraft.model.log.LogEntry;
import io.microraft.model.log.RaftGroupMembersView;
import io.microraft.model.log.SnapshotChunk;
import io.microraft.model.log.SnapshotEntry;
import io.microraft.model.persistence.RaftEndpointPersistentState;
import io.microraft.model.persistence.RaftTermPersistentState;
import io.microraft.persistence.RestoredRaftState;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.Queue;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/** One replica's disk. A crash keeps a prefix of the writes that were not synced. */
final class SimulatedStore implements SharedStore<OperationCodec> {
    private final Consumer<Runnable> syncLater;
    private final Queue<Runnable> unsynced = new ArrayDeque<>();
    private final NavigableMap<Long, LogEntry> entries = new TreeMap<>();
    private final Map<Long, NavigableMap<Integer, SnapshotChunk>> chunks = new HashMap<>();
    private CompletableFuture<Void> sync = CompletableFuture.completedFuture(null);
    private RaftEndpointPersistentState endpoint;
    private RaftGroupMembersView founders;
    private RaftTermPersistentState term =
            new DefaultRaftModelFactory().createRaftTermPersistentStateBuilder().build();
    private SnapshotEntry snapshot;
    private Log current;
    private String lossOfLog;

    boolean isContended;
    int syncs;

    /** Called with the name of a write, once that has taken effect. It may throw. */
    Consumer<String> afterWrite = method -> {};

    SimulatedStore(Consumer<Runnable> syncLater) {
        this.syncLater = syncLater;
    }

    void crash(Random random) {
        for (int kept = random.nextInt(unsynced.size() + 1); kept > 0; kept--) {
            unsynced.remove().run();
        }
        unsynced.clear();
        sync = CompletableFuture.completedFuture(null);
        current = null;
    }

    /** Returns the disk to how a copy had it that lacks the entries from an index on. */
    void loseEntriesFrom(long index) {
        entries.tailMap(index, true).clear();
    }

    long snapshotIndex() {
        return snapshot == null ? 0 : snapshot.getIndex();
    }

    /** Returns the term of a durable entry, or that of the snapshot if there is no such entry. */
    int termAt(long index) {
        BaseLogEntry entry = entries.containsKey(index) ? entries.get(index) : snapshot;
        return entry == null ? 0 : entry.getTerm();
    }

    @Override
    public String toString() {
        return "snapshot " + snapshotIndex() + ", last entry " + lastIndex() + " of term " + termAt(lastIndex());
    }

    long lastIndex() {
        return entries.isEmpty() ? snapshotIndex() : entries.lastKey();
    }

    int durableTerm() {
        return term.getTerm();
    }

    @Override
    public Opened open(ClusterId cluster, MemberId member, long group, OperationCodec operations) {
        chunks.clear();
        LogEntry atSnapshot = entries.get(snapshotIndex());
        if (atSnapshot != null && atSnapshot.getTerm() != snapshot.getTerm()) {
            entries.clear();
        }
        List<LogEntry> log = entries.tailMap(snapshotIndex(), false).values().stream()
                .map(SimulatedStore::copy)
                .toList();
        current = new ReplicaLog();
        return new Opened(
                current, founders == null ? null : new RestoredRaftState(endpoint, founders, term, snapshot, log));
    }

    /** The node releases the payloads of its own entries. */
    private static LogEntry copy(LogEntry entry) {
        return new DefaultRaftModelFactory()
                .createLogEntryBuilder()
                .setIndex(entry.getIndex())
                .setTerm(entry.getTerm())
                .setOperation(
                        entry.getOperation() instanceof Payload payload
                                ? new Payload(payload.bytes())
                                : entry.getOperation())
                .build();
    }

    private final class ReplicaLog implements Log {
        private void write(Runnable change) {
            if (equals(current)) {
                unsynced.add(change);
                sync = sync.isDone() ? new CompletableFuture<>() : sync;
            }
        }

        @Override
        public void flush() {
            if (equals(current) && !unsynced.isEmpty()) {
                syncs++;
                while (!unsynced.isEmpty()) {
                    unsynced.remove().run();
                }
                sync.complete(null);
                afterWrite.accept("flush");
            }
        }

        @Override
        public CompletableFuture<Void> flushAsync() {
            syncLater.accept(this::flush);
            return sync;
        }

        @Override
        public void persistAndFlushLocalEndpoint(RaftEndpointPersistentState state) {
            write(() -> endpoint = state);
            flush();
        }

        @Override
        public void persistAndFlushInitialGroupMembers(RaftGroupMembersView members) {
            write(() -> founders = members);
            flush();
        }

        @Override
        public void persistTerm(RaftTermPersistentState state) {
            write(() -> term = state);
        }

        @Override
        public void persistAndFlushTerm(RaftTermPersistentState state) {
            persistTerm(state);
            flush();
        }

        @Override
        public void persistLogEntries(List<LogEntry> appended) {
            appended.stream()
                    .map(SimulatedStore::copy)
                    .forEach(entry -> write(() -> entries.put(entry.getIndex(), entry)));
            afterWrite.accept("persistLogEntries");
        }

        @Override
        public void persistSnapshotChunk(SnapshotChunk chunk) {
            write(() -> {
                NavigableMap<Integer, SnapshotChunk> received =
                        chunks.computeIfAbsent(chunk.getIndex(), index -> new TreeMap<>());
                received.put(chunk.getSnapshotChunkIndex(), chunk);
                if (received.size() == chunk.getSnapshotChunkCount()) {
                    snapshot = new DefaultRaftModelFactory()
                            .createSnapshotEntryBuilder()
                            .setIndex(chunk.getIndex())
                            .setTerm(chunk.getTerm())
                            .setGroupMembersView(chunk.getGroupMembersView())
                            .setSnapshotChunks(List.copyOf(received.values()))
                            .build();
                    chunks.remove(chunk.getIndex());
                }
            });
        }

        @Override
        public void truncateLogEntriesFrom(long index) {
            write(() -> entries.tailMap(index, true).clear());
        }

        @Override
        public void truncateLogEntriesUntil(long index) {
            write(() -> entries.headMap(snapshotIndex(), true).clear());
            afterWrite.accept("truncateLogEntriesUntil");
        }

        @Override
        public void deleteSnapshotChunks(long index, int chunkCount) {
            // A store of the application's cannot tell the two apart.
            assertThat(index).as("the deleted snapshot").isNotEqualTo(snapshotIndex());
            write(() -> chunks.remove(index));
        }

        @Override
        public boolean isDurable() {
            return unsynced.isEmpty();
        }

        @Override
        public boolean isContended() {
            return isContended;
        }

        @Override
        public CompletableFuture<IOException> failure() {
            return new CompletableFuture<>();
        }

        @Override
        public Optional<String> lossOfLog() {
            return Optional.ofNullable(lossOfLog);
        }

        @Override
        public void persistAndFlushLossOfLog(String evidence) {
            write(() -> lossOfLog = evidence);
            flush();
        }

        @Override
        public void checkReplica(RaftEndpoint local) {}

        @Override
        public void persistIfEmpty(SnapshotEntry taken) {}

        @Override
        public void close() {}
    }
}
