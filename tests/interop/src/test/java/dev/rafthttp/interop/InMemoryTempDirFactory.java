package dev.rafthttp.interop;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.extension.AnnotatedElementContext;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.io.TempDirFactory;

/**
 * Creates temporary directories in {@code /dev/shm} if it has enough space, and on disk otherwise. This avoids the cost
 * of etcd's fsync calls, and is safe because no scenario simulates a power failure. Directories of failed tests may be
 * kept for inspection and must then be deleted manually.
 */
final class InMemoryTempDirFactory implements TempDirFactory {
    private static final Path MEMORY = Path.of("/dev/shm");

    /**
     * The free space required. Each member preallocates two 64 MB WAL segments, and a test class runs up to seven
     * members.
     */
    private static final long NEEDED_BYTES = 4L << 30;

    @Override
    public Path createTempDirectory(AnnotatedElementContext element, ExtensionContext context) throws IOException {
        boolean fitsInMemory = Files.isWritable(MEMORY) && MEMORY.toFile().getUsableSpace() >= NEEDED_BYTES;
        return fitsInMemory
                ? Files.createTempDirectory(MEMORY, "rafthttp-interop-")
                : Files.createTempDirectory("rafthttp-interop-");
    }
}
