package dev.rafthttp.internal.server;

import dev.rafthttp.HeapLimits;
import dev.rafthttp.RaftCallback;
import dev.rafthttp.internal.client.PeerManager;
import dev.rafthttp.internal.codec.MemoryBudget;
import dev.rafthttp.internal.config.TransportConfig;
import dev.rafthttp.internal.jetty.TransportRuntime;
import dev.rafthttp.internal.snapshot.Uploads;
import dev.rafthttp.internal.tls.TlsReloader;
import dev.rafthttp.spi.FileSnapshotStore;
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
 * A {@link PeerManager}, which sends, that also listens. Both halves share one {@link TransportRuntime}. Users see it through
 * {@code JettyRaftTransport}, whose Javadoc has the contracts. The project's own programs use it directly, because they share
 * limits, files of TLS and health checks with it.
 */
public final class ListeningTransport extends PeerManager {
    private static final Logger LOG = LoggerFactory.getLogger(ListeningTransport.class);

    private final TransportRuntime runtime;
    private final Optional<Uploads> uploads;
    private final RaftServlets servlets;
    private final RaftHttpServer server;

    private ListeningTransport(Builder builder) {
        this(
                builder,
                new TransportRuntime(
                        builder.config, builder.callback, builder.listeners, builder.coupler, builder.received));
    }

    private ListeningTransport(Builder builder, TransportRuntime runtime) {
        super(runtime);
        this.runtime = runtime;
        uploads = builder.uploads.map(folder -> new Uploads(runtime.environment(), folder, builder.snapshotReceiver));
        servlets =
                new RaftServlets(runtime.environment(), registry(), builder.snapshotReceiver, uploads, runtime.tls());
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
        private final List<TransportListener> listeners = new ArrayList<>();
        private StreamCoupler coupler = StreamCoupler.NONE;
        private MemoryBudget received = new MemoryBudget(HeapLimits.OF_JVM.receiveBytes());
        private SnapshotReceiver snapshotReceiver = SnapshotReceiver.NONE;
        private Optional<FileSnapshotStore> uploads = Optional.empty();

        private Builder(TransportConfig config, RaftCallback callback) {
            this.config = config;
            this.callback = callback;
        }

        /** Adds an address at which to listen. */
        public Builder listen(String host, int port) {
            addresses.add(new InetSocketAddress(host, port));
            return this;
        }

        /** Adds listeners. */
        public Builder listeners(List<TransportListener> more) {
            listeners.addAll(more);
            return this;
        }

        /** Couples this transport's streams to those of another one, in a relay. Default {@link StreamCoupler#NONE}. */
        public Builder coupler(StreamCoupler coupler) {
            this.coupler = coupler;
            return this;
        }

        /** Limits the memory for everything that is being received. Transports that share a heap share one budget. */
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
            if (store instanceof FileSnapshotStore files) {
                snapshotUploads(files);
            }
            return snapshotReceiver(SnapshotReceiver.storing(store, callback));
        }

        /** Takes resumable uploads, in the directory of a store. Default: none, unless {@link #snapshots} has such a store. */
        public Builder snapshotUploads(FileSnapshotStore folder) {
            this.uploads = Optional.of(folder);
            return this;
        }

        /** Takes the snapshots that come with data. Default {@link SnapshotReceiver#NONE}. */
        public Builder snapshotReceiver(SnapshotReceiver receiver) {
            this.snapshotReceiver = receiver;
            return this;
        }

        /** Makes the transport; nothing runs before it is started. */
        public ListeningTransport build() {
            return new ListeningTransport(this);
        }
    }

    /** Puts the transport's servlets into a user's own server. */
    public void mountOn(ServletContextHandler context) {
        LOG.warn(
                "member {} is mounted in another server, which has to limit connections, header timeouts and request rates itself: the transport's own limits apply only where it listens",
                runtime.environment().config().memberId());
        servlets.addTo(context);
    }

    /**
     * Puts only the servlet for streams, {@code /raft/stream} and below, into a user's own server, whose owner handles
     * all other paths; otherwise as {@link #mountOn}.
     */
    public void mountStreamsOn(ServletContextHandler context) {
        servlets.addStreamsTo(context);
    }

    /** The same for resumable uploads, {@code /raft/snapshot/uploads} and below. */
    public void mountUploadsOn(ServletContextHandler context) {
        servlets.addUploadsTo(context);
    }

    /**
     * The files of {@link TransportConfig#tls}, for a user's own server and client that speak for the same member;
     * empty if none are configured. From {@link #start} on, they are read again when they change.
     */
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

    /** How many responses had a status of 400 or above, by status. */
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
            uploads.ifPresent(Uploads::start);
            super.start();
            server.start();
            runtime.checkExecutor();
        } catch (Throwable e) {
            close();
            throw e;
        }
    }

    @Override
    public void close() {
        server.close(runtime.closing());
        super.close();
        uploads.ifPresent(Uploads::close);
        runtime.close();
    }

    @Override
    public String toString() {
        return "transport at " + urls() + ", " + super.toString();
    }
}
