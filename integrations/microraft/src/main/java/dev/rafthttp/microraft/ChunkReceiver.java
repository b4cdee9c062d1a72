package dev.rafthttp.microraft;

import dev.rafthttp.Envelope;
import dev.rafthttp.internal.concurrent.Stages;
import dev.rafthttp.internal.io.SafeFiles;
import dev.rafthttp.internal.io.TemporaryDirectory;
import dev.rafthttp.internal.log.Failures;
import dev.rafthttp.internal.memory.SnapshotMemory;
import dev.rafthttp.spi.SnapshotReceiver;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Receives the large runs of chunks that {@link SnapshotMessages} sends as snapshot data. Reassembles the original
 * message and passes it to the transport's callback, so that MicroRaft stores the chunks. Thread-safe.
 */
final class ChunkReceiver implements SnapshotReceiver, AutoCloseable {
    private final Path directory;
    private final @Nullable TemporaryDirectory temporary;
    private volatile SnapshotMemory memory = new SnapshotMemory(SnapshotMemory.DEFAULT_BYTES);

    /**
     * Creates a receiver, and its directory if necessary.
     *
     * @param directory the directory for incoming chunks, or null for a temporary one that {@link #close} deletes
     * @throws UncheckedIOException if the directory cannot be created
     */
    ChunkReceiver(@Nullable Path directory) {
        try {
            if (directory == null) {
                temporary = TemporaryDirectory.create("rafthttp-uploads");
                this.directory = temporary.path();
            } else {
                temporary = null;
                SafeFiles.createDirectories(directory);
                this.directory = directory;
            }
        } catch (IOException e) {
            throw new UncheckedIOException(
                    "cannot create the snapshot upload directory: " + Failures.brief(e)
                            + "; check the uploadDirectory setting",
                    e);
        }
    }

    /** Lowers the total for the chunks in memory. A larger chunk is read alone. Call before the transport starts. */
    void limitMemory(long maxMemoryBytes) {
        memory = new SnapshotMemory(Math.min(maxMemoryBytes, SnapshotMemory.DEFAULT_BYTES));
    }

    @Override
    public Path directory() {
        return directory;
    }

    /**
     * Reads a run into memory. The runs of all groups together occupy at most a quarter of the heap until Raft has
     * accepted them; further ones wait in their files.
     *
     * @throws IOException if the run is corrupt, or larger than a quarter of the heap. If it had to wait, the stage
     *     fails instead
     */
    @Override
    public CompletionStage<Void> receive(Envelope snapshot, Path data, Function<Envelope, CompletionStage<Void>> raft)
            throws IOException {
        // Decoding holds a chunk twice, and a run may be a single one.
        SnapshotMemory.Reservation reservation = memory.reserve(2 * Files.size(data));
        try {
            CompletionStage<Void> accepted = Stages.isDone(reservation.granted())
                    ? deliver(snapshot, data, raft)
                    : reservation
                            .granted()
                            .thenComposeAsync(
                                    granted -> deliverLater(snapshot, data, raft), ChunkReceiver::startReader);
            return accepted.whenComplete((done, failure) -> reservation.release());
        } catch (Throwable e) {
            reservation.release();
            throw e;
        }
    }

    /** The thread that frees the memory may be Raft's, which must not read a file. */
    private static void startReader(Runnable task) {
        Thread reader = new Thread(task, "rafthttp-chunk-reader");
        reader.setDaemon(true);
        reader.start();
    }

    private static CompletionStage<Void> deliverLater(
            Envelope snapshot, Path data, Function<Envelope, CompletionStage<Void>> raft) {
        try {
            return deliver(snapshot, data, raft);
        } catch (IOException e) {
            return CompletableFuture.failedStage(e);
        }
    }

    private static CompletionStage<Void> deliver(
            Envelope snapshot, Path data, Function<Envelope, CompletionStage<Void>> raft) throws IOException {
        try (InputStream in = Files.newInputStream(data)) {
            return raft.apply(new Envelope(
                    snapshot.peer(),
                    snapshot.group(),
                    SnapshotMessages.join(snapshot.message(), in, Files.size(data))));
        }
    }

    /** Deletes the directory if it is temporary. Call after closing the transport. */
    @Override
    public void close() {
        if (temporary != null) {
            temporary.close();
        }
    }
}
