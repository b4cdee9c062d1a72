package dev.rafthttp.microraft.store;

import dev.rafthttp.internal.concurrent.Interrupts;
import java.util.List;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import org.rocksdb.CompactRangeOptions;
import org.rocksdb.Range;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.rocksdb.SizeApproximationFlag;
import org.rocksdb.Slice;

/**
 * Compacts the database once half of it has been deleted. RocksDB compacts only in response to writes, so an idle store
 * would keep an old snapshot or a deleted group forever. Thread-safe.
 */
final class SpaceReclaimer implements AutoCloseable {
    /** Less is not worth a compaction. */
    private static final long MIN_BYTES = 64 << 20;

    private final RocksDB rocks;
    private final Consumer<RocksDBException> onFailure;
    private final ExecutorService thread;

    /** RocksDB attaches the cancellation flag only when it is first set, which must precede the compaction. */
    private final CompactRangeOptions options = new CompactRangeOptions().setCanceled(false);

    private final AtomicLong deletedBytes = new AtomicLong();
    private final AtomicBoolean isQueued = new AtomicBoolean();

    /** @param onFailure also called if closing cancels a compaction */
    SpaceReclaimer(RocksDB rocks, String threadName, Consumer<RocksDBException> onFailure) {
        this.rocks = rocks;
        this.onFailure = onFailure;
        thread = Executors.newSingleThreadExecutor(task -> BatchWriter.daemon(task, threadName));
    }

    /** Counts ranges whose deletion has just been written. */
    void onDeleted(List<Keys.Range> ranges) {
        if (ranges.isEmpty()) {
            return;
        }
        long bytes = deletedBytes.addAndGet(
                ranges.stream().mapToLong(this::sizeInFiles).sum());
        if (bytes >= MIN_BYTES && isQueued.compareAndSet(false, true)) {
            thread.execute(this::compactIfWorthwhile);
        }
    }

    private long sizeInFiles(Keys.Range range) {
        try (Slice start = new Slice(range.start);
                Slice end = new Slice(range.end)) {
            return rocks.getApproximateSizes(List.of(new Range(start, end)), SizeApproximationFlag.INCLUDE_FILES)[0];
        }
    }

    private void compactIfWorthwhile() {
        isQueued.set(false);
        try {
            long bytes = deletedBytes.get();
            if (bytes >= Math.max(MIN_BYTES, rocks.getLongProperty("rocksdb.live-sst-files-size") / 2)) {
                deletedBytes.addAndGet(-bytes);
                rocks.compactRange(null, null, null, options);
            }
        } catch (RocksDBException e) {
            onFailure.accept(e);
        }
    }

    @Override
    public void close() {
        options.setCanceled(true);
        thread.shutdown();
        // Without a limit, because closing the database under a running call would crash the JVM.
        Interrupts.awaitUninterruptibly(Long.MAX_VALUE, thread::awaitTermination);
        options.close();
    }
}
