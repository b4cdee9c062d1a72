package dev.rafthttp.kvstore.node;

import dev.rafthttp.RaftCallback;
import dev.rafthttp.RemovedMemberException;
import dev.rafthttp.admin.config.CannotRunException;
import dev.rafthttp.admin.config.Folders;
import dev.rafthttp.cli.options.MemberOptions;
import dev.rafthttp.kvstore.command.StopSignal;
import dev.rafthttp.kvstore.kv.KvNode;
import dev.rafthttp.kvstore.kv.KvOperations;
import dev.rafthttp.kvstore.kv.KvServer;
import dev.rafthttp.kvstore.kv.PeerLink;
import dev.rafthttp.kvstore.store.SqliteDisk;
import dev.rafthttp.sidecarclient.SidecarClient;
import dev.rafthttp.sidecarclient.WrongSidecarException;
import dev.rafthttp.sidecarclient.protocol.TrustedCa;
import io.microraft.model.RaftModelFactory;
import io.microraft.model.impl.DefaultRaftModelFactory;
import java.io.UncheckedIOException;
import java.security.SecureRandom;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One member in a process of its own, with its disk, its sidecar, and its keys over HTTP.
 *
 * <p>Started and closed once, by one thread.
 */
final class NodeProcess implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(NodeProcess.class);

    private final NodeOptions options;
    private final StopSignal stop;
    private final AtomicReference<@Nullable CannotRunException> failure = new AtomicReference<>();
    private final Folders folders;
    private final SqliteDisk disk;
    private final KvNode node;
    private final KvServer server;

    /**
     * Locks the disk's directory and opens the disk. Does not start anything.
     *
     * @param stop raised when the member cannot continue
     * @throws CannotRunException if another process uses the directory, or if the disk cannot be used
     */
    NodeProcess(NodeOptions options, StopSignal stop) {
        this.options = options;
        this.stop = stop;
        RaftModelFactory models = new DefaultRaftModelFactory();
        folders = new Folders("the node of member " + options.member());
        disk = disk(models);
        try {
            node = new KvNode(options.group(), options.member(), disk, this::link, this::removed, new SecureRandom());
        } catch (UncheckedIOException unreadable) {
            disk.close();
            folders.close();
            throw new CannotRunException(String.valueOf(unreadable.getCause()), unreadable);
        }
        server = new KvServer(node, options.name(), options.listenKv(), options.kvUrls());
    }

    private SqliteDisk disk(RaftModelFactory models) {
        try {
            return SqliteDisk.open(
                    folders.take(NodeFlags.DATA_DIR, options.dataDir()),
                    options.group().id(),
                    options.member(),
                    models,
                    new KvOperations(),
                    this::cannotGoOn);
        } catch (CannotRunException e) {
            folders.close();
            throw e;
        }
    }

    /**
     * Starts the member. Its sidecar may start later. The port for the keys is bound first. If another process has it,
     * that is mostly the same member, and this process must not take the sidecar away from it.
     *
     * @throws CannotRunException if the keys cannot be served
     */
    void start() {
        server.bind();
        node.start();
        server.start();
        LOG.info(
                "member {} ({}) in cluster {}, sidecar {}, disk {}, keys at {}{}",
                options.name(),
                options.member(),
                options.group().id(),
                options.sidecar(),
                options.dataDir(),
                options.listenKv(),
                KvServer.KEYS_PATH);
    }

    /** Why the member cannot continue; empty if it can. */
    Optional<CannotRunException> failure() {
        return Optional.ofNullable(failure.get());
    }

    KvNode node() {
        return node;
    }

    private PeerLink link(RaftCallback callback) {
        SidecarClient.Builder client = SidecarClient.builder(
                        options.sidecar(), options.member(), options.group().id(), callback)
                .refused(this::refused);
        options.token().ifPresent(client::token);
        options.trusted().map(TrustedCa::file).ifPresent(client::trusting);
        return new SidecarLink(client.build());
    }

    private void refused(WrongSidecarException wrong) {
        cannotGoOn(new CannotRunException(
                wrong.getMessage() + "; are " + MemberOptions.NAME + ", " + MemberOptions.INITIAL_CLUSTER + " and "
                        + MemberOptions.TOKEN + " the sidecar's?",
                wrong));
    }

    private void removed(RemovedMemberException why) {
        cannotGoOn(new RemovedFromClusterException(options.member(), why));
    }

    private void cannotGoOn(CannotRunException why) {
        failure.compareAndSet(null, why);
        stop.raise();
    }

    @Override
    public void close() {
        server.close();
        node.close();
        disk.close();
        folders.close();
    }
}
