package dev.rafthttp.examples.raft;

import dev.rafthttp.Envelope;
import dev.rafthttp.raftpb.SnapshotMetadata;
import dev.rafthttp.spi.FileSnapshotStore;
import dev.rafthttp.spi.SnapshotReceiver;
import java.io.BufferedOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.channels.Channels;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.zip.CRC32C;
import java.util.zip.CheckedInputStream;
import java.util.zip.CheckedOutputStream;
import java.util.zip.Checksum;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The snapshots that a member has taken or received. The transport calls {@link #receive} on its own threads, and the
 * Raft thread calls the rest.
 *
 * <p>Each file begins with its size and the checksum of its data. The transport's own checksum covers only the
 * transfer, so it would faithfully deliver a file that was damaged on the leader's disk.
 */
final class SnapshotFiles implements SnapshotReceiver {
    private static final Logger LOG = LoggerFactory.getLogger(SnapshotFiles.class);
    private static final int HEADER_BYTES = Long.BYTES + Integer.BYTES;

    private final FileSnapshotStore store;

    SnapshotFiles(Path directory) {
        store = new FileSnapshotStore(directory);
    }

    @Override
    public Path directory() {
        return store.directory();
    }

    /** Rejects a damaged snapshot before Raft sees it, and before it can replace a good file of the same name. */
    @Override
    public CompletionStage<Void> receive(Envelope snapshot, Path data, Function<Envelope, CompletionStage<Void>> raft)
            throws IOException {
        verify(data);
        return store.receive(snapshot, data, raft);
    }

    Path path(SnapshotMetadata snapshot) {
        return store.path(new FileSnapshotStore.Key(Envelope.NO_GROUP, snapshot.getTerm(), snapshot.getIndex()));
    }

    void save(SnapshotMetadata snapshot, StateMachine<?> stateMachine) throws IOException {
        DurableFiles.replace(path(snapshot), file -> {
            Checksum checksum = new CRC32C();
            OutputStream data = new BufferedOutputStream(
                    new CheckedOutputStream(Channels.newOutputStream(file.position(HEADER_BYTES)), checksum));
            stateMachine.save(data);
            data.flush();
            byte[] header = header(file.position(), checksum);
            Channels.newOutputStream(file.position(0)).write(header);
        });
    }

    /** Verifies the whole file first, because the state machine must not act on any part of a damaged one. */
    void restore(SnapshotMetadata snapshot, StateMachine<?> stateMachine) throws IOException {
        verify(path(snapshot));
        try (InputStream in = Files.newInputStream(path(snapshot))) {
            in.skipNBytes(HEADER_BYTES);
            stateMachine.restore(snapshot.getIndex(), in);
        }
    }

    /** @throws IOException if the file is damaged or missing */
    static void verify(Path file) throws IOException {
        try (InputStream in = Files.newInputStream(file)) {
            byte[] header = in.readNBytes(HEADER_BYTES);
            Checksum checksum = new CRC32C();
            long size = HEADER_BYTES + new CheckedInputStream(in, checksum).transferTo(OutputStream.nullOutputStream());
            if (!Arrays.equals(header, header(size, checksum))) {
                throw new IOException("the snapshot " + file + " is damaged: its size or checksum is wrong");
            }
        }
    }

    private static byte[] header(long size, Checksum checksum) {
        return ByteBuffer.allocate(HEADER_BYTES)
                .putLong(size)
                .putInt((int) checksum.getValue())
                .array();
    }

    /** Deletes the earlier snapshots. Keeps later ones, which Raft may be about to receive. */
    void deleteBefore(long index) {
        try {
            for (FileSnapshotStore.Stored stored : store.list()) {
                if (stored.key().index() < index) {
                    Files.deleteIfExists(store.path(stored.key()));
                }
            }
        } catch (IOException e) {
            // Windows may not delete a snapshot that is still being sent. An old file costs only space.
            LOG.warn("cannot delete an old snapshot; retrying after the next one: {}", e.toString());
        }
    }
}
