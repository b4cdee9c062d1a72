package dev.rafthttp.microraft.store;

import dev.rafthttp.MemberId;
import dev.rafthttp.internal.io.SafeFiles;
import java.io.IOException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.rocksdb.Checkpoint;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.rocksdb.WriteBatch;
import org.rocksdb.WriteOptions;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A RocksDB database that opens only if it contains every batch that it has ever synced, and accepts no batch after a
 * failure. Thread-safe, but one thread at a time commits, and nothing runs during or after {@link #close}.
 */
final class Database implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(MemberStore.class);
    private static final byte[] ONE = Keys.encodeCount(1);

    private final Path directory;
    private final CompletableFuture<IOException> failure = new CompletableFuture<>();
    private final RocksOptions options = new RocksOptions();
    private final WriteOptions unsynced = new WriteOptions();
    private final Sync sync;
    private final RocksDB rocks;
    private final SyncedNote note;
    private final SpaceReclaimer reclaimer;
    private final BackgroundFailures backgroundFailures;
    private long batches;

    /** Makes the written batches durable. Tests replace it to imitate a disk. */
    @FunctionalInterface
    interface Sync {
        void sync(RocksDB rocks) throws RocksDBException;
    }

    /**
     * Where a database is.
     *
     * @param directory contains the {@link SyncedNote}, and is named in errors
     * @param files contains RocksDB's files
     * @param member names the threads
     */
    record Location(Path directory, Path files, MemberId member) {}

    /** @param synced the number of batches that the database must contain */
    Database(Location location, long synced, Sync sync) throws IOException, RocksDBException {
        directory = location.directory;
        this.sync = sync;
        try (VerifiedDatabase verified = new VerifiedDatabase(location.files, synced)) {
            batches = verified.batches();
            verified.cutTornParts();
            note = new SyncedNote(directory.resolve(SyncedNote.FILE));
        } catch (Throwable e) {
            closeOptions();
            throw e;
        }
        try {
            // Recovery writes the log into a synced table, so all that can be read from now on is durable.
            rocks = RocksDB.open(options.get(), location.files.toString());
        } catch (Throwable e) {
            closeOptions();
            note.close();
            throw e;
        }
        String threads = "microraft-" + location.member;
        reclaimer = new SpaceReclaimer(rocks, threads + "-compaction", this::fail);
        backgroundFailures = new BackgroundFailures(rocks, threads + "-store-check", options::firstError, this::fail);
    }

    static void create(Path path) throws RocksDBException {
        try (RocksOptions created = new RocksOptions()) {
            RocksDB.open(created.get().setCreateIfMissing(true), path.toString())
                    .closeE();
        }
    }

    /** Writes a batch and syncs it. */
    void commit(WriteBatch batch, List<Keys.Range> deleted) throws IOException {
        checkUsable();
        try {
            batch.put(Keys.LAST_BATCH, Keys.encodeCount(++batches));
            batch.merge(Keys.BATCH_COUNT, ONE);
            rocks.write(unsynced, batch);
            sync.sync(rocks);
            note.write(batches);
            reclaimer.onDeleted(deleted);
        } catch (Throwable e) {
            // After a failed sync, the kernel may have dropped the data, so a second sync would prove nothing.
            fail(e);
            checkUsable();
        }
    }

    /** Copies all synced batches into an empty directory while writes continue, and verifies the copy. */
    void copyTo(Path target) throws IOException, RocksDBException {
        long synced = Keys.decodeCount(rocks.get(Keys.BATCH_COUNT));
        // RocksDB insists on creating the directory, and would let other users read it.
        Path created = target.resolve("checkpoint");
        try (Checkpoint checkpoint = Checkpoint.create(rocks)) {
            checkpoint.createCheckpoint(created.toString());
        }
        for (Path file : SafeFiles.list(created).keySet()) {
            Files.move(file, target.resolve(file.getFileName()));
        }
        Files.delete(created);
        try (VerifiedDatabase copy = new VerifiedDatabase(target, synced);
                SyncedNote copied = new SyncedNote(target.resolve(SyncedNote.FILE))) {
            copied.write(copy.batches());
            copied.sync();
        }
    }

    private void fail(Throwable cause) {
        IOException failed = new IOException("cannot write the store in " + directory + ": " + describe(cause), cause);
        if (failure.complete(failed)) {
            LOG.error("{}; its replicas are stopping", failed.getMessage());
        }
    }

    /** Returns a future that completes at the first failure, or when the database is closed. */
    CompletableFuture<IOException> failure() {
        return failure;
    }

    void checkUsable() throws IOException {
        if (failure.isDone()) {
            throw new IOException(failure.join().getMessage(), failure.join());
        }
    }

    DatabaseReader reader() {
        return new DatabaseReader(rocks);
    }

    /** The message of a file system exception may be a bare path. */
    static String describe(Throwable e) {
        return e instanceof FileSystemException || e.getMessage() == null ? e.toString() : e.getMessage();
    }

    @Override
    public void close() throws IOException {
        failure.complete(new IOException("cannot write the store in " + directory + ": it is closed"));
        backgroundFailures.close();
        reclaimer.close();
        rocks.close();
        closeOptions();
        note.close();
    }

    private void closeOptions() {
        unsynced.close();
        options.close();
    }
}
