package dev.rafthttp.microraft.store;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.rafthttp.internal.concurrent.Interrupts;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.ReentrantLock;
import org.jspecify.annotations.Nullable;
import org.rocksdb.RocksDBException;
import org.rocksdb.WriteBatch;

/**
 * Collects the writes of all replicas into batches, and commits those in order. While one batch is synced, the next one
 * fills. A thread that has to wait commits its batch itself, which saves two handoffs. Thread-safe.
 *
 * <p>{@link #committing} is acquired before this object's monitor, which is never held during I/O.
 */
final class BatchWriter implements AutoCloseable {
    /** A writer that finds a batch this large commits it first. */
    private static final int MAX_BATCH_BYTES = 2 * Keys.PIECE_BYTES;

    /** How many batches one collision of two groups counts for, so that the replicas do not keep changing their mode. */
    private static final int CONTENDED_BATCHES = 16;

    private final Database database;
    private final ExecutorService thread;

    /** Fair, so that a waiting replica gets its turn between the batches of a large snapshot. */
    private final Lock committing = new ReentrantLock(true);

    @GuardedBy("this") private Batch filling = new Batch();

    @GuardedBy("this") private @Nullable Batch syncing;

    @GuardedBy("this") private long lastGroup;

    @GuardedBy("this") private boolean isClosed;

    /** Counts down with each batch. Written with the monitor held. */
    private volatile int contention;

    /** Writes that become durable together. Its writer's monitor guards it until it is committed. */
    static final class Batch {
        private final CompletableFuture<Void> synced = new CompletableFuture<>();
        private final WriteBatch writes = new WriteBatch();
        private final List<Keys.Range> deleted = new ArrayList<>();
        private long bytes;
        private boolean isRequested;

        boolean isSynced() {
            return synced.isDone() && !synced.isCompletedExceptionally();
        }
    }

    BatchWriter(Database database, String threadName) {
        this.database = database;
        thread = Executors.newSingleThreadExecutor(task -> daemon(task, threadName));
    }

    /** The store's threads must not keep a process alive, and lose nothing that was acknowledged if it exits. */
    static Thread daemon(Runnable task, String name) {
        Thread created = new Thread(task, name);
        created.setDaemon(true);
        return created;
    }

    /**
     * Adds a value of at most {@link Keys#PIECE_BYTES}, and returns its batch. Blocks while the disk is behind.
     *
     * @param obsolete a range to delete in the same batch
     */
    Batch put(long group, byte[] key, byte[] value, Keys.@Nullable Range obsolete) throws IOException {
        while (true) {
            Batch batch;
            synchronized (this) {
                checkUsable();
                batch = filling;
                if (batch.bytes < MAX_BATCH_BYTES) {
                    if (group != lastGroup && (batch.bytes > 0 || syncing != null)) {
                        contention = CONTENDED_BATCHES;
                    }
                    lastGroup = group;
                    add(batch, key.length + value.length, () -> batch.writes.put(key, value));
                    return obsolete == null ? batch : deleteLater(obsolete);
                }
            }
            sync(batch);
        }
    }

    /** Adds a deletion, and returns its batch. If the store has failed, syncing that batch reports it. */
    synchronized Batch deleteLater(Keys.Range range) {
        Batch batch = filling;
        if (!isClosed) {
            add(batch, range.start.length + range.end.length, () -> batch.writes.deleteRange(range.start, range.end));
            batch.deleted.add(range);
        }
        return batch;
    }

    private static void add(Batch batch, int bytes, Addition addition) {
        try {
            addition.run();
        } catch (RocksDBException e) {
            throw new IllegalStateException("RocksDB has rejected an addition to a batch in memory", e);
        }
        batch.bytes += bytes;
    }

    @FunctionalInterface
    private interface Addition {
        void run() throws RocksDBException;
    }

    @GuardedBy("this") private void checkUsable() throws IOException {
        database.checkUsable();
        if (isClosed) {
            throw closed();
        }
    }

    private static IOException closed() {
        return new IOException("cannot write the store: it is closed");
    }

    boolean isContended() {
        return contention > 0;
    }

    /** Has the writer's thread commit a batch. */
    synchronized CompletableFuture<Void> syncAsync(Batch batch) {
        if (batch.equals(filling) && !batch.isRequested && !isClosed) {
            batch.isRequested = true;
            thread.execute(() -> commit(batch));
        }
        return batch.synced;
    }

    /** Waits until a batch is durable. */
    void sync(Batch batch) throws IOException {
        if (!batch.synced.isDone()) {
            commit(batch);
        }
        try {
            batch.synced.join();
        } catch (CompletionException e) {
            Throwable cause = Objects.requireNonNull(e.getCause());
            throw new IOException(cause.getMessage(), cause);
        }
    }

    /** Waits until all earlier writes are durable. */
    void syncAll() throws IOException {
        Batch last;
        synchronized (this) {
            checkUsable();
            last = filling.bytes > 0 ? filling : syncing;
        }
        if (last != null) {
            sync(last);
        }
    }

    /** Does nothing if another thread has taken the batch. */
    private void commit(Batch batch) {
        IOException failure = null;
        committing.lock();
        try {
            if (!take(batch)) {
                return;
            }
            try (batch.writes) {
                database.commit(batch.writes, batch.deleted);
            } catch (IOException e) {
                failure = e;
            }
            synchronized (this) {
                syncing = null;
            }
        } finally {
            committing.unlock();
        }
        if (failure == null) {
            batch.synced.complete(null);
        } else {
            batch.synced.completeExceptionally(failure);
        }
    }

    private synchronized boolean take(Batch batch) {
        if (!batch.equals(filling) || isClosed) {
            return false;
        }
        filling = new Batch();
        syncing = batch;
        contention = Math.max(0, contention - 1);
        return true;
    }

    /** Discards the writes that nobody has asked to sync, as a crash would. */
    @Override
    public void close() {
        Batch discarded;
        committing.lock();
        try {
            synchronized (this) {
                isClosed = true;
                discarded = filling;
                discarded.writes.close();
            }
        } finally {
            committing.unlock();
        }
        discarded.synced.completeExceptionally(closed());
        thread.shutdown();
        Interrupts.awaitUninterruptibly(Long.MAX_VALUE, thread::awaitTermination);
    }
}
