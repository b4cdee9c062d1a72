package dev.rafthttp.spi;

import dev.rafthttp.Envelope;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;

/**
 * Stores the snapshot data that come with snapshots; the role of etcd's {@code snap.Snapshotter}.
 *
 * <p>Several of the transport's threads call it at the same time, also for the same snapshot. Methods may block.
 *
 * @see FileSnapshotStore
 */
public interface SnapshotStore {

    /**
     * Reads snapshot data to its end and stores it. When this method returns, the snapshot data is durable, and {@link #open}
     * finds it. Until then, and if this method throws, {@link #open} finds what it found before.
     *
     * @param term the snapshot's term, unsigned
     * @param index the index of the last entry in it, unsigned
     * @param data the bytes. Reading throws if they end too early. This method does not close it
     * @return the number of bytes
     * @throws IOException if reading or storing fails
     */
    long save(long term, long index, InputStream data) throws IOException;

    /**
     * Stores snapshot data that has been uploaded, as {@link #save(long, long, InputStream)} does. Copies it unless it is overridden.
     *
     * @param data a file that is complete, verified and synced. This method may move it; otherwise it is deleted later
     */
    default void save(long term, long index, Path data) throws IOException {
        try (InputStream in = Files.newInputStream(data)) {
            save(term, index, in);
        }
    }

    /**
     * Opens a stored file.
     *
     * @return the bytes. The caller closes the stream
     * @throws java.nio.file.NoSuchFileException if there is no data with that term and index
     * @throws IOException if it cannot be read
     */
    InputStream open(long term, long index) throws IOException;

    /**
     * The store of one group's snapshots, which are apart from those of this store and of all other groups. Called for each snapshot.
     *
     * @param group unsigned. For {@link dev.rafthttp.Envelope#NO_GROUP} it is the store of the snapshots of no group
     * @throws IOException unless it is overridden, or the group is none
     */
    default SnapshotStore ofGroup(long group) throws IOException {
        if (group != Envelope.NO_GROUP) {
            throw new IOException(getClass().getName() + " does not store the snapshots of groups");
        }
        return this;
    }
}
