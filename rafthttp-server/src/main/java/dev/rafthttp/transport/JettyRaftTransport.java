package dev.rafthttp.transport;

import dev.rafthttp.HeapLimits;
import dev.rafthttp.RaftCallback;
import dev.rafthttp.internal.client.PeerManager;
import dev.rafthttp.internal.codec.MemoryBudget;
import dev.rafthttp.internal.config.TransportConfig;
import dev.rafthttp.internal.jetty.TransportRuntime;
import dev.rafthttp.internal.server.RaftHttpServer;
import dev.rafthttp.internal.server.RaftServlets;
import dev.rafthttp.internal.tls.TlsReloader;
import dev.rafthttp.spi.SnapshotReceiver;
import dev.rafthttp.spi.SnapshotStore;
import dev.rafthttp.spi.TransportListener;
import dev.rafthttp.spi.relay.StreamCoupler;
import java.net.InetSocketAddress;
import java.net.URI;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.concurrent.Executor;
import org.eclipse.jetty.ee11.servlet.ServletContextHandler;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A whole transport over Jetty: a {@link PeerManager}, which sends, that also listens. Both halves share one
 * {@link TransportRuntime}.
 *
 * <p>With {@link Builder#listen} it has its own Jetty server. Without, it listens nowhere by itself, and
 * {@link #mountOn} puts its servlets into the user's server. A node that only sends needs {@link PeerManager} alone.
 */
public final class JettyRaftTransport extends PeerManager {
    private static final Logger LOG = LoggerFactory.getLogger(JettyRaftTransport.class);

    private final TransportRuntime runtime;
    private final RaftServlets servlets;
    private final RaftHttpServer server;

    private JettyRaftTransport(Builder builder) {
        this(
                builder,
                new TransportRuntime(
                        builder.config, builder.callback, builder.metrics, builder.coupler, builder.received));
    }

    private JettyRaftTransport(Builder builder, TransportRuntime runtime) {
        super(runtime);
        this.runtime = runtime;
        servlets = new RaftServlets(runtime.environment(), registry(), builder.snapshotReceiver, runtime.tls());
        server = new RaftHttpServer(runtime, servlets, builder.addresses);
    }

    /**
     * Begins to configure a transport.
     *
     * @param callback the Raft node
     */
    public static Builder builder(TransportConfig config, RaftCallback callback) {
        return new Builder(config, callback);
    }

    /** Configures what {@link TransportConfig} does not cover. Not thread-safe. */
    public static final class Builder {
        private final TransportConfig config;
        private final RaftCallback callback;
        private final List<InetSocketAddress> addresses = new ArrayList<>();
        private TransportListener metrics = TransportListener.NONE;
        private StreamCoupler coupler = StreamCoupler.NONE;
        private MemoryBudget received = new MemoryBudget(HeapLimits.OF_JVM.receiveBytes());
        private SnapshotReceiver snapshotReceiver = SnapshotReceiver.NONE;

        private Builder(TransportConfig config, RaftCallback callback) {
            this.config = config;
            this.callback = callback;
        }

        /**
         * Listens for peers at an address; several calls add several addresses. Uses TLS if {@link TransportConfig#tls}
         * is set.
         *
         * @param host a host name or address of this machine
         * @param port 0 to 65535; 0 takes a free port, which {@link JettyRaftTransport#urls} names
         */
        public Builder listen(String host, int port) {
            addresses.add(new InetSocketAddress(host, port));
            return this;
        }

        /** Receives the transport's counts. Default {@link TransportListener#NONE}. */
        public Builder metrics(TransportListener metrics) {
            this.metrics = metrics;
            return this;
        }

        /** Couples this transport's streams to those of another one, in a relay. Default {@link StreamCoupler#NONE}. */
        @SuppressWarnings("exports") // Not API: for the relay.
        public Builder coupler(StreamCoupler coupler) {
            this.coupler = coupler;
            return this;
        }

        /**
         * Limits the memory for everything that is being received: bodies, decoded messages, and messages that Raft has
         * not taken yet. A stream that exceeds the limit is closed, and a post is answered 503. One peer may take half
         * of the budget, and so may all posts together whose sender no certificate proves. Transports that share a heap share one budget. Default: {@link
         * #receiveBytes} of a quarter of the heap.
         */
        @SuppressWarnings("exports") // Not API: for the relay.
        public Builder received(MemoryBudget budget) {
            this.received = budget;
            return this;
        }

        /** The same, for this transport alone: 1 byte or more. Default {@link HeapLimits#receiveBytes}. */
        public Builder receiveBytes(long bytes) {
            return received(new MemoryBudget(bytes));
        }

        /** Keeps the snapshot data of received snapshots in a store, and gives their messages to Raft. */
        public Builder snapshots(SnapshotStore store) {
            return snapshotReceiver(SnapshotReceiver.storing(store, callback));
        }

        /** Takes the snapshots that come with data. Default {@link SnapshotReceiver#NONE}. */
        public Builder snapshotReceiver(SnapshotReceiver receiver) {
            this.snapshotReceiver = receiver;
            return this;
        }

        /**
         * Makes the transport; nothing runs before {@link JettyRaftTransport#start}.
         *
         * @throws java.io.UncheckedIOException if the files of peer TLS cannot be used
         * @throws IllegalStateException if the version of Jetty is not supported; the message says how to get one that is
         */
        public JettyRaftTransport build() {
            return new JettyRaftTransport(this);
        }
    }

    /**
     * Puts the transport's servlets, {@code /raft} and below, into a user's own server. Until {@link #start} they
     * answer 503.
     *
     * <p>The connections are that server's, so it has to limit them: of {@link TransportConfig#access} only the minimum rate
     * of bodies applies, and a warning says so. Its connector also does the TLS handshake. If {@link TransportConfig#tls}
     * requires client certificates, the connector must ask for them, and the transport checks them by its own files.
     * Over HTTP/2, a stream that ends resets only its own HTTP/2 stream.
     *
     * @param context must be at the root, because peers expect {@code /raft} there. The idle timeout of its server must
     *     be longer than the configured stream timeout
     */
    public void mountOn(ServletContextHandler context) {
        LOG.warn(
                "member {} is mounted in another server, which has to limit connections, header timeouts and request rates itself: the transport's own limits apply only where it listens",
                runtime.environment().config().memberId());
        servlets.addTo(context);
    }

    /**
     * Puts only the servlet for streams, {@code /raft/stream} and below, into a user's own server, whose owner answers
     * all other paths; otherwise as {@link #mountOn}.
     */
    public void mountStreamsOn(ServletContextHandler context) {
        servlets.addStreamsTo(context);
    }

    /**
     * The files of {@link TransportConfig#tls}, for a user's own server and client that speak for the same member;
     * empty if none are configured. From {@link #start} on, they are read again when they change.
     */
    @SuppressWarnings("exports") // Not API: for the sidecar and the relay.
    public Optional<TlsReloader> tls() {
        return runtime.tls();
    }

    /**
     * Where the transport listens, with the ports that were taken; empty before {@link #start}, or if it listens
     * nowhere.
     */
    public List<URI> urls() {
        return server.urls();
    }

    /**
     * How many connections to those addresses were closed because of {@link TransportConfig#access}, by reason, such as
     * {@code slow_headers}; reasons that never applied are absent.
     */
    public SortedMap<String, Long> refusedConnections() {
        return server.refusedConnections();
    }

    /** How many requests were answered with a status of 400 or above, by status. */
    public SortedMap<Integer, Long> refusedRequests() {
        return server.refusedRequests();
    }

    @Override
    public Map<String, Executor> threads() {
        Map<String, Executor> threads = super.threads();
        threads.putAll(server.selectors());
        return threads;
    }

    /**
     * Binds every address before it dials a peer. A second process of the same member fails to bind, and must not have
     * replaced the streams of the first process by then.
     *
     * @throws java.io.UncheckedIOException if an address cannot be bound; no peer has been dialled then
     * @throws IllegalStateException if the transport was started or closed before
     */
    @Override
    public void start() {
        runtime.start();
        try {
            server.bind();
            super.start();
            server.start();
        } catch (Throwable e) {
            close();
            throw e;
        }
    }

    @Override
    public void close() {
        server.close(runtime.closing());
        super.close();
        runtime.close();
    }

    @Override
    public String toString() {
        return "transport at " + urls() + ", " + super.toString();
    }
}
