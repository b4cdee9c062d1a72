package dev.rafthttp.kvstore.node;

import dev.rafthttp.MemberId;
import dev.rafthttp.RaftCallback;
import dev.rafthttp.RaftTransportException;
import dev.rafthttp.RemovedMemberException;
import dev.rafthttp.kvstore.command.FatalException;
import dev.rafthttp.kvstore.command.StopSignal;
import dev.rafthttp.kvstore.command.StopSignal.StoppedException;
import dev.rafthttp.kvstore.kv.KvNode;
import dev.rafthttp.kvstore.kv.KvServer;
import dev.rafthttp.kvstore.store.DataDirectory;
import dev.rafthttp.microraft.MemberEndpoint;
import dev.rafthttp.microraft.MicroRaftMember;
import dev.rafthttp.microraft.store.MemberStore;
import dev.rafthttp.sidecarclient.SidecarClient;
import dev.rafthttp.sidecarclient.WrongSidecarException;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.FileSystemException;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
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

    /** How often a member repeats its announcement at the first start. */
    private static final Duration ROUND = Duration.ofMillis(100);

    private static final int ROUNDS_PER_LOG_LINE = 100;

    private final NodeOptions options;
    private final StopSignal stop;
    private final AtomicReference<@Nullable FatalException> failure = new AtomicReference<>();
    private final DataDirectory data;
    private final KvServer server;
    private @Nullable MemberStore store;
    private @Nullable KvNode node;

    /**
     * Locks the data directory without starting the member.
     *
     * @param stop triggered when the member cannot continue
     * @throws FatalException if the data directory is in use or cannot be opened
     */
    NodeProcess(NodeOptions options, StopSignal stop) {
        this.options = options;
        this.stop = stop;
        try {
            data = new DataDirectory(options.dataDir(), options.group().id(), options.member());
        } catch (IOException e) {
            throw fatal(e);
        }
        server = new KvServer(options.member(), options.listenKv());
    }

    private static FatalException fatal(Exception e) {
        // The message of a file system exception may be a bare path.
        return new FatalException(e instanceof FileSystemException ? e.toString() : String.valueOf(e.getMessage()), e);
    }

    /**
     * Starts the member. The sidecar does not have to be running yet. At the first start, this blocks until all members
     * are running, or the stop signal is triggered.
     *
     * <p>The client port is bound before connecting to the sidecar. If the port is in use, another instance of this
     * member is probably running, and connecting would disconnect that instance from the sidecar.
     *
     * @throws FatalException if the client port cannot be bound, or the store is lost or cannot be opened
     */
    void start() {
        server.start();
        try {
            if (!data.isUsed()) {
                awaitOtherMembers();
            }
            store = data.openStore();
            node = new KvNode(options.group(), options.member(), store.storage(), this::useSidecar, new SecureRandom());
        } catch (StoppedException stopped) {
            return;
        } catch (IOException | UncheckedIOException | IllegalArgumentException e) {
            throw fatal(e);
        }
        node.start();
        server.serve(node, options.name(), options.kvUrls());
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

    private void awaitOtherMembers() throws IOException, StoppedException {
        List<MemberId> members =
                options.group().members().stream().map(MemberEndpoint::id).toList();
        FirstStart firstStart = new FirstStart(options.member(), members, data);
        SidecarClient.Builder builder = SidecarClient.builder(
                options.sidecar(), options.member(), options.group().id());
        authenticate(builder);
        try (SidecarClient client = builder.build(envelope -> {
            firstStart.receive(envelope);
            return RaftCallback.ACCEPTED;
        })) {
            var unused = client.stopped().exceptionally(stopped -> {
                if (stopped.getCause() instanceof RaftTransportException cause) {
                    onFailure(cause);
                }
                return null;
            });
            List<MemberId> awaited = firstStart.advance(client::send);
            if (!awaited.isEmpty()) {
                client.start();
            }
            for (int round = 0; !awaited.isEmpty(); round++) {
                if (round % ROUNDS_PER_LOG_LINE == 0) {
                    LOG.info("waiting for members {}, because a new cluster starts only with all of them", awaited);
                }
                stop.awaitTime(System.nanoTime() + ROUND.toNanos());
                awaited = firstStart.advance(client::send);
            }
        }
    }

    /** Returns the fatal error that stopped the member, if any. */
    Optional<FatalException> failure() {
        return Optional.ofNullable(failure.get());
    }

    KvNode node() {
        return Objects.requireNonNull(node, "the member has not started");
    }

    private void useSidecar(MicroRaftMember.Builder member) {
        member.onFailure(this::onFailure).sidecar(options.sidecar(), this::authenticate);
    }

    private void authenticate(SidecarClient.Builder client) {
        options.tokenFile().ifPresent(client::tokenFile);
        options.trustedCaFile().ifPresent(client::trustedCaFile);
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
        if (node != null) {
            node.transferLeadership().join();
            node.close();
        }
        try (data) {
            if (store != null) {
                store.close();
            }
        } catch (IOException e) {
            LOG.warn("failed to close the store in {}", options.dataDir(), e);
        }
    }
}
