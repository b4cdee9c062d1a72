package dev.rafthttp.microraft.store;

import dev.rafthttp.internal.io.TemporaryDirectory;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.rocksdb.DbPath;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;

/**
 * A database that is intact and contains every batch that it has synced. It is open for reading only and changes no
 * file, because recovery would destroy the evidence of damage. Not thread-safe.
 */
final class VerifiedDatabase implements AutoCloseable {
    private final RocksOptions options = new RocksOptions();
    private final Manifest manifest;
    private final WriteAheadLogs logs;
    private final RocksDB rocks;
    private final long batches;

    /** Stands in for the database's directory if its MANIFEST or a log must be cut. */
    private @Nullable TemporaryDirectory repaired;

    /** @param noted a number of batches that are known to be synced */
    VerifiedDatabase(Path path, long noted) throws IOException {
        RocksDB opened = null;
        try {
            manifest = readManifest(path);
            logs = new WriteAheadLogs(path);
            opened = RocksDB.openReadOnly(options.get(), withoutTornParts(path).toString());
            rocks = opened;
            rocks.verifyChecksum();
            batches = Keys.decodeCount(rocks.get(Keys.BATCH_COUNT));
            long synced = Math.max(noted, Keys.decodeCount(rocks.get(Keys.LAST_BATCH)));
            if (batches < synced) {
                throw new IOException("it has lost synced writes: it contains only " + batches + " of " + synced
                        + " batches; replace the member under a new ID, or restore from another source");
            }
        } catch (RocksDBException e) {
            release(opened);
            String cause = Database.describe(e);
            if (repaired != null) {
                cause = cause.replace(repaired.path().toString(), path.toString());
            }
            throw damaged(cause, e);
        } catch (Throwable e) {
            release(opened);
            throw e;
        }
    }

    private static Manifest readManifest(Path path) throws IOException {
        try {
            return new Manifest(path);
        } catch (IOException e) {
            throw damaged(Database.describe(e), e);
        }
    }

    private static IOException damaged(String description, Exception cause) {
        return new IOException("it is damaged or unreadable: " + description, cause);
    }

    private Path withoutTornParts(Path path) throws IOException {
        if (!manifest.isTorn() && !logs.needCutting()) {
            return path;
        }
        repaired = TemporaryDirectory.create(NativeLibrary.writableDirectory(), "rafthttp-manifest");
        manifest.copyIntactPart(repaired.path());
        logs.copyCut(repaired.path());
        options.get().setDbPaths(List.of(new DbPath(path, Long.MAX_VALUE)));
        return repaired.path();
    }

    long batches() {
        return batches;
    }

    /** Changes the database's files, so that RocksDB can open them. */
    void cutTornParts() throws IOException {
        manifest.cutTornPart();
        logs.cut();
    }

    DatabaseReader reader() {
        return new DatabaseReader(rocks);
    }

    @Override
    public void close() {
        release(rocks);
    }

    private void release(@Nullable RocksDB opened) {
        if (opened != null) {
            opened.close();
        }
        options.close();
        if (repaired != null) {
            repaired.close();
        }
    }
}
