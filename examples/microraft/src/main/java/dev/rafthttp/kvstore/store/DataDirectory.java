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
 * A member's data directory, which has its {@link MemberStore} in {@code store}.
 *
 * <p>Version 0.1 kept its data in the SQLite database {@code raft.db}, and would start with an empty log if that file
 * were missing. So {@code raft.db} remains as a marker that SQLite rejects. The store is prepared in {@code store.new},
 * and replacing the database with the marker commits the migration.
 */
public final class DataDirectory {
    private static final Logger LOG = LoggerFactory.getLogger(DataDirectory.class);
    private static final byte[] MARKER =
            "The data is in the directory \"store\". This file keeps version 0.1 from starting without it.\n"
                    .getBytes(StandardCharsets.UTF_8);

    private DataDirectory() {}

    /** Opens the store, after creating or migrating it if necessary. */
    public static MemberStore open(Path directory, ClusterId cluster, MemberId member) throws IOException {
        Path database = directory.resolve("raft.db");
        Path prepared = directory.resolve("store.new");
        Path store = directory.resolve("store");
        boolean isMarked = isMarker(database);
        if (Files.exists(store)) {
            if (!isMarked && Files.exists(database)) {
                throw new IOException(directory + " contains both the database raft.db and the directory store;"
                        + " move away the one that this member did not last run with");
            }
        } else {
            if (!isMarked) {
                prepare(database, prepared, cluster, member);
                mark(database);
            } else if (!Files.exists(prepared)) {
                throw new IOException(store + " is missing, so this member has lost its log");
            }
            Files.deleteIfExists(directory.resolve("raft.db-journal"));
            rename(prepared, store);
        }
        return MemberStore.open(store, cluster, member);
    }

    private static boolean isMarker(Path file) throws IOException {
        return Files.exists(file)
                && Files.size(file) == MARKER.length
                && Arrays.equals(Files.readAllBytes(file), MARKER);
    }

    private static void prepare(Path database, Path prepared, ClusterId cluster, MemberId member) throws IOException {
        Optional<RestoredRaftState> state =
                Files.exists(database) ? SqliteReader.read(database, cluster, member) : Optional.empty();
        // An earlier attempt may be out of date, because version 0.1 could still run after it.
        if (Files.exists(prepared)) {
            try (Stream<Path> files = Files.walk(prepared)) {
                for (Path file : files.sorted(Comparator.reverseOrder()).toList()) {
                    Files.delete(file);
                }
            }
        }
        try (MemberStore store = MemberStore.create(prepared, cluster, member)) {
            if (state.isPresent()) {
                LOG.info("migrating {} to the new store", database);
                store.importReplica(Envelope.NO_GROUP, state.get(), new KvOperations());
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
        // Windows cannot open a directory.
        if (to.getFileSystem().supportedFileAttributeViews().contains("posix")) {
            try (FileChannel directory = FileChannel.open(to.toAbsolutePath().resolveSibling(""))) {
                directory.force(true);
            }
        }
    }
}
