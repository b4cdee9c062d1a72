package dev.rafthttp.cli.verify;

import dev.rafthttp.DropReason;
import dev.rafthttp.SnapshotSource;
import dev.rafthttp.admin.config.CannotRunException;
import dev.rafthttp.admin.config.Storage;
import dev.rafthttp.internal.util.Failures;
import dev.rafthttp.sidecar.Sidecar;
import dev.rafthttp.sidecar.SidecarOptions;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.eclipse.jetty.util.IO;

/**
 * What surrounds the node while it is tried: a real sidecar, which can be killed and started again, and the peers behind
 * it, which are simulated. Belongs to one thread.
 */
final class NodeFixture implements AutoCloseable {
    private static final Duration GRACE = Duration.ofMillis(100);

    private final SidecarOptions options;
    private final Duration timeout;
    private final int entries;
    private final NodeRequests requests = new NodeRequests();
    private final SimulatedCluster cluster;
    private final Path folder;
    private int runs;
    private Sidecar sidecar;

    /**
     * @param timeout how long the node may take for whatever it must do
     * @param entries after how many entries the node's log has lost its beginning
     */
    NodeFixture(SidecarOptions options, Duration timeout, int entries) {
        this.options = options;
        this.timeout = timeout;
        this.entries = entries;
        try {
            folder = Files.createTempDirectory("rafthttp-verify-node");
        } catch (IOException e) {
            throw new CannotRunException("there is no directory for the sidecar: " + Failures.brief(e), e);
        }
        cluster = new SimulatedCluster(options.withStorage(Storage.in(folder.resolve("peers"))));
        sidecar = next(options);
    }

    private Sidecar next(SidecarOptions chosen) {
        runs++;
        Storage storage = Storage.in(folder.resolve("run-" + runs));
        return new Sidecar(chosen.withStorage(storage).withGrace(GRACE), requests::before);
    }

    /** @throws CannotRunException if a URL cannot be bound */
    void start() {
        cluster.start();
        sidecar.start();
    }

    /** Kills the sidecar, and starts it again without its directories, as in a container without a volume. */
    void restart() {
        replaceWith(next(options));
    }

    /** As {@link #restart}, but the new sidecar has no peers until the node sets them. */
    void restartWithoutPeers() {
        SidecarOptions.Cluster old = options.cluster();
        replaceWith(next(new SidecarOptions(
                new SidecarOptions.Cluster(old.id(), old.self(), List.of(), old.names(), old.dialect(), old.version()),
                options.transport(),
                options.api(),
                options.callback(),
                options.storage(),
                options.snapshotSourceDir(),
                options.grace(),
                options.experiment())));
    }

    /** The successor is constructed first, so that the outage is short: a leader may step down during it. */
    private void replaceWith(Sidecar successor) {
        requests.cut();
        sidecar.kill();
        sidecar = successor;
        sidecar.start();
    }

    Duration timeout() {
        return timeout;
    }

    int entries() {
        return entries;
    }

    NodeRequests requests() {
        return requests;
    }

    SimulatedCluster cluster() {
        return cluster;
    }

    /** How many messages the sidecar has handed to the node since its last start. */
    long handedOver() {
        return sidecar.handedOver();
    }

    /** How many of the node's messages the sidecar has dropped as {@code unknown_peer} since its last start. */
    long sentToUnknownPeers() {
        return sidecar.unsent(DropReason.UNKNOWN_PEER);
    }

    /** Returns snapshot data of the given size. */
    SnapshotSource zeros(long bytes) {
        Path path = folder.resolve("zeros");
        try (RandomAccessFile file = new RandomAccessFile(path.toFile(), "rw")) {
            file.setLength(bytes);
        } catch (IOException e) {
            throw new CannotRunException("cannot create snapshot data: " + Failures.brief(e), e);
        }
        return SnapshotSource.of(path);
    }

    @Override
    public void close() {
        requests.cut();
        sidecar.kill();
        cluster.close();
        if (!IO.delete(folder)) {
            throw new CannotRunException("the directory " + folder + " cannot be deleted");
        }
    }
}
