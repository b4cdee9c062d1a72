package dev.rafthttp.cli.verify;

import dev.rafthttp.admin.config.CannotRunException;
import dev.rafthttp.admin.config.Storage;
import dev.rafthttp.sidecar.Sidecar;
import dev.rafthttp.sidecar.SidecarOptions;
import dev.rafthttp.support.Errors;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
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
            throw new CannotRunException("there is no directory for the sidecar: " + Errors.describe(e), e);
        }
        cluster = new SimulatedCluster(options.withStorage(Storage.in(folder.resolve("peers"))));
        sidecar = next();
    }

    private Sidecar next() {
        runs++;
        Storage storage = Storage.in(folder.resolve("run-" + runs));
        return new Sidecar(options.withStorage(storage).withGrace(GRACE), requests::before);
    }

    /** @throws CannotRunException if a URL cannot be bound */
    void start() {
        cluster.start();
        sidecar.start();
    }

    /** Kills the sidecar, and starts it again without its directories, as in a container without a volume. */
    void restart() {
        // Made before, so that the node is alone for as short as possible: it may step down as leader.
        Sidecar successor = next();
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
