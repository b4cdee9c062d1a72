package dev.rafthttp.microraft.store;

import dev.rafthttp.ClusterId;
import dev.rafthttp.MemberId;
import dev.rafthttp.internal.io.SafeFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Set;
import org.rocksdb.RocksDBException;

/**
 * The directory of a store or a backup, locked while this object is open. Thread-safe. It contains:
 *
 * <ul>
 *   <li>{@code db}, RocksDB's files and the {@link Owner}. The directory is prepared as {@code db.new}, so it is
 *       complete if it exists. If it began with data, its own {@link SyncedNote} counts those batches.
 *   <li>{@code synced}, the {@link SyncedNote} of a store that has been opened.
 *   <li>{@code lock}, which is empty. RocksDB's own lock would not cover the verification.
 * </ul>
 */
final class StoreDirectory implements AutoCloseable {
    private static final Set<String> EXPECTED = Set.of("db", "db.new", SyncedNote.FILE, "lock", "lost+found");

    private final DirectoryLock lock;
    private final Owner owner;

    /** Writes a database into an empty directory, and syncs it. */
    @FunctionalInterface
    interface Content {
        void write(Path database) throws IOException, RocksDBException;
    }

    private StoreDirectory(DirectoryLock lock, Owner owner) {
        this.lock = lock;
        this.owner = owner;
    }

    /** Locks an unused directory, and gives it a database. After a crash, it has all of that or counts as unused. */
    static StoreDirectory create(Path path, Owner owner, Content content) throws IOException, RocksDBException {
        SafeFiles.createDirectories(path);
        checkUnused(path);
        StoreDirectory directory = new StoreDirectory(DirectoryLock.forWriting(path), owner);
        Path prepared = directory.lock.directory().resolve("db.new");
        try {
            // Another process may have been faster.
            checkUnused(path);
            SafeFiles.deleteTree(prepared);
            SafeFiles.createDirectories(prepared);
            content.write(prepared);
            owner.write(prepared);
            SafeFiles.rename(prepared, directory.database());
            return directory;
        } catch (Throwable e) {
            try (directory) {
                SafeFiles.deleteTree(prepared);
            } catch (IOException leftover) {
                e.addSuppressed(leftover);
            }
            throw e;
        }
    }

    /** Locks a store's directory, and checks its owner. */
    static StoreDirectory open(Path path, ClusterId cluster, MemberId member) throws IOException {
        Owner owner = readOwner(
                path,
                ". If this is the member's first start, call MemberStore.create. Otherwise its store is lost or"
                        + " misplaced: correct the path, or replace the member under a new ID");
        if (owner.isBackup()) {
            throw new IOException("it is a backup, which lacks the member's later votes and entries; pass it to"
                    + " MemberStore.restore, which makes a new cluster of it");
        }
        Owner expected = new Owner(false, cluster, member);
        if (!owner.equals(expected)) {
            throw new IOException("it belongs to " + owner + ", not to " + expected);
        }
        return new StoreDirectory(DirectoryLock.forWriting(path), owner);
    }

    /** Locks a backup or any member's store, and changes nothing. */
    static StoreDirectory openForReading(Path path) throws IOException {
        Owner owner = readOwner(path, ", or its backup was never completed");
        return new StoreDirectory(DirectoryLock.forReading(path), owner);
    }

    private static Owner readOwner(Path path, String ifAbsent) throws IOException {
        if (hasOwner(path)) {
            return Owner.read(path.resolve("db"));
        }
        boolean isMissing = Files.notExists(path);
        if (!isMissing) {
            checkUnused(path);
        }
        throw new IOException("the directory is " + (isMissing ? "missing" : "empty") + ifAbsent);
    }

    private static boolean hasOwner(Path path) {
        return Files.exists(path.resolve("db").resolve(Owner.FILE));
    }

    /** A mistyped path, or the directory of another kind of store, must not pass for a new member's. */
    private static void checkUnused(Path path) throws IOException {
        if (hasOwner(path)) {
            Owner owner = Owner.read(path.resolve("db"));
            throw new IOException("the directory already contains the " + owner.kind() + " of " + owner
                    + (owner.isBackup() ? "" : ", which MemberStore.open opens"));
        }
        if (Files.exists(path.resolve("db")) || Files.exists(path.resolve(SyncedNote.FILE))) {
            throw new IOException("it is damaged, or not a store: db/OWNER is missing");
        }
        for (Path file : SafeFiles.list(path).keySet()) {
            String name = file.getFileName().toString();
            if (!EXPECTED.contains(name) && !name.startsWith(".")) {
                throw new IOException("it is not a store, and not empty: it contains " + name);
            }
        }
    }

    /** Returns how many batches the database must contain. */
    long syncedBatches() throws IOException {
        long initial = SyncedNote.read(database().resolve(SyncedNote.FILE));
        if (initial == SyncedNote.ABSENT && owner.isBackup()) {
            throw new IOException("it is damaged: db/" + SyncedNote.FILE + " is missing or unreadable");
        }
        return Math.max(initial, SyncedNote.read(note()));
    }

    ClusterId cluster() {
        return owner.cluster();
    }

    MemberId member() {
        return owner.member();
    }

    Path path() {
        return lock.directory();
    }

    Path database() {
        return path().resolve("db");
    }

    Path note() {
        return path().resolve(SyncedNote.FILE);
    }

    @Override
    public void close() throws IOException {
        lock.close();
    }

    @Override
    public String toString() {
        return path().toString();
    }
}
