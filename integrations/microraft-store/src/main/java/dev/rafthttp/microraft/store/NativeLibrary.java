package dev.rafthttp.microraft.store;

import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.util.Objects;
import org.rocksdb.NativeLibraryLoader;
import org.rocksdb.RocksDB;

/** Loads RocksDB's native library. Left to itself, RocksDB would leave a copy of 17 MB behind after every crash. */
final class NativeLibrary {
    private NativeLibrary() {}

    /** Idempotent. */
    static void load() throws IOException {
        try {
            File unpacked = Files.createTempDirectory("rafthttp-rocksdb").toFile();
            try {
                NativeLibraryLoader.getInstance().loadLibrary(unpacked.getPath());
                RocksDB.loadLibrary();
            } finally {
                // Windows cannot delete a loaded library, and keeps both.
                for (File library : Objects.requireNonNull(unpacked.listFiles())) {
                    library.delete();
                }
                unpacked.delete();
            }
        } catch (IOException | UnsatisfiedLinkError e) {
            throw new IOException(
                    "cannot load RocksDB's native library from " + System.getProperty("java.io.tmpdir") + ": " + e
                            + "; java.io.tmpdir must be writable, and not mounted with noexec",
                    e);
        }
    }
}
