package dev.rafthttp.relay.proxy;

import dev.rafthttp.Envelope;
import dev.rafthttp.MemberId;
import dev.rafthttp.internal.util.SafeFiles;
import dev.rafthttp.spi.SnapshotReceiver;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;

/**
 * The relay's snapshot directory, where each snapshot is stored until it has been forwarded. Transports must not share
 * a directory, so each member's proxy has a subdirectory. The quota applies to all of them together. Thread-safe; all
 * methods block.
 */
public final class SnapshotSpool {
    private static final String PREFIX = "to-";

    private final Path root;
    private final long quota;

    /** @param root an existing directory that no other process uses */
    public SnapshotSpool(Path root, long quota) {
        this.root = root;
        this.quota = quota;
    }

    /** Deletes the files that an earlier process left, except for uploads to the local member, which can resume. */
    public void deleteLeftovers(Optional<MemberId> local) throws IOException {
        for (Path directory : directories()) {
            if (local.map(this::directoryOf).filter(directory::equals).isEmpty()) {
                for (Path file : SafeFiles.list(directory).keySet()) {
                    Files.delete(file);
                }
                Files.delete(directory);
            }
        }
    }

    private Path directoryOf(MemberId member) {
        return root.resolve(PREFIX + member);
    }

    private List<Path> directories() throws IOException {
        return SafeFiles.list(root).keySet().stream()
                .filter(path -> path.getFileName().toString().matches(PREFIX + "\\p{XDigit}{1,16}"))
                .toList();
    }

    /** Returns the receiver for the snapshots that are addressed to a member. */
    SnapshotReceiver receiverFor(MemberId member, MessageForwarder forwarder) {
        return new SnapshotReceiver() {
            @Override
            public Path directory() {
                return directoryOf(member);
            }

            @Override
            public long freeBytes() throws IOException {
                long left = quota;
                for (Path directory : directories()) {
                    left -= SafeFiles.list(directory).values().stream()
                            .mapToLong(BasicFileAttributes::size)
                            .sum();
                }
                return Math.max(0, Math.min(left, SnapshotReceiver.super.freeBytes()));
            }

            @Override
            public CompletionStage<Void> receive(
                    Envelope snapshot, Path data, Function<Envelope, CompletionStage<Void>> raft) throws IOException {
                return forwarder.forwardSnapshot(snapshot, data);
            }
        };
    }
}
