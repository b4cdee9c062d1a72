package dev.rafthttp.microraft.store;

import dev.rafthttp.internal.io.TemporaryDirectory;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.rocksdb.NativeLibraryLoader;
import org.rocksdb.RocksDB;

/**
 * Loads RocksDB's native library. RocksDB looks in {@code java.library.path}, and otherwise unpacks it into {@code
 * ROCKSDB_SHAREDLIB_DIR}. Without that variable, it would leave a copy of 17 MB behind after every crash.
 */
final class NativeLibrary {
    private NativeLibrary() {}

    private static @Nullable String configuredDirectory() {
        String configured = System.getenv("ROCKSDB_SHAREDLIB_DIR");
        return configured == null || configured.isEmpty() ? null : configured;
    }

    /** Returns where the library is unpacked. On a read-only root, {@code java.io.tmpdir} may not be writable. */
    static Path writableDirectory() {
        return Path.of(Objects.requireNonNullElse(configuredDirectory(), System.getProperty("java.io.tmpdir")));
    }

    /** Does nothing if the library is loaded, which the application may have done from a path of its own. */
    static synchronized void load() throws IOException {
        if (RocksDB.rocksdbVersion() != null) {
            return;
        }
        String configured = configuredDirectory();
        if (configured != null) {
            load(configured, configured);
            return;
        }
        String parent = System.getProperty("java.io.tmpdir");
        TemporaryDirectory unpacked;
        try {
            unpacked = TemporaryDirectory.create("rafthttp-rocksdb");
        } catch (IOException unwritable) {
            // A library in java.library.path needs no directory. Without one, RocksDB fails for the same reason.
            load(null, parent);
            return;
        }
        try (unpacked) {
            load(unpacked.path().toString(), parent);
        }
    }

    private static void load(@Nullable String directory, String shown) throws IOException {
        try {
            // RocksDB.loadLibrary alone would remain in its state "loading" after a failure to link.
            NativeLibraryLoader.getInstance().loadLibrary(directory);
            RocksDB.loadLibrary();
        } catch (IOException | RuntimeException e) {
            throw new IOException(
                    "cannot unpack RocksDB's native library into " + shown + ": " + e
                            + "; set ROCKSDB_SHAREDLIB_DIR to a writable directory",
                    e);
        } catch (UnsatisfiedLinkError e) {
            // This is how glibc reports a file system that is mounted with noexec.
            String hint = String.valueOf(e.getMessage()).contains("failed to map segment")
                    ? "; if " + shown + " is mounted with noexec, set ROCKSDB_SHAREDLIB_DIR to another directory"
                    : "";
            throw new IOException("cannot load RocksDB's native library: " + e.getMessage() + hint, e);
        }
    }
}
