package dev.rafthttp.microraft.store;

import dev.rafthttp.internal.concurrent.Interrupts;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;

/**
 * Reports that a flush or a compaction has failed, which an idle store would notice only at its next write. Thread-safe.
 *
 * <p>It polls RocksDB's counter. RocksJava 11.8 never calls a listener for a failed flush, because its enum lacks the
 * reason {@code kFlushNoWAL}. {@code DiskIT} fills the disk during a flush.
 */
final class BackgroundFailures implements AutoCloseable {
    /** Well below an election timeout, and too rare to cost anything. */
    private static final long PERIOD_MILLIS = 250;

    private final ScheduledExecutorService thread;

    /** @param onFailure called repeatedly after a failure */
    BackgroundFailures(
            RocksDB rocks, String threadName, Supplier<String> firstError, Consumer<RocksDBException> onFailure) {
        thread = Executors.newSingleThreadScheduledExecutor(task -> BatchWriter.daemon(task, threadName));
        Runnable check = () -> {
            try {
                if (rocks.getLongProperty("rocksdb.background-errors") > 0) {
                    onFailure.accept(new RocksDBException(firstError.get()));
                }
            } catch (RocksDBException e) {
                onFailure.accept(e);
            }
        };
        var unused = thread.scheduleWithFixedDelay(check, PERIOD_MILLIS, PERIOD_MILLIS, TimeUnit.MILLISECONDS);
    }

    @Override
    public void close() {
        thread.shutdown();
        // Without a limit, because closing the database under a running call would crash the JVM.
        Interrupts.awaitUninterruptibly(Long.MAX_VALUE, thread::awaitTermination);
    }
}
