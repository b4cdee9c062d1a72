package dev.rafthttp.microraft;

import dev.rafthttp.Envelope;
import dev.rafthttp.internal.io.SafeFiles;
import dev.rafthttp.internal.log.Failures;
import dev.rafthttp.spi.SnapshotReceiver;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Receives the large snapshot chunks that {@link MicroRaftTransport} sends as snapshot data. Reassembles the original
 * message and passes it to the transport's callback, so that MicroRaft stores the chunk. Thread-safe.
 */
public final class ChunkReceiver implements SnapshotReceiver, AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(ChunkReceiver.class);

    private final Path directory;
    private final boolean isTemporary;

    /**
     * Creates a receiver, and its directory if necessary.
     *
     * @param directory the directory for incoming chunks, or null for a temporary one that {@link #close} deletes
     * @throws UncheckedIOException if the directory cannot be created
     */
    public ChunkReceiver(@Nullable Path directory) {
        isTemporary = directory == null;
        try {
            if (directory != null) {
                SafeFiles.createDirectories(directory);
            }
            this.directory = directory == null ? Files.createTempDirectory("rafthttp-uploads-") : directory;
        } catch (IOException e) {
            throw new UncheckedIOException(
                    "cannot create the snapshot upload directory: " + Failures.brief(e)
                            + "; check the uploadDirectory setting",
                    e);
        }
    }

    @Override
    public Path directory() {
        return directory;
    }

    /** @throws IOException if the chunk is corrupt, or larger than a quarter of the heap */
    @Override
    public CompletionStage<Void> receive(Envelope snapshot, Path data, Function<Envelope, CompletionStage<Void>> raft)
            throws IOException {
        try (InputStream in = Files.newInputStream(data)) {
            return raft.apply(
                    new Envelope(snapshot.peer(), snapshot.group(), ChunkUploads.join(snapshot.message(), in)));
        }
    }

    /** Deletes the directory if it is temporary. Call after closing the transport. */
    @Override
    public void close() {
        if (!isTemporary) {
            return;
        }
        try (Stream<Path> files = Files.list(directory)) {
            for (Path file : files.toList()) {
                Files.deleteIfExists(file);
            }
            Files.delete(directory);
        } catch (IOException | UncheckedIOException e) {
            LOG.debug("failed to delete temporary directory {}", directory, e);
        }
    }
}
