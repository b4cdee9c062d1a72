package dev.rafthttp.sidecar;

import dev.rafthttp.Envelope;
import dev.rafthttp.SnapshotSource;
import dev.rafthttp.sidecar.session.Incoming;
import dev.rafthttp.spi.FileSnapshotStore;
import dev.rafthttp.spi.SnapshotReceiver;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * Offers the snapshot files that the transport has received to the node. The transport deletes each file when the node
 * has accepted or rejected it. Thread-safe.
 *
 * @param store provides the directory and its quota
 * @param inline whether each file holds the {@code snapshot.data} field of its message
 */
record IncomingSnapshots(FileSnapshotStore store, Supplier<Incoming> node, boolean inline)
        implements SnapshotReceiver {
    @Override
    public CompletionStage<Void> receive(Envelope snapshot, Path data, Function<Envelope, CompletionStage<Void>> raft)
            throws IOException {
        return node.get().offer(snapshot, SnapshotSource.of(FileChannel.open(data)), inline);
    }

    @Override
    public Path directory() {
        return store.directory();
    }

    @Override
    public long freeBytes() throws IOException {
        return store.freeBytes();
    }
}
