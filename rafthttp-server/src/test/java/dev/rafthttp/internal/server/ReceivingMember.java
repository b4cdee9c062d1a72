package dev.rafthttp.internal.server;

import dev.rafthttp.ClusterId;
import dev.rafthttp.Dialect;
import dev.rafthttp.Direction;
import dev.rafthttp.DropReason;
import dev.rafthttp.Envelope;
import dev.rafthttp.Lane;
import dev.rafthttp.MemberId;
import dev.rafthttp.fixture.RecordingCallback;
import dev.rafthttp.fixture.TestConfig;
import dev.rafthttp.internal.config.TransportConfig;
import dev.rafthttp.internal.http.HttpConnections;
import dev.rafthttp.internal.http.MemberAddresses;
import dev.rafthttp.internal.jetty.TransportRuntime;
import dev.rafthttp.internal.memory.MemoryBudget;
import dev.rafthttp.internal.node.RelayHooks;
import dev.rafthttp.internal.peer.Peer;
import dev.rafthttp.internal.peer.PeerRegistry;
import dev.rafthttp.internal.peer.context.PeerEnvironment;
import dev.rafthttp.internal.snapshot.receive.StagingDirectory;
import dev.rafthttp.internal.snapshot.receive.Uploads;
import dev.rafthttp.spi.PeerEvent;
import dev.rafthttp.spi.PeerListener;
import dev.rafthttp.spi.SnapshotReceiver;
import dev.rafthttp.spi.TransportListener;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.URI;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import org.eclipse.jetty.util.thread.QueuedThreadPool;
import org.jspecify.annotations.Nullable;

/**
 * The server side of member 1 in cluster cafe, with peer 2. Listens on an ephemeral port. Unlike a {@code TestMember},
 * it has no client and never dials. It is its own {@link PeerRegistry}, so a test controls what the servlets find
 * there, and it accepts the internal settings of {@link TestConfig}.
 */
final class ReceivingMember implements PeerRegistry, AutoCloseable {
    static final MemberId ID = new MemberId(1);
    static final MemberId PEER = new MemberId(2);

    final RecordingCallback raft = new RecordingCallback();
    final Queue<Lane> corrupted = new ConcurrentLinkedQueue<>();
    final Queue<String> snapshotOutcomes = new ConcurrentLinkedQueue<>();
    final Map<MemberId, String> introduced = new ConcurrentHashMap<>();

    final Map<MemberId, Peer> peers = new ConcurrentHashMap<>();
    final MemoryBudget received;
    volatile boolean running = true;

    /** Whether unknown senders are accepted as remotes. */
    volatile boolean joining;

    /** If not null, supplies an error to throw during header validation. */
    volatile @Nullable Supplier<Error> failure;

    /** The snapshot receiver, which must be set before a snapshot is posted. */
    volatile @Nullable SnapshotReceiver snapshots;

    private final TransportRuntime runtime;
    private final Dialect dialect;
    private final PeerEnvironment environment;
    private final RaftHttpServer server;

    /** Records corrupt streams and snapshot outcomes. */
    private final class Metrics implements TransportListener {
        @Override
        public PeerListener forPeer(MemberId peer) {
            return event -> {
                if (event instanceof PeerEvent.StreamFailed stream && stream.direction() == Direction.INBOUND) {
                    corrupted.add(stream.type().lane());
                } else if (event instanceof PeerEvent.SnapshotEnded snapshot) {
                    if (snapshot.direction() == Direction.INBOUND) {
                        snapshotOutcomes.add((snapshot.succeeded() ? "received " : "failed ") + snapshot.bytes());
                    }
                }
            };
        }
    }

    ReceivingMember() {
        this(builder -> builder);
    }

    ReceivingMember(UnaryOperator<TestConfig> configured) {
        this(ID, PEER, Dialect.PUSH, RelayHooks.NONE, configured);
    }

    /** Creates a member whose peers use the given dialect. */
    ReceivingMember(
            MemberId id, MemberId peer, Dialect dialect, RelayHooks hooks, UnaryOperator<TestConfig> configured) {
        this.dialect = dialect;
        TransportConfig config = configured
                .apply(TestConfig.withLongTimeouts(id, new ClusterId(0xcafe)))
                .build();
        received = config.memory();
        TransportListener streams = hooks instanceof TransportListener listener ? listener : TransportListener.NONE;
        runtime = new TransportRuntime(config, raft, List.of(streams, new Metrics()), hooks);
        environment = runtime.environment();
        runtime.start();
        addPeer(peer);
        server = new RaftHttpServer(
                runtime,
                HttpConnections.DEFAULT,
                servlets(),
                MemberAddresses.none(),
                List.of(new InetSocketAddress("127.0.0.1", 0)));
        server.bind();
        server.start();
    }

    RaftServlets servlets() {
        SnapshotReceiver current = new SnapshotReceiver() {
            @Override
            public Path directory() {
                return Objects.requireNonNull(snapshots).directory();
            }

            @Override
            public long freeBytes() throws IOException {
                return Objects.requireNonNull(snapshots).freeBytes();
            }

            @Override
            public CompletionStage<Void> receive(
                    Envelope snapshot, Path data, Function<Envelope, CompletionStage<Void>> next) throws IOException {
                return Objects.requireNonNull(snapshots).receive(snapshot, data, next);
            }
        };
        return new RaftServlets(
                environment,
                this,
                Optional.of(new Uploads(environment, new StagingDirectory(current))),
                Optional.empty());
    }

    URI url() {
        return server.urls().get(0);
    }

    int connections() {
        return server.connectors().connections();
    }

    Map<Integer, Long> rejectedRequests() {
        return server.connectors().rejectedRequests();
    }

    QueuedThreadPool threads() {
        return (QueuedThreadPool) runtime.threads();
    }

    /** Adds a peer with an unreachable URL. */
    Peer addPeer(MemberId id) {
        Peer peer = new Peer(
                environment,
                id,
                List.of(URI.create("http://127.0.0.1:1")),
                dialect,
                false,
                // Fail every post, so that all messages are accounted for.
                (base, message, outcome) -> outcome.failed(new IOException("connection refused")));
        peers.put(id, peer);
        peer.start();
        return peer;
    }

    /** Returns the drop counts for peer 2, by reason. */
    Map<DropReason, Long> dropped() {
        return peers.get(PEER).status().inboundDropped();
    }

    void removePeer(MemberId id) {
        peers.remove(id).close();
    }

    @Override
    public Optional<Peer> find(MemberId id) {
        return Optional.ofNullable(peers.get(id));
    }

    @Override
    public List<Peer> all() {
        throwInjectedError();
        return List.copyOf(peers.values());
    }

    @Override
    public List<URI> advertisedUrls() {
        return environment.config().peerUrls();
    }

    @Override
    public boolean registerRemote(MemberId id, List<URI> urls, Dialect dialect, boolean isGuess) {
        introduced.put(id, urls.stream().map(URI::toString).collect(Collectors.joining(",")));
        if (joining) {
            addPeer(id);
        }
        return true;
    }

    @Override
    public boolean isRunning() {
        throwInjectedError();
        return running;
    }

    private void throwInjectedError() {
        Supplier<Error> injected = failure;
        if (injected != null) {
            throw injected.get();
        }
    }

    void closeServer() {
        server.close();
    }

    @Override
    public void close() {
        server.close();
        peers.values().forEach(Peer::close);
        runtime.close();
    }
}
