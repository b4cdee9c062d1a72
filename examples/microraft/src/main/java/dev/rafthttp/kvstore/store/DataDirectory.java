package dev.rafthttp.kvstore.store;

import dev.rafthttp.ClusterId;
import dev.rafthttp.Envelope;
import dev.rafthttp.MemberId;
import dev.rafthttp.kvstore.kv.KvOperations;
import dev.rafthttp.microraft.store.MemberStore;
import io.microraft.persistence.RestoredRaftState;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.util.Arrays;
import java.util.Comparator;
import java.util.Optional;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A member's data directory, locked while this object is open. Not thread-safe.
 *
 * <p>Its {@link MemberStore} is prepared in {@code store.new}. A new one then waits in {@code store.unused} until Raft
 * starts, and one that Raft may have used is in {@code store}.
 *
 * <p>Version 0.1 kept its data in the SQLite database {@code raft.db}, and would start with an empty log if that file
 * were missing. So {@code raft.db} remains as a marker that SQLite rejects. Replacing the database with the marker
 * commits the migration.
 */
public final class DataDirectory implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(DataDirectory.class);
    private static final byte[] MARKER =
            "The data is in the directory \"store\". This file keeps version 0.1 from starting without it.\n"
                    .getBytes(StandardCharsets.UTF_8);

    private final Path directory;
    private final Path database;
    private final Path prepared;
    private final Path unused;
    private final Path used;
    private final ClusterId cluster;
    private final MemberId member;
    private final FileChannel lock;

    /** Locks the directory, and migrates the data of version 0.1. */
    public DataDirectory(Path directory, ClusterId cluster, MemberId member) throws IOException {
        this.directory = directory;
        this.cluster = cluster;
        this.member = member;
        database = directory.resolve("raft.db");
        prepared = directory.resolve("store.new");
        unused = directory.resolve("store.unused");
        used = directory.resolve("store");
        createDirectories(directory.toAbsolutePath());
        lock = FileChannel.open(directory.resolve("lock"), StandardOpenOption.CREATE, StandardOpenOption.WRITE);
        try {
            if (lock.tryLock() == null) {
                throw new IOException("cannot open " + directory + ": another process is using it");
            }
            recover();
        } catch (IOException | RuntimeException e) {
            lock.close();
            throw e;
        }
    }

    private void recover() throws IOException {
        boolean isMarked = isMarker(database);
        boolean hasDatabase = !isMarked && Files.exists(database);
        if (isUsed() && hasDatabase) {
            throw new IOException(directory + " contains both the database raft.db and the directory store;"
                    + " move away the one that this member did not last run with");
        }
        if (hasDatabase) {
            migrate();
        } else if (isMarked && !isUsed() && Files.exists(prepared)) {
            use(prepared);
        } else if (isMarked && !hasStore()) {
            throw lost(used + " is missing");
        }
        if (isUsed()) {
            // An older version may have run since the unused store was created.
            deleteTree(unused);
        }
    }

    private void migrate() throws IOException {
        Optional<RestoredRaftState> state = SqliteReader.read(database, cluster, member);
        if (state.isPresent()) {
            LOG.info("migrating {} to the new store", database);
            try (MemberStore store = prepare()) {
                store.importReplica(Envelope.NO_GROUP, state.get(), new KvOperations());
            }
            use(prepared);
        }
    }

    /** Returns whether Raft may have run with this member's store. */
    public boolean isUsed() {
        return Files.exists(used);
    }

    public boolean hasStore() {
        return isUsed() || Files.exists(unused);
    }

    /** Creates an unused store. Only for a member of a cluster that has never started. */
    public void createStore() throws IOException {
        prepare().close();
        rename(prepared, unused);
    }

    /** Opens the store, which counts as used from then on. */
    public MemberStore openStore() throws IOException {
        if (!isUsed() && hasStore()) {
            deleteTree(prepared);
            use(unused);
        }
        return MemberStore.open(used, cluster, member);
    }

    /** Returns the error for a member whose data is gone. */
    public IOException lost(String evidence) {
        return new IOException("member " + member + " has lost its data in " + directory + ": " + evidence
                + ". Unless that is the wrong directory, leave the member stopped. The membership is fixed, so copy the"
                + " keys from the other members into a new cluster");
    }

    /** Discards an earlier attempt, which may be out of date, because version 0.1 could still run after it. */
    private MemberStore prepare() throws IOException {
        deleteTree(prepared);
        return MemberStore.create(prepared, cluster, member);
    }

    private void use(Path store) throws IOException {
        mark(database);
        Files.deleteIfExists(directory.resolve("raft.db-journal"));
        rename(store, used);
    }

    @Override
    public void close() throws IOException {
        lock.close();
    }

    private static boolean isMarker(Path file) throws IOException {
        return Files.exists(file)
                && Files.size(file) == MARKER.length
                && Arrays.equals(Files.readAllBytes(file), MARKER);
    }

    private static void deleteTree(Path root) throws IOException {
        if (Files.exists(root)) {
            try (Stream<Path> files = Files.walk(root)) {
                for (Path file : files.sorted(Comparator.reverseOrder()).toList()) {
                    Files.delete(file);
                }
            }
        }
    }

    private static void mark(Path database) throws IOException {
        Path draft = database.resolveSibling("raft.db.new");
        Files.write(draft, MARKER);
        try (FileChannel file = FileChannel.open(draft, StandardOpenOption.WRITE)) {
            file.force(true);
        }
        rename(draft, database);
    }

    private static void rename(Path from, Path to) throws IOException {
        Files.move(from, to, StandardCopyOption.ATOMIC_MOVE);
        syncParent(to);
    }

    private static void createDirectories(Path path) throws IOException {
        if (!Files.isDirectory(path)) {
            createDirectories(path.resolveSibling(""));
            Files.createDirectories(path);
            syncParent(path);
        }
    }

    private static void syncParent(Path path) throws IOException {
        // Windows cannot open a directory.
        if (path.getFileSystem().supportedFileAttributeViews().contains("posix")) {
            try (FileChannel parent = FileChannel.open(path.toAbsolutePath().resolveSibling(""))) {
                parent.force(true);
            }
        }
    }
}
