package dev.rafthttp.microraft.store;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Stream;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;

/**
 * Records how much of each write-ahead log has been synced, so that a test can destroy the rest. RocksDB syncs its other
 * files by itself.
 */
final class SimulatedDisk implements Database.Sync {
    private final Path directory;
    private final Random random;
    private final Map<Path, Long> synced = new HashMap<>();
    private final CompletableFuture<Void> poweredOff = new CompletableFuture<>();
    private volatile boolean isStalled;

    SimulatedDisk(Path directory, Random random) {
        this.directory = directory;
        this.random = random;
    }

    @Override
    public void sync(RocksDB rocks) throws RocksDBException {
        LockSupport.parkNanos(random.nextInt(2_000_000));
        if (isStalled) {
            poweredOff.join();
            throw new RocksDBException("the power has failed");
        }
        logs().forEach(log -> synced.put(log, log.toFile().length()));
    }

    /** Blocks the next sync until the power fails. */
    void stall() {
        isStalled = true;
    }

    void powerOff() {
        stall();
        poweredOff.complete(null);
    }

    /** Cuts, zeroes or garbles what was not synced. Call it once the store is closed. */
    void loseUnsyncedData() throws IOException {
        for (Path log : logs()) {
            long length = synced.getOrDefault(log, 0L);
            int unsynced = (int) (Files.size(log) - length);
            if (unsynced > 0) {
                int kept = random.nextInt(unsynced);
                byte[] torn = new byte[1 + random.nextInt(unsynced - kept)];
                switch (random.nextInt(3)) {
                    case 0 -> Directories.cut(log, length + kept);
                    case 1 -> Directories.overwrite(log, length + kept, torn);
                    default -> {
                        random.nextBytes(torn);
                        Directories.overwrite(log, length + kept, torn);
                    }
                }
            }
        }
        if (random.nextInt(4) == 0) {
            Directories.cut(directory.resolve("synced"), random.nextInt(12));
        }
    }

    private List<Path> logs() {
        try (Stream<Path> files = Files.list(directory.resolve("db"))) {
            return files.filter(file -> file.toString().endsWith(".log"))
                    .sorted()
                    .toList();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
