package dev.rafthttp.microraft.store;

import static org.assertj.core.api.Assertions.assertThat;

import dev.rafthttp.microraft.internal.SharedStore;
import dev.rafthttp.testkit.Seed;
import io.microraft.MembershipChangeMode;
import io.microraft.model.log.LogEntry;
import io.microraft.model.log.RaftGroupMembersView;
import io.microraft.model.log.SnapshotChunk;
import io.microraft.model.persistence.RaftEndpointPersistentState;
import io.microraft.model.persistence.RaftTermPersistentState;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Random;
import java.util.TreeMap;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Makes the calls that MicroRaft can make, in random order, and compares what is restored with a model. */
class StoreModelTest {
    private Random random = new Random(0);

    @TempDir
    Path directory;

    @ParameterizedTest
    @ValueSource(longs = {1, 2, 3})
    void shouldRestoreModelWhenReplicaOrStoreIsReopened(long defaultSeed) throws IOException {
        long seed = Seed.or(defaultSeed);
        random = new Random(seed);
        List<Replica> replicas = List.of(new Replica(0), new Replica(1), new Replica(2), new Replica(-1));
        for (int start = 0; start < 8; start++) {
            try (MemberStore store = Models.open(directory)) {
                for (Replica replica : replicas) {
                    replica.open(store, seed);
                }
                for (int step = 0; step < 150; step++) {
                    Replica replica = replicas.get(random.nextInt(replicas.size()));
                    if (!replica.step()) {
                        replica.log.close();
                        if (random.nextInt(8) == 0) {
                            store.delete(replica.group);
                            replica.reset();
                        }
                        replica.open(store, seed);
                    }
                }
                for (Replica replica : replicas) {
                    replica.log.flush();
                }
                assertThat(store.groups()).containsExactly(1L, 2L, -1L);
            }
        }
    }

    private String text() {
        int length = random.nextInt(60) > 0
                ? random.nextInt(30)
                : (1 + random.nextInt(2)) * Keys.PIECE_BYTES + random.nextInt(3) - 1;
        StringBuilder text = new StringBuilder();
        while (text.length() < length) {
            text.append(Integer.toString(random.nextInt(1000)).repeat(1 + length / 100));
        }
        return text.substring(0, length);
    }

    @SuppressWarnings("NullAway.Init")
    private final class Replica {
        private final long group;
        private final RaftGroupMembersView initial = Models.members(0, 3);
        private final NavigableMap<Long, LogEntry> entries = new TreeMap<>();
        private SharedStore.Log log;
        private boolean exists;
        private RaftEndpointPersistentState local;
        private RaftTermPersistentState term;
        private List<SnapshotChunk> snapshot;

        Replica(long group) {
            this.group = group;
            reset();
        }

        void reset() {
            exists = false;
            local = Models.local(true);
            term = Models.term(0, null);
            snapshot = List.of();
            entries.clear();
        }

        void open(MemberStore store, long seed) throws IOException {
            SharedStore.Opened opened = Models.open(store, group);
            log = opened.log();
            if (exists) {
                assertThat(Models.describe(Objects.requireNonNull(opened.restored())))
                        .as(Seed.howToRepeat(seed))
                        .isEqualTo(Models.describe(local, initial, term, snapshot, entries.values()));
            } else {
                assertThat(opened.restored()).isNull();
            }
            log.persistAndFlushLocalEndpoint(local);
            log.persistAndFlushInitialGroupMembers(initial);
            exists = true;
        }

        /** Returns false if the replica stops. */
        boolean step() throws IOException {
            switch (random.nextInt(14)) {
                case 0 -> {
                    term = Models.term(term.getTerm() + 1, random.nextBoolean() ? Models.endpoint(2) : null);
                    log.persistAndFlushTerm(term);
                }
                case 1 -> {
                    local = Models.local(random.nextBoolean());
                    log.persistAndFlushLocalEndpoint(local);
                }
                case 2 -> log.flushAsync();
                case 3 -> truncate(anyIndex(0));
                case 4 -> takeSnapshot();
                case 5 -> {
                    return installSnapshot();
                }
                case 6 -> receivePart(anyIndex(3));
                case 7 -> {
                    return false;
                }
                default -> append();
            }
            return true;
        }

        private long snapshotIndex() {
            return snapshot.isEmpty() ? 0 : snapshot.get(0).getIndex();
        }

        private long lastIndex() {
            return snapshotIndex() + entries.size();
        }

        /** Returns an index after the snapshot, and at most {@code beyond + 1} after the log. */
        private long anyIndex(int beyond) {
            return snapshotIndex() + 1 + random.nextInt(entries.size() + beyond + 1);
        }

        private void append() throws IOException {
            List<LogEntry> appended = new ArrayList<>();
            for (int count = 1 + random.nextInt(4); count > 0; count--) {
                long index = lastIndex() + 1;
                Object operation = random.nextInt(10) > 0
                        ? text()
                        : Models.FACTORY
                                .createUpdateRaftGroupMembersOpBuilder()
                                .setEndpoint(Models.endpoint(3 + index))
                                .setMode(MembershipChangeMode.ADD_LEARNER)
                                .setMembers(Models.members(0, 3 + index).getMembers())
                                .setVotingMembers(initial.getVotingMembers())
                                .build();
                appended.add(Models.entry(index, term.getTerm(), operation));
                entries.put(index, appended.get(appended.size() - 1));
            }
            log.persistLogEntries(appended);
        }

        private void truncate(long index) throws IOException {
            log.truncateLogEntriesFrom(index);
            entries.tailMap(index, true).clear();
        }

        private void takeSnapshot() throws IOException {
            LogEntry last = entries.get(anyIndex(0));
            if (last != null) {
                complete(newSnapshot(last.getIndex(), last.getTerm()));
                log.truncateLogEntriesUntil(last.getIndex() - random.nextInt(2));
            }
        }

        /** The replica may stop before it has discarded the entries that conflict with the snapshot. */
        private boolean installSnapshot() throws IOException {
            long first = snapshotIndex() + 1;
            long index = anyIndex(3);
            term = Models.term(term.getTerm() + 1, null);
            log.persistAndFlushTerm(term);
            complete(newSnapshot(index, term.getTerm()));
            entries.clear();
            if (random.nextInt(3) == 0) {
                return false;
            }
            log.truncateLogEntriesFrom(first);
            log.truncateLogEntriesUntil(index);
            return true;
        }

        /** Leaves chunks behind that a later snapshot at the same index may meet. */
        private void receivePart(long index) throws IOException {
            List<SnapshotChunk> chunks = newSnapshot(index, term.getTerm());
            log.deleteSnapshotChunks(index, 4);
            for (SnapshotChunk chunk : shuffled(chunks).subList(1, chunks.size())) {
                log.persistSnapshotChunk(chunk);
            }
        }

        private List<SnapshotChunk> newSnapshot(long index, int snapshotTerm) {
            List<SnapshotChunk> chunks = new ArrayList<>();
            for (int count = 1 + random.nextInt(3); chunks.size() < count; ) {
                chunks.add(Models.chunk(index, snapshotTerm, chunks.size(), count, text()));
            }
            return chunks;
        }

        private void complete(List<SnapshotChunk> chunks) throws IOException {
            for (SnapshotChunk chunk : shuffled(chunks)) {
                log.persistSnapshotChunk(chunk);
            }
            log.flushAsync();
            snapshot = chunks;
            entries.headMap(snapshotIndex(), true).clear();
            if (random.nextInt(4) == 0) {
                // MicroRaft abandons a transfer that its own snapshot has overtaken.
                log.deleteSnapshotChunks(snapshotIndex(), 4);
            }
        }

        private List<SnapshotChunk> shuffled(List<SnapshotChunk> chunks) {
            List<SnapshotChunk> copy = new ArrayList<>(chunks);
            Collections.shuffle(copy, random);
            return copy;
        }
    }
}
