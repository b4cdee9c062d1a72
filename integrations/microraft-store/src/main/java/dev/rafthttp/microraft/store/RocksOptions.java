package dev.rafthttp.microraft.store;

import java.util.Objects;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;
import org.rocksdb.BlockBasedTableConfig;
import org.rocksdb.Cache;
import org.rocksdb.CompressionType;
import org.rocksdb.InfoLogLevel;
import org.rocksdb.LRUCache;
import org.rocksdb.Options;
import org.rocksdb.WALRecoveryMode;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * RocksDB's configuration, and the native objects that it refers to. Close it after the database.
 *
 * <p>The store's native memory is three write buffers of 16 MiB, each of which may overflow by one batch; the {@link
 * BatchWriter}'s two batches; a cache of 8 MiB; and a few MiB for a flush and a compaction. That is below 128 MiB.
 */
final class RocksOptions implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(MemberStore.class);
    private static final int MIB = 1 << 20;

    private final Cache cache = new LRUCache(8 * MIB, 0);
    private final Slf4jLogger logger = new Slf4jLogger();
    private final Options options;

    RocksOptions() {
        options = new Options()
                .setLogger(logger)
                .setStatsDumpPeriodSec(0)
                .setStatsPersistPeriodSec(0)
                .setMergeOperatorName("uint64add")
                // The other modes reject a torn write, after which the store must open. VerifiedDatabase finds damage.
                .setWalRecoveryMode(WALRecoveryMode.PointInTimeRecovery)
                .setMaxBgErrorResumeCount(0)
                // Recycling is faster, but recovery could take an old value in a reused log for a record.
                .setRecycleLogFileNum(0)
                .setWriteBufferSize(16 * MIB)
                .setMaxWriteBufferNumber(3)
                .setMaxBytesForLevelBase(64 * MIB)
                .setMaxManifestFileSize(4 * MIB)
                .setMaxOpenFiles(128)
                .setCompactionReadaheadSize(256 << 10)
                // Most entries are deleted within seconds, and the rest is read only at a start.
                .setCompressionType(CompressionType.NO_COMPRESSION)
                .setTableFormatConfig(new BlockBasedTableConfig()
                        .setBlockSize(64 << 10)
                        .setBlockCache(cache)
                        .setCacheIndexAndFilterBlocks(true)
                        // A fixed version, so that upgrading RocksDB does not prevent a rollback.
                        .setFormatVersion(6));
    }

    Options get() {
        return options;
    }

    /** Returns RocksDB's only account of a background failure. Its later errors are about attempts to recover. */
    String firstError() {
        return Objects.requireNonNullElse(logger.firstError.get(), "a flush or a compaction has failed");
    }

    @Override
    public void close() {
        options.close();
        logger.close();
        cache.close();
    }

    /** Replaces RocksDB's log file, which would change a directory even while it is only verified. */
    private static final class Slf4jLogger extends org.rocksdb.Logger {
        private final AtomicReference<@Nullable String> firstError = new AtomicReference<>();

        Slf4jLogger() {
            super(InfoLogLevel.WARN_LEVEL);
        }

        @Override
        protected void log(InfoLogLevel level, String message) {
            // Errors reach the application as exceptions, and the warnings describe normal backpressure and recovery.
            LOG.debug("RocksDB: {}", message);
            if (level == InfoLogLevel.ERROR_LEVEL) {
                firstError.compareAndSet(null, message);
            }
        }
    }
}
