package dev.rafthttp.microraft.store;

import dev.rafthttp.ClusterId;
import dev.rafthttp.MemberId;
import dev.rafthttp.internal.io.SafeFiles;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.rocksdb.RocksDBException;

/**
 * A store's directory, locked while this object is open. Thread-safe. It contains:
 *
 * <ul>
 *   <li>{@code db}, RocksDB's files and {@code OWNER}, a line that names the format, the cluster and the member. The
 *       directory is prepared as {@code db.new}, so it is complete if it exists.
 *   <li>{@code synced}, the {@link SyncedNote}.
 *   <li>{@code lock}, which is empty. RocksDB's own lock would not cover the verification.
 * </ul>
 */
final class StoreDirectory implements AutoCloseable {
    private static final int FORMAT = 1;
    private static final Set<String> EXPECTED = Set.of("db", "db.new", "synced", "lock", "lost+found");
    private static final Pattern OWNER = Pattern.compile("rafthttp store, format (\\d{1,9}), (.*?)\\R?");

    /** On POSIX systems, a second attempt to lock a file would release the first lock of the same process. */
    private static final Set<Path> LOCKED = ConcurrentHashMap.newKeySet();

    private final Path path;
    private final ClusterId cluster;
    private final MemberId member;
    private final FileChannel lock;

    private StoreDirectory(Path path, ClusterId cluster, MemberId member) throws IOException {
        this.path = path;
        this.cluster = cluster;
        this.member = member;
        lock = SafeFiles.openPrivate(path.resolve("lock"), StandardOpenOption.CREATE, StandardOpenOption.WRITE);
    }

    /** Locks a directory without a store, and creates the database. */
    static StoreDirectory create(Path path, ClusterId cluster, MemberId member) throws IOException, RocksDBException {
        SafeFiles.createDirectories(path);
        checkUnused(path);
        return lock(path, cluster, member, StoreDirectory::createDatabase);
    }

    /** Locks a store's directory, and checks its owner. */
    static StoreDirectory open(Path path, ClusterId cluster, MemberId member) throws IOException, RocksDBException {
        if (!isStore(path)) {
            boolean isMissing = Files.notExists(path);
            if (!isMissing) {
                checkUnused(path);
            }
            throw new IOException("the directory is " + (isMissing ? "missing" : "empty")
                    + ". If this is the member's first start, call MemberStore.create. Otherwise its store is lost or"
                    + " misplaced: correct the path, or replace the member under a new ID");
        }
        return lock(path, cluster, member, StoreDirectory::checkOwner);
    }

    private static boolean isStore(Path path) {
        return Files.exists(path.resolve("db/OWNER"));
    }

    @FunctionalInterface
    private interface Step {
        void run(StoreDirectory directory) throws IOException, RocksDBException;
    }

    private static StoreDirectory lock(Path path, ClusterId cluster, MemberId member, Step first)
            throws IOException, RocksDBException {
        Path real = path.toRealPath();
        if (!LOCKED.add(real)) {
            throw new IOException("it is already open in this process");
        }
        StoreDirectory directory;
        try {
            directory = new StoreDirectory(real, cluster, member);
        } catch (Throwable e) {
            LOCKED.remove(real);
            throw e;
        }
        try {
            if (directory.lock.tryLock() == null) {
                throw new IOException("another process is using it");
            }
            first.run(directory);
            return directory;
        } catch (Throwable e) {
            directory.close();
            throw e;
        }
    }

    /** A mistyped path, or the directory of another kind of store, must not pass for a new member's. */
    private static void checkUnused(Path path) throws IOException {
        if (isStore(path)) {
            throw new IOException("it already contains one; after a member's first start, call MemberStore.open");
        }
        if (Files.exists(path.resolve("db")) || Files.exists(path.resolve("synced"))) {
            throw new IOException("it is damaged, or not a store: db/OWNER is missing");
        }
        for (Path file : SafeFiles.list(path).keySet()) {
            String name = file.getFileName().toString();
            if (!EXPECTED.contains(name) && !name.startsWith(".")) {
                throw new IOException("it is not a store, and not empty: it contains " + name);
            }
        }
    }

    private void checkOwner() throws IOException {
        byte[] line = SafeFiles.read(database().resolve("OWNER"), 1 << 10).orElse(new byte[0]);
        Matcher owner = OWNER.matcher(new String(line, StandardCharsets.UTF_8));
        if (!owner.matches()) {
            throw new IOException("it is damaged: db/OWNER does not name a format and a member");
        }
        if (Integer.parseInt(owner.group(1)) != FORMAT) {
            throw new IOException(
                    "it has format version " + owner.group(1) + ", but this build supports only version " + FORMAT);
        }
        if (!owner.group(2).equals(owner())) {
            throw new IOException("it belongs to " + owner.group(2) + ", not to " + owner());
        }
    }

    private String owner() {
        return "member " + member + " of cluster " + cluster;
    }

    private void createDatabase() throws IOException, RocksDBException {
        // Another process may have been faster.
        checkUnused(path);
        Path prepared = path.resolve("db.new");
        SafeFiles.deleteTree(prepared);
        SafeFiles.createDirectories(prepared);
        Database.create(prepared);
        Path draft = prepared.resolve("OWNER.new");
        try (FileChannel file = SafeFiles.openPrivate(draft, StandardOpenOption.CREATE, StandardOpenOption.WRITE)) {
            ByteBuffer line = StandardCharsets.UTF_8.encode("rafthttp store, format " + FORMAT + ", " + owner() + "\n");
            while (line.hasRemaining()) {
                file.write(line);
            }
            file.force(true);
        }
        SafeFiles.rename(draft, prepared.resolve("OWNER"));
        SafeFiles.rename(prepared, database());
    }

    ClusterId cluster() {
        return cluster;
    }

    MemberId member() {
        return member;
    }

    Path database() {
        return path.resolve("db");
    }

    Path note() {
        return path.resolve("synced");
    }

    @Override
    public void close() throws IOException {
        try {
            lock.close();
        } finally {
            LOCKED.remove(path);
        }
    }

    @Override
    public String toString() {
        return path.toString();
    }
}
