package dev.rafthttp.microraft.store;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.rafthttp.ClusterId;
import dev.rafthttp.Envelope;
import dev.rafthttp.MemberId;
import dev.rafthttp.microraft.MemberEndpoint;
import dev.rafthttp.microraft.OperationCodec;
import dev.rafthttp.microraft.ReplicaStorage;
import dev.rafthttp.microraft.internal.SharedStore;
import io.microraft.persistence.RestoredRaftState;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Collections;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.LongFunction;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;

/**
 * Keeps the terms, votes, logs and snapshots of all of a member's replicas in one directory. No write is acknowledged
 * before a quorum has synced it, and the groups of a member share each sync. Thread-safe.
 *
 * <pre>{@code
 * try (MemberStore store = isFirstStart
 *                 ? MemberStore.create(directory, cluster, local.id())
 *                 : MemberStore.open(directory, cluster, local.id());
 *         MicroRaftMember member = builder.build(stateMachine, operations, store.storage())) {
 *     member.start();
 *     ...
 * }
 * }</pre>
 *
 * <p>The first write or sync that fails terminates every replica of the store, and is not retried. Close the member
 * and the store, repair the disk, and open both again.
 *
 * <p>The store uses at most 128 MiB of native memory, however many groups it has, and as much again while it verifies a
 * backup.
 *
 * <p>Unless RocksDB's native library
 * is in {@code java.library.path}, it is unpacked into {@code ROCKSDB_SHAREDLIB_DIR} or {@code java.io.tmpdir}.
 */
public final class MemberStore implements AutoCloseable {
    private final StoreDirectory directory;
    private final Database database;
    private final DatabaseReader reader;
    private final BatchWriter writer;

    /** The groups with stored data, including {@link Envelope#NO_GROUP}. */
    private final Set<Long> stored = ConcurrentHashMap.newKeySet();

    /** A log removes itself when it is closed. */
    private final Map<Long, ReplicaLog> reserved = new ConcurrentHashMap<>();

    /** Held during a backup, so that it delays {@link #close} but not the start of a group. Acquired first. */
    private final Object backupLock = new Object();

    @GuardedBy("this") private boolean isClosed;

    private MemberStore(StoreDirectory directory, Database database) {
        this.directory = directory;
        this.database = database;
        reader = database.reader();
        writer = new BatchWriter(database, "microraft-" + directory.member() + "-sync");
        database.failure()
                .thenAccept(
                        cause -> reserved.values().forEach(log -> log.failure().complete(cause)));
    }

    /**
     * Creates a store that only its owner can read, for a member's first start. Call it only when an operator says that
     * the member is new, never because {@link #open} has failed: a member that starts again without its votes and its
     * log can make its groups lose acknowledged writes. After a crash during this call, either it or {@code open} works.
     *
     * @param directory an empty or missing directory
     * @throws IOException if the directory contains a store or other files. It is then unchanged
     */
    public static MemberStore create(Path directory, ClusterId cluster, MemberId member) throws IOException {
        return open(directory, cluster, member, true, RocksDB::syncWal);
    }

    /**
     * Opens the store that {@link #create} has made, and verifies all of it.
     *
     * @throws IOException if the directory is empty or missing, is damaged, has lost synced writes, is in use, belongs
     *     to another member or cluster, or has a newer format. It is then unchanged, and the message names the cause
     */
    public static MemberStore open(Path directory, ClusterId cluster, MemberId member) throws IOException {
        return open(directory, cluster, member, false, RocksDB::syncWal);
    }

    static MemberStore open(Path path, ClusterId cluster, MemberId member, boolean isNew, Database.Sync sync)
            throws IOException {
        NativeLibrary.load();
        try {
            StoreDirectory directory = isNew
                    ? StoreDirectory.create(path, new Owner(false, cluster, member), Database::create)
                    : StoreDirectory.open(path, cluster, member);
            AutoCloseable opened = directory;
            try {
                Database.Location location = new Database.Location(directory.path(), directory.database(), member);
                MemberStore store = new MemberStore(directory, new Database(location, directory.syncedBatches(), sync));
                opened = store;
                store.findGroups();
                return store;
            } catch (Throwable e) {
                closeAfter(e, opened);
                throw e;
            }
        } catch (IOException | RocksDBException e) {
            throw new IOException(
                    "cannot " + (isNew ? "create a" : "open the") + " store in " + path + ": " + Database.describe(e),
                    e);
        }
    }

    private static void closeAfter(Throwable failure, AutoCloseable opened) {
        try {
            opened.close();
        } catch (Exception e) {
            failure.addSuppressed(e);
        }
    }

    /** Also deletes what a crash has left incomplete. */
    private void findGroups() throws IOException, RocksDBException {
        for (long group : reader.groups()) {
            if (ReplicaReader.exists(reader, group)) {
                stored.add(group);
                ReplicaReader.incompleteSnapshots(reader, group).ifPresent(writer::deleteLater);
            } else if (!reader.isEmpty(Keys.ofGroup(group))) {
                writer.deleteLater(Keys.ofGroup(group));
            }
        }
        writer.syncAll();
    }

    /**
     * Returns the storage for {@code MicroRaftMember.Builder.build}, or for any call of {@code MicroRaftGroups.add}. A
     * replica continues from what is stored for its group, and starts empty only if nothing is.
     */
    public ReplicaStorage storage() {
        return ReplicaStorage.of(this::open);
    }

    synchronized SharedStore.Opened open(ClusterId cluster, MemberId member, long group, OperationCodec operations)
            throws IOException {
        if (!cluster.equals(directory.cluster()) || !member.equals(directory.member())) {
            throw new IllegalArgumentException("cannot use the store in " + directory + " for member " + member
                    + " of cluster " + cluster + ": it belongs to member " + directory.member() + " of cluster "
                    + directory.cluster());
        }
        ReplicaFormat format = new ReplicaFormat(operations);
        ReplicaLog log = reserve("open", group, format);
        try {
            RestoredRaftState restored = null;
            if (stored.contains(group)) {
                restored = log.restore(reader);
            } else {
                log.readTombstones(reader);
            }
            // A failure before the reservation has not reached the log.
            database.checkUsable();
            return new SharedStore.Opened(log, restored);
        } catch (IOException | RocksDBException e) {
            log.close();
            throw new IOException(cannot("open", group) + Database.describe(e), e);
        } catch (Throwable e) {
            log.close();
            throw e;
        }
    }

    @GuardedBy("this") private ReplicaLog reserve(String action, long group, ReplicaFormat format) {
        checkUnused(action, group);
        ReplicaLog log = new ReplicaLog(
                group, writer, format, () -> stored.add(group), closed -> reserved.remove(group, closed));
        reserved.put(group, log);
        return log;
    }

    @GuardedBy("this") private void checkUnused(String action, long group) {
        if (isClosed || reserved.containsKey(group)) {
            throw new IllegalStateException(cannot(action, group)
                    + (isClosed ? "the store is closed" : "a replica is using it, or has yet to terminate"));
        }
    }

    private String cannot(String action, long group) {
        return "cannot " + action
                + (group == Envelope.NO_GROUP ? " the replica" : " group " + Long.toUnsignedString(group)) + " in "
                + directory + ": ";
    }

    /** Returns the IDs of the groups with stored data, so that a restarted {@code MicroRaftGroups} can add them again. */
    public Set<Long> groups() {
        Set<Long> groups = new TreeSet<>(Long::compareUnsigned);
        groups.addAll(stored);
        groups.remove(Envelope.NO_GROUP);
        return Collections.unmodifiableSet(groups);
    }

    /**
     * Deletes a group's data, if any, and waits until that is durable. The replica forgets its votes and its log, so it
     * must have been removed from its group. The store keeps its ID as a tombstone, and refuses a new replica with that
     * ID in that group.
     *
     * @param group the group ID, or 0 for the replica of a {@code MicroRaftMember}
     * @throws IllegalStateException if the store is closed, or the group's replica has not terminated. Wait for the
     *     future that {@code MicroRaftGroups.remove} returns
     * @throws IOException if the store has failed
     */
    public synchronized void delete(long group) throws IOException {
        checkUnused("delete", group);
        writer.syncAll();
        if (!stored.contains(group)) {
            return;
        }
        try {
            long replica = new ReplicaReader(reader, group, ReplicaFormat.UNDECODED).replicaId();
            writer.sync(writer.put(group, Keys.ofTombstone(group, replica), new byte[0], Keys.ofGroup(group)));
        } catch (RocksDBException e) {
            throw new IOException(cannot("delete", group) + Database.describe(e), e);
        }
        stored.remove(group);
    }

    /**
     * Copies a replica's state from another {@code RaftStore}, and waits until it is durable. After a crash, the store
     * contains all of it or nothing. The replica may have the ID of a deleted one.
     *
     * @param group the group ID, or 0 for the replica of a {@code MicroRaftMember}
     * @throws IllegalStateException if the store is closed, or the group has stored data or a replica
     * @throws IOException if the store has failed
     */
    public synchronized void importReplica(long group, RestoredRaftState state, OperationCodec operations)
            throws IOException {
        if (stored.contains(group)) {
            throw new IllegalStateException(cannot("import", group) + "it already has stored data");
        }
        ReplicaLog log = reserve("import", group, new ReplicaFormat(operations));
        try {
            log.importState(state);
        } finally {
            if (!stored.contains(group)) {
                writer.deleteLater(Keys.ofGroup(group));
            }
            log.close();
        }
    }

    /**
     * Backs up all groups while they continue to write, and waits until the backup is verified and durable. It contains
     * every write that this member had applied before the call. Only its owner can read it, and only {@link #restore}
     * accepts it. After a crash during the call, the target has a complete backup, or none and can be used again.
     *
     * <p>On the store's own file system, most files are hard links, so copy the backup elsewhere. Do not call this on a
     * replica's thread. Backups of one store run one at a time.
     *
     * @param target an empty or missing directory
     * @throws IllegalStateException if the store is closed
     * @throws IOException if the target is in use or cannot be written, which does not affect the store, if no replica
     *     has an entry or a snapshot yet, or if the store has failed
     */
    public void backup(Path target) throws IOException {
        String failed = "cannot back up the store in " + directory + " to " + target + ": ";
        synchronized (backupLock) {
            synchronized (this) {
                if (isClosed) {
                    throw new IllegalStateException(failed + "the store is closed");
                }
            }
            try {
                // A leader applies an entry that its followers have synced, even if it has not itself.
                writer.syncAll();
                reader.checkRestorable();
                StoreDirectory.create(
                                target, new Owner(true, directory.cluster(), directory.member()), database::copyTo)
                        .close();
            } catch (IOException | RocksDBException e) {
                throw new IOException(failed + Database.describe(e), e);
            }
        }
    }

    /**
     * Checks that {@link #restore} can read a backup or a stopped member's store, by reading all of it.
     *
     * @throws IOException if it is incomplete, damaged or in use, or no replica in it has an entry or a snapshot. The
     *     message names the cause
     */
    public static void verify(Path source) throws IOException {
        NativeLibrary.load();
        try (Restorer restorer = new Restorer(source)) {
            restorer.verify();
        } catch (IOException | RocksDBException e) {
            throw new IOException("cannot verify " + source + ": " + Database.describe(e), e);
        }
    }

    /**
     * Creates the store of a new cluster's only voter, from a backup or from the store of a stopped member. Then {@link
     * #open} it with the returned cluster ID, and add the other members as learners. They need new stores, and that
     * voter as their only founder. They may have their former IDs.
     *
     * <p>Every stored entry is kept and will be committed, because any of them may have been acknowledged. The former
     * membership and the tombstones are dropped. The source is unchanged. After a crash during the call, the target has
     * the complete store, or none and can be used again.
     *
     * @param target an empty or missing directory
     * @param voter the member that will use the store, which need not be the source's member
     * @return the ID of the new cluster. It is random, so that neither an old member nor another restore can join
     * @throws IOException if {@link #verify} rejects the source, or the target is not empty. If the target contains a
     *     store, the message names its cluster
     */
    public static ClusterId restore(Path source, Path target, MemberEndpoint voter) throws IOException {
        return restore(source, target, voter.id(), group -> voter);
    }

    /**
     * Like {@link #restore(Path, Path, MemberEndpoint)}, for groups whose replica IDs are not member IDs.
     *
     * @param voterOfGroup returns the replica that the member will run in a group
     */
    public static ClusterId restore(
            Path source, Path target, MemberId member, LongFunction<MemberEndpoint> voterOfGroup) throws IOException {
        NativeLibrary.load();
        try (Restorer restorer = new Restorer(source)) {
            return restorer.restore(target, member, voterOfGroup);
        } catch (IOException | RocksDBException e) {
            throw new IOException("cannot restore " + source + " to " + target + ": " + Database.describe(e), e);
        }
    }

    /**
     * Closes the store, once a running backup has ended. Close the member first, because a replica that is still running
     * fails. Idempotent.
     */
    @Override
    public void close() throws IOException {
        synchronized (backupLock) {
            closeOnce();
        }
    }

    private synchronized void closeOnce() throws IOException {
        if (isClosed) {
            return;
        }
        isClosed = true;
        try (directory;
                database) {
            writer.close();
        }
    }

    @Override
    public String toString() {
        return "store of member " + directory.member() + " in " + directory;
    }
}
