package dev.rafthttp.microraft.store;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.FileSystemException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import org.rocksdb.ReadOptions;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.rocksdb.RocksIterator;
import org.rocksdb.Slice;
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
    private static final byte[] ONE = encode(1);

    private final StoreDirectory directory;
    private final CompletableFuture<IOException> failure = new CompletableFuture<>();
    private final RocksOptions options = new RocksOptions(this::fail);
    private final WriteOptions unsynced = new WriteOptions();
    private final Sync sync;
    private final RocksDB rocks;
    private final SyncedNote note;
    private final SpaceReclaimer reclaimer;
    private long batches;

    /** Makes the written batches durable. Tests replace it to imitate a disk. */
    @FunctionalInterface
    interface Sync {
        void sync(RocksDB rocks) throws RocksDBException;
    }

    /** Receives the values in a range of keys. */
    @FunctionalInterface
    interface Visitor {
        void visit(long index, ByteString value) throws IOException;
    }

    Database(StoreDirectory directory, Sync sync) throws IOException, RocksDBException {
        this.directory = directory;
        this.sync = sync;
        try {
            batches = verify();
            note = new SyncedNote(directory.note());
        } catch (Throwable e) {
            closeOptions();
            throw e;
        }
        try {
            // Recovery writes the log into a synced table, so all that can be read from now on is durable.
            rocks = RocksDB.open(options.get(), directory.database().toString());
        } catch (Throwable e) {
            closeOptions();
            note.close();
            throw e;
        }
        reclaimer = new SpaceReclaimer(rocks, "microraft-" + directory.member() + "-compaction", this::fail);
    }

    static void create(Path path) throws RocksDBException {
        // An empty database does nothing in the background.
        try (RocksOptions created = new RocksOptions(error -> {})) {
            RocksDB.open(created.get().setCreateIfMissing(true), path.toString())
                    .closeE();
        }
    }

    /** Returns the number of batches. Opens the database read-only, because recovery would destroy the evidence. */
    private long verify() throws IOException {
        long noted = SyncedNote.read(directory.note());
        try (RocksDB readOnly =
                RocksDB.openReadOnly(options.get(), directory.database().toString())) {
            readOnly.verifyChecksum();
            long count = decode(readOnly.get(Keys.BATCH_COUNT));
            long synced = Math.max(noted, decode(readOnly.get(Keys.LAST_BATCH)));
            if (count < synced) {
                throw new IOException("it has lost synced writes: it contains only " + count + " of " + synced
                        + " batches; replace the member under a new ID");
            }
            return count;
        } catch (RocksDBException e) {
            throw new IOException("it is damaged or unreadable: " + e.getMessage(), e);
        }
    }

    /** Writes a batch and syncs it. */
    void commit(WriteBatch batch, List<Keys.Range> deleted) throws IOException {
        checkUsable();
        try {
            batch.put(Keys.LAST_BATCH, encode(++batches));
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

    /** Returns the groups that have any key. */
    List<Long> groups() throws RocksDBException {
        List<Long> groups = new ArrayList<>();
        try (RocksIterator keys = rocks.newIterator()) {
            keys.seek(Keys.ofGroup(0).start);
            while (keys.isValid()) {
                long group = Keys.group(keys.key());
                groups.add(group);
                keys.seek(Keys.ofGroup(group).end);
            }
            keys.status();
        }
        return groups;
    }

    /** Returns a value that is never split. */
    byte @Nullable [] get(byte[] key) throws RocksDBException {
        return rocks.get(Keys.withPiece(key, Keys.LAST_PIECE));
    }

    boolean isEmpty(Keys.Range range) throws RocksDBException {
        try (Slice end = new Slice(range.end);
                ReadOptions bounded = new ReadOptions().setIterateUpperBound(end);
                RocksIterator keys = rocks.newIterator(bounded)) {
            keys.seek(range.start);
            keys.status();
            return !keys.isValid();
        }
    }

    /** Visits the values in a range in order, with their pieces joined. Skips the last one if it is incomplete. */
    void scan(Keys.Range range, Visitor visitor) throws IOException, RocksDBException {
        try (Slice end = new Slice(range.end);
                ReadOptions bounded =
                        new ReadOptions().setIterateUpperBound(end).setFillCache(false);
                RocksIterator keys = rocks.newIterator(bounded)) {
            ByteString value = ByteString.EMPTY;
            for (keys.seek(range.start); keys.isValid(); keys.next()) {
                byte[] key = keys.key();
                value = value.concat(UnsafeByteOperations.unsafeWrap(keys.value()));
                if (Keys.isLastPiece(key)) {
                    visitor.visit(Keys.index(key), value);
                    value = ByteString.EMPTY;
                }
            }
            keys.status();
        }
    }

    /** The message of a file system exception may be a bare path. */
    static String describe(Throwable e) {
        return e instanceof FileSystemException || e.getMessage() == null ? e.toString() : e.getMessage();
    }

    /** The byte order is that of RocksDB's counters. */
    private static byte[] encode(long number) {
        return ByteBuffer.allocate(Long.BYTES)
                .order(ByteOrder.LITTLE_ENDIAN)
                .putLong(number)
                .array();
    }

    private static long decode(byte @Nullable [] number) {
        return number == null
                ? 0
                : ByteBuffer.wrap(number).order(ByteOrder.LITTLE_ENDIAN).getLong();
    }

    @Override
    public void close() throws IOException {
        failure.complete(new IOException("cannot write the store in " + directory + ": it is closed"));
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
