package dev.rafthttp.internal.simulation;

import com.google.common.jimfs.Configuration;
import com.google.common.jimfs.Jimfs;
import com.google.protobuf.ByteString;
import dev.rafthttp.raftpb.SnapshotMetadata;
import dev.rafthttp.spi.FileSnapshotStore;
import dev.rafthttp.spi.FileSnapshotStore.Key;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.channels.FileChannel;
import java.nio.file.FileStore;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.time.Instant;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Stream;

/** The in-memory snapshot directory of one simulated process. I/O errors are thrown as {@link UncheckedIOException}. */
final class Disk {

    /** A quota that is deliberately too small for the larger simulated snapshots. */
    private static final long SMALL_QUOTA = 160 << 10;

    final FileSnapshotStore store;
    private final World world;
    private final Path root;

    interface Work<T> {
        T run() throws IOException;
    }

    Disk(World world) {
        this.world = world;
        root = Jimfs.newFileSystem(Configuration.unix().toBuilder()
                        .setFileTimeSource(() -> FileTime.from(Instant.EPOCH.plusNanos(world.now())))
                        .build())
                .getPath("/");
        store = new FileSnapshotStore(root.resolve("snapshots"), world.chance(4) ? SMALL_QUOTA : Long.MAX_VALUE);
    }

    static <T> T unchecked(Work<T> work) {
        try {
            return work.run();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    List<Path> files() {
        return unchecked(() -> {
            try (Stream<Path> files = Files.list(store.directory())) {
                return files.sorted().toList();
            }
        });
    }

    /** Returns a copy of the disk as a crash would leave it. A power cut also truncates or corrupts files. */
    Disk afterCrash(boolean isPowerCut) {
        Disk next = new Disk(world);
        for (Path file : files()) {
            byte[] bytes = unchecked(() -> Files.readAllBytes(file));
            byte[] surviving = isPowerCut ? Arrays.copyOf(bytes, world.random.nextInt(bytes.length + 1)) : bytes;
            if (isPowerCut && surviving.length > 0 && world.chance(2)) {
                surviving[world.random.nextInt(surviving.length)] ^= 1;
            }
            unchecked(() -> Files.write(
                    next.store.directory().resolve(file.getFileName().toString()), surviving));
        }
        return next;
    }

    /**
     * Writes the data to a file, then opens and deletes the file. The file occupies space until the channel is closed,
     * so a leaked channel can be detected.
     */
    FileChannel open(ByteString data) {
        return unchecked(() -> {
            Path file = Files.write(root.resolve("data"), data.toByteArray());
            FileChannel channel = FileChannel.open(file);
            Files.delete(file);
            return channel;
        });
    }

    /** Reads and deletes a stored snapshot. */
    ByteString claim(SnapshotMetadata metadata) {
        return unchecked(() -> {
            byte[] bytes = Files.readAllBytes(store.path(new Key(0, metadata.getTerm(), metadata.getIndex())));
            store.delete(new Key(0, metadata.getTerm(), metadata.getIndex()));
            return ByteString.copyFrom(bytes);
        });
    }

    /**
     * Closes the disk and returns the number of bytes still in use. This includes deleted files that are still open.
     */
    long close() {
        return unchecked(() -> {
            FileStore space = Files.getFileStore(root);
            long used = space.getTotalSpace() - space.getUnallocatedSpace();
            root.getFileSystem().close();
            return used;
        });
    }
}
