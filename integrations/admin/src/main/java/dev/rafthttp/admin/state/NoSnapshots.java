package dev.rafthttp.admin.state;

import dev.rafthttp.Envelope;
import dev.rafthttp.spi.SnapshotReceiver;
import java.io.IOException;
import java.nio.file.Path;
import java.util.UUID;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;

/** The snapshot store of a temporary service, which must leave the disk unchanged. Its directory does not exist. */
public final class NoSnapshots implements SnapshotReceiver {
    private final Path directory = Path.of(UUID.randomUUID().toString());

    @Override
    public Path directory() {
        return directory;
    }

    @Override
    public CompletionStage<Void> receive(Envelope snapshot, Path data, Function<Envelope, CompletionStage<Void>> raft)
            throws IOException {
        throw new IOException("a temporary service stores no snapshots");
    }
}
