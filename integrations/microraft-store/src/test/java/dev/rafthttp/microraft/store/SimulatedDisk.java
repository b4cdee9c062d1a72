package dev.rafthttp.microraft.store;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.Arrays;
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
 * Remembers the write-ahead logs as of their last sync, so that a test can destroy what was written afterward. RocksDB
 * syncs its other files by itself, so a flush that the power failure interrupts is imitated.
 */
final class SimulatedDisk implements Database.Sync {
    private static final int SECTOR_BYTES = 512;

    private final Path directory;
    private final Random random;
    private final Map<Path, byte[]> synced = new HashMap<>();
    private final CompletableFuture<Void> poweredOff = new CompletableFuture<>();
    private volatile boolean isStalling;

    SimulatedDisk(Path directory, Random random) {
        this.directory = directory;
        this.random = random;
    }

    @Override
    public void sync(RocksDB rocks) throws RocksDBException {
        LockSupport.parkNanos(random.nextInt(2_000_000));
        if (!synced.isEmpty()) {
            poweredOff.join();
            throw new RocksDBException("the power has failed");
        }
        if (isStalling) {
            logs().forEach(this::remember);
        }
    }

    private void remember(Path log) {
        try {
            synced.put(log, Files.readAllBytes(log));
        } catch (NoSuchFileException obsolete) {
            // RocksDB has written its contents to a table.
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Lets one more sync succeed, and blocks the next one until the power fails. */
    void stall() {
        isStalling = true;
    }

    void powerOff() {
        stall();
        poweredOff.complete(null);
    }

    /** Drops or garbles some sectors that were not synced, and may cut the file. Call it once the store is closed. */
    void loseUnsyncedData() throws IOException {
        for (Path log : synced.isEmpty() ? List.<Path>of() : logs()) {
            tear(log, synced.getOrDefault(log, new byte[0]));
        }
        if (random.nextBoolean()) {
            interruptFlush();
        }
        if (random.nextInt(4) == 0) {
            Directories.cut(directory.resolve("synced"), random.nextInt(12));
        }
    }

    private void tear(Path file, byte[] before) throws IOException {
        byte[] written = Files.readAllBytes(file);
        int appended = Math.max(0, written.length - before.length);
        int kept = random.nextBoolean() ? appended : random.nextInt(appended + 1);
        byte[] after = Arrays.copyOf(before, before.length + kept);
        int fate = random.nextInt(3);
        for (int i = before.length; i < after.length; i++) {
            fate = i % SECTOR_BYTES == 0 ? random.nextInt(3) : fate;
            if (fate > 0) {
                after[i] = fate == 1 ? written[i] : (byte) random.nextInt();
            }
        }
        Files.write(file, after);
    }

    /**
     * Appends a torn record to the MANIFEST, and leaves the torn table that it would have added. RocksDB deletes a log
     * only after that record is synced, so all other files are as they were.
     */
    private void interruptFlush() throws IOException {
        Path database = directory.resolve("db");
        Path manifest =
                database.resolve(Files.readString(database.resolve("CURRENT")).strip());
        byte[] before = Files.readAllBytes(manifest);
        // The beginning of an earlier record serves as the new one, whose last byte never arrives.
        int recordBytes = 7 + (before[4] & 0xff);
        byte[] record = Arrays.copyOf(before, recordBytes);
        record[recordBytes - 1] ^= 1;
        Directories.overwrite(manifest, before.length, Arrays.copyOf(record, recordBytes + random.nextInt(2000)));
        tear(manifest, before);
        Files.write(database.resolve("999999.sst"), record);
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
