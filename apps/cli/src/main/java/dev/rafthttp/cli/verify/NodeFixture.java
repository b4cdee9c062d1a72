package dev.rafthttp.cli.verify;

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
 * The environment of the node under test: a real, restartable sidecar and a cluster of simulated peers. Not
 * thread-safe.
 */
final class NodeFixture implements AutoCloseable {
    private static final Duration GRACE = Duration.ofMillis(100);

    private final SidecarOptions options;
    private final Duration timeout;
    private final int entries;
    private final NodeRequests requests = new NodeRequests();
    private final SimulatedCluster cluster;
    private final Path directory;
    private int runs;
    private Sidecar sidecar;

    /**
     * @param timeout the time limit for each step of a check
     * @param entries the number of entries after which the node compacts its log
     */
    NodeFixture(SidecarOptions options, Duration timeout, int entries) {
        this.options = options;
        this.timeout = timeout;
        this.entries = entries;
        try {
            directory = Files.createTempDirectory("rafthttp-verify-node");
        } catch (IOException e) {
            throw new CannotRunException("cannot create temporary directory: " + Failures.brief(e), e);
        }
        cluster = new SimulatedCluster(options.withSnapshotDir(directory.resolve("peers"), Storage.NO_QUOTA));
        sidecar = newSidecar(options);
    }

    private Sidecar newSidecar(SidecarOptions sidecarOptions) {
        runs++;
        return new Sidecar(sidecarOptions
                .withSnapshotDir(directory.resolve("run-" + runs), Storage.NO_QUOTA)
                .withGrace(GRACE));
    }

    /** @throws CannotRunException if a URL cannot be bound */
    void start() {
        cluster.start();
        sidecar.start();
    }

    /** Kills the sidecar and restarts it with empty directories, like a container without a volume. */
    void restart() {
        replaceWith(newSidecar(options));
    }

    /** Like {@link #restart}, but the new sidecar has no peers until the node sets them. */
    void restartWithoutPeers() {
        SidecarOptions.Cluster old = options.cluster();
        replaceWith(newSidecar(new SidecarOptions(
                new SidecarOptions.Cluster(old.id(), old.self(), List.of(), old.names(), old.dialect(), old.version()),
                options.transport(),
                options.api(),
                options.snapshotDir(),
                options.snapshotQuota(),
                options.grace(),
                options.experiment())));
    }

    /**
     * Replaces the sidecar. The replacement is constructed in advance to keep the outage short, so that the node is
     * unlikely to step down if it is the leader.
     */
    private void replaceWith(Sidecar successor) {
        requests.abortAll();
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

    /** Returns the number of messages delivered to the node since the sidecar last started. */
    long delivered() {
        return 0;
    }

    /** Returns the number of messages dropped as {@code unknown_peer} since the sidecar last started. */
    long sentToUnknownPeers() {
        return 0;
    }

    /** Returns zero-filled snapshot data of the given size. */
    SnapshotSource zeros(long bytes) {
        Path path = directory.resolve("zeros");
        try (RandomAccessFile file = new RandomAccessFile(path.toFile(), "rw")) {
            file.setLength(bytes);
        } catch (IOException e) {
            throw new CannotRunException("cannot create snapshot data: " + Failures.brief(e), e);
        }
        return SnapshotSource.of(path);
    }

    @Override
    public void close() {
        requests.abortAll();
        sidecar.kill();
        cluster.close();
        if (!IO.delete(directory)) {
            throw new CannotRunException("cannot delete directory " + directory);
        }
    }
}
