package dev.rafthttp.microraft.store;

import dev.rafthttp.ClusterId;
import dev.rafthttp.MemberId;
import dev.rafthttp.microraft.MemberEndpoint;
import dev.rafthttp.microraft.internal.RestoredClusters;
import dev.rafthttp.microraft.store.ReplicaFormat.SnapshotHeader;
import io.microraft.MembershipChangeMode;
import io.microraft.RaftEndpoint;
import io.microraft.model.RaftModelFactory;
import io.microraft.model.groupop.UpdateRaftGroupMembersOp;
import io.microraft.model.impl.DefaultRaftModelFactory;
import io.microraft.model.log.LogEntry;
import io.microraft.model.log.RaftGroupMembersView;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.function.LongFunction;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;

/**
 * Reads a backup or a stopped member's store, and copies it into a store in which one voter is all that the groups have
 * ever had. It decodes no operation, and holds one entry or chunk at a time. Not thread-safe.
 */
final class Restorer implements AutoCloseable {
    private static final RaftModelFactory MODELS = new DefaultRaftModelFactory();

    private final StoreDirectory directory;
    private final VerifiedDatabase source;

    Restorer(Path path) throws IOException {
        directory = StoreDirectory.openForReading(path);
        try {
            source = new VerifiedDatabase(directory.database(), directory.syncedBatches());
        } catch (Throwable e) {
            directory.close();
            throw e;
        }
    }

    /** Reads all that {@link #restore} would. */
    void verify() throws IOException, RocksDBException {
        for (long group : groups()) {
            ReplicaReader replica = reader(group);
            replica.readTerm();
            SnapshotHeader snapshot = replica.readSnapshotHeader();
            if (snapshot != null) {
                replica.scanChunks(snapshot, (number, content) -> {});
            }
            replica.scanEntries(snapshot, (index, entry) -> {});
        }
    }

    ClusterId restore(Path target, MemberId member, LongFunction<MemberEndpoint> voterOfGroup)
            throws IOException, RocksDBException {
        if (isInsideSource(target.toAbsolutePath().normalize())) {
            throw new IOException("the target must be outside the source");
        }
        List<Long> groups = groups();
        ClusterId cluster = RestoredClusters.newId();
        StoreDirectory.create(target, new Owner(false, cluster, member), prepared -> {
                    Database.create(prepared);
                    Database.Location location = new Database.Location(prepared, prepared, member);
                    try (Database database = new Database(location, 0, RocksDB::syncWal);
                            BatchWriter writer = new BatchWriter(database, "microraft-" + member + "-restore")) {
                        for (long group : groups) {
                            ReplicaLog log =
                                    new ReplicaLog(group, writer, ReplicaFormat.UNDECODED, () -> {}, closed -> {});
                            copy(reader(group), log, voterOfGroup.apply(group));
                        }
                    }
                })
                .close();
        return cluster;
    }

    private boolean isInsideSource(Path path) throws IOException {
        return Files.exists(path)
                ? path.toRealPath().startsWith(directory.path())
                : path.getParent() != null && isInsideSource(path.getParent());
    }

    /** Leaves out the groups that have only tombstones, or whose creation was interrupted. */
    private List<Long> groups() throws IOException, RocksDBException {
        source.reader().checkRestorable();
        List<Long> groups = new ArrayList<>();
        for (long group : source.reader().groups()) {
            if (ReplicaReader.exists(source.reader(), group)) {
                groups.add(group);
            }
        }
        return groups;
    }

    private ReplicaReader reader(long group) {
        return new ReplicaReader(source.reader(), group, ReplicaFormat.UNDECODED);
    }

    private static void copy(ReplicaReader from, ReplicaLog to, MemberEndpoint voter)
            throws IOException, RocksDBException {
        SnapshotHeader stored = from.readSnapshotHeader();
        if (stored != null) {
            SnapshotHeader snapshot = new SnapshotHeader(
                    stored.index(),
                    stored.term(),
                    stored.chunkCount(),
                    only(voter, stored.members().getLogIndex()));
            from.scanChunks(stored, (number, content) -> to.persistSnapshotChunk(snapshot.chunk(number, content)));
            if (snapshot.chunkCount() == 0) {
                to.persistIfEmpty(snapshot.entry(List.of()));
            }
        }
        from.scanEntries(stored, (index, entry) -> to.persistLogEntries(List.of(withOnly(voter, entry))));
        to.persistAndFlushTerm(MODELS.createRaftTermPersistentStateBuilder()
                .setTerm(from.readTerm().getTerm())
                .build());
        to.persistAndFlushLocalEndpoint(MODELS.createRaftEndpointPersistentStateBuilder()
                .setLocalEndpoint(voter)
                .setVoting(true)
                .build());
        to.persistAndFlushInitialGroupMembers(only(voter, 0));
    }

    private static RaftGroupMembersView only(RaftEndpoint voter, long logIndex) {
        return MODELS.createRaftGroupMembersViewBuilder()
                .setLogIndex(logIndex)
                .setMembers(List.of(voter))
                .setVotingMembers(List.of(voter))
                .build();
    }

    /** A membership change keeps its place in the log, but changes nothing. A joining member would replay it. */
    private static LogEntry withOnly(RaftEndpoint voter, LogEntry entry) {
        if (!(entry.getOperation() instanceof UpdateRaftGroupMembersOp)) {
            return entry;
        }
        return MODELS.createLogEntryBuilder()
                .setIndex(entry.getIndex())
                .setTerm(entry.getTerm())
                .setOperation(MODELS.createUpdateRaftGroupMembersOpBuilder()
                        .setEndpoint(voter)
                        .setMode(MembershipChangeMode.ADD_OR_PROMOTE_TO_FOLLOWER)
                        .setMembers(List.of(voter))
                        .setVotingMembers(List.of(voter))
                        .build())
                .build();
    }

    @Override
    public void close() throws IOException {
        try (directory) {
            source.close();
        }
    }
}
