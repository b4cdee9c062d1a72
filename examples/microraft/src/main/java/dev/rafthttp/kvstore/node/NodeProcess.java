package dev.rafthttp.kvstore.node;

import dev.rafthttp.RaftTransportException;
import dev.rafthttp.RemovedMemberException;
import dev.rafthttp.kvstore.command.FatalException;
import dev.rafthttp.kvstore.command.StopSignal;
import dev.rafthttp.kvstore.kv.KvNode;
import dev.rafthttp.kvstore.kv.KvServer;
import dev.rafthttp.kvstore.store.DataDirectory;
import dev.rafthttp.microraft.MicroRaftMember;
import dev.rafthttp.microraft.store.MemberStore;
import dev.rafthttp.sidecarclient.WrongSidecarException;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.FileSystemException;
import java.security.SecureRandom;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs a single member with its store, sidecar client and HTTP server.
 *
 * <p>{@link #start} and {@link #close} must each be called once, from the same thread.
 */
final class NodeProcess implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(NodeProcess.class);

    static final int EXIT_REMOVED = 3;

    private final NodeOptions options;
    private final StopSignal stop;
    private final AtomicReference<@Nullable FatalException> failure = new AtomicReference<>();
    private final MemberStore store;
    private final KvNode node;
    private final KvServer server;

    /**
     * Opens and locks the store without starting the member.
     *
     * @param stop triggered when the member cannot continue
     * @throws FatalException if the data directory is in use or cannot be opened
     */
    NodeProcess(NodeOptions options, StopSignal stop) {
        this.options = options;
        this.stop = stop;
        try {
            store = DataDirectory.open(options.dataDir(), options.group().id(), options.member());
        } catch (IOException e) {
            // The message of a file system exception may be a bare path.
            throw new FatalException(
                    e instanceof FileSystemException ? e.toString() : String.valueOf(e.getMessage()), e);
        }
        try {
            node = new KvNode(options.group(), options.member(), store.storage(), this::useSidecar, new SecureRandom());
        } catch (UncheckedIOException | IllegalArgumentException e) {
            closeStore();
            throw new FatalException(String.valueOf(e.getMessage()), e);
        }
        server = new KvServer(node, options.name(), options.listenKv(), options.kvUrls());
    }

    /**
     * Starts the member. The sidecar does not have to be running yet.
     *
     * <p>The client port is bound before connecting to the sidecar. If the port is in use, another instance of this
     * member is probably running, and connecting would disconnect that instance from the sidecar.
     *
     * @throws FatalException if the client port cannot be bound
     */
    void start() {
        server.bind();
        node.start();
        server.start();
        LOG.info(
                "started member {} ({}) in cluster {}: sidecar {}, data directory {}, client URL {}{}",
                options.name(),
                options.member(),
                options.group().id(),
                options.sidecar(),
                options.dataDir(),
                options.listenKv(),
                KvServer.KEYS_PATH);
    }

    /** Returns the fatal error that stopped the member, if any. */
    Optional<FatalException> failure() {
        return Optional.ofNullable(failure.get());
    }

    KvNode node() {
        return node;
    }

    private void useSidecar(MicroRaftMember.Builder member) {
        member.onFailure(this::onFailure).sidecar(options.sidecar(), client -> {
            options.tokenFile().ifPresent(client::tokenFile);
            options.trustedCaFile().ifPresent(client::trustedCaFile);
        });
    }

    private void onFailure(RaftTransportException cause) {
        if (cause instanceof RemovedMemberException) {
            fail(new FatalException(cause.getMessage(), cause, EXIT_REMOVED));
        } else if (cause instanceof WrongSidecarException) {
            fail(new FatalException(
                    cause.getMessage() + "; --name, --initial-cluster and --initial-cluster-token must match the"
                            + " sidecar's configuration",
                    cause));
        } else {
            fail(new FatalException(cause.getMessage(), cause));
        }
    }

    private void fail(FatalException cause) {
        failure.compareAndSet(null, cause);
        stop.raise();
    }

    @Override
    public void close() {
        server.close();
        node.transferLeadership().join();
        node.close();
        closeStore();
    }

    private void closeStore() {
        try {
            store.close();
        } catch (IOException e) {
            LOG.warn("failed to close the {}", store, e);
        }
    }
}
