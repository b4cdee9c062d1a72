package dev.rafthttp.internal.server;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.rafthttp.internal.concurrent.Clock;
import dev.rafthttp.internal.concurrent.CloseDeadline;
import dev.rafthttp.internal.config.TransportConfig;
import dev.rafthttp.internal.http.HttpConnections;
import dev.rafthttp.internal.http.MemberAddresses;
import dev.rafthttp.internal.http.PlainPortWarning;
import dev.rafthttp.internal.http.UnauthenticatedExecutor;
import dev.rafthttp.internal.jetty.Selectors;
import dev.rafthttp.internal.jetty.SharedBufferPool;
import dev.rafthttp.internal.jetty.TransportRuntime;
import dev.rafthttp.internal.server.connector.PeerConnectors;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetSocketAddress;
import java.net.URI;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Executor;
import org.eclipse.jetty.server.Connector;
import org.eclipse.jetty.server.HttpConfiguration;
import org.eclipse.jetty.server.NetworkConnector;
import org.eclipse.jetty.server.Server;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A Jetty server that serves {@link RaftServlets} on zero or more addresses.
 *
 * <p>State is guarded by this object's monitor.
 */
public final class RaftHttpServer implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(RaftHttpServer.class);

    /**
     * The size of the response buffer. A small buffer suffices, because a response is one line and an acknowledgement
     * is eight bytes.
     */
    private static final int OUTPUT_BUFFER_BYTES = 4 << 10;

    /** Minimum idle timeout of a connection. */
    private static final long IDLE_MILLIS = 30_000;

    /** Minimum ratio of the idle timeout to the stream timeout, so that Jetty never closes a live stream. */
    private static final int IDLE_STREAM_TIMEOUTS = 4;

    private final TransportConfig config;
    private final TransportRuntime runtime;
    private final Clock clock;
    private final List<InetSocketAddress> addresses;

    private final PeerConnectors connectors;
    private final InFlightPosts inFlightPosts;
    private volatile @Nullable Server jetty;

    @GuardedBy("this") private List<URI> bound = List.of();

    @GuardedBy("this") private List<URI> urls = List.of();

    /**
     * Creates an unbound server.
     *
     * @param runtime must be running from {@link #start} to {@link #close}
     * @param addresses the listen addresses; port 0 selects an ephemeral port
     */
    public RaftHttpServer(
            TransportRuntime runtime,
            HttpConnections connections,
            RaftServlets servlets,
            MemberAddresses members,
            List<InetSocketAddress> addresses) {
        this.runtime = runtime;
        this.config = runtime.environment().config();
        this.clock = runtime.environment().scheduler();
        this.addresses = List.copyOf(addresses);
        UnauthenticatedExecutor unauthenticated =
                new UnauthenticatedExecutor(runtime.environment().executor());
        this.connectors = config.tlsContext()
                .filter(context -> !config.isListenerPlain())
                .map(context -> new PeerConnectors(
                        connections,
                        unauthenticated,
                        members,
                        http(),
                        idleTimeout(config),
                        config.access(),
                        context,
                        clock::nanoTime))
                .orElseGet(() -> new PeerConnectors(
                        connections,
                        unauthenticated,
                        members,
                        http(),
                        idleTimeout(config),
                        config.access(),
                        runtime.tls().filter(files -> !config.isListenerPlain()),
                        clock::nanoTime));
        this.inFlightPosts = new InFlightPosts(servlets.newContext());
    }

    /**
     * Binds all addresses. Connections wait in the backlog until {@link #start}.
     *
     * @throws UncheckedIOException if an address cannot be bound, in which case all addresses are released
     */
    public synchronized void bind() {
        if (addresses.isEmpty()) {
            return;
        }
        Server server = new Server(runtime.threads(), runtime.newJettyScheduler(), SharedBufferPool.INSTANCE);
        server.setHandler(connectors.before(inFlightPosts));
        server.setErrorHandler(new PlainErrors());
        List<URI> boundUrls = new ArrayList<>();
        try {
            for (InetSocketAddress address : addresses) {
                boundUrls.add(listen(server, address));
            }
        } catch (Throwable e) {
            stop(server, ownDeadline());
            throw e;
        }
        jetty = server;
        bound = List.copyOf(boundUrls);
    }

    /** Starts handling requests on the bound addresses. The thread pool must be running. */
    public synchronized void start() {
        Server server = jetty;
        if (server == null) {
            return;
        }
        try {
            server.start();
        } catch (Exception e) {
            throw new IllegalStateException("failed to start the server on " + addresses, e);
        }
        urls = bound;
        LOG.info("member {} listening on {}{}", config.memberId(), urls, connectors.clientAuthDescription());
        new PlainPortWarning().check(urls);
    }

    private static HttpConfiguration http() {
        HttpConfiguration http = new HttpConfiguration();
        http.setOutputBufferSize(OUTPUT_BUFFER_BYTES);
        http.setSendDateHeader(false);
        return http;
    }

    private static Duration idleTimeout(TransportConfig config) {
        long streamMillis = Math.max(
                config.timers().streamTimeout().toMillis(),
                config.timers().readTimeout().toMillis());
        return Duration.ofMillis(Math.max(IDLE_MILLIS, IDLE_STREAM_TIMEOUTS * streamMillis));
    }

    private URI listen(Server server, InetSocketAddress address) {
        String hostPort = address.getHostString() + ":" + address.getPort();
        try {
            String host = address.getHostString();
            NetworkConnector connector = connectors.open(server, host, address.getPort());
            server.addConnector(connector);
            // Build the URI from a string, because the multi-argument URI constructor follows RFC 2396 and rejects some
            // valid peer host names.
            return URI.create(connectors.scheme() + "://" + (host.indexOf(':') < 0 ? host : "[" + host + "]") + ":"
                    + connector.getLocalPort());
        } catch (IOException e) {
            throw new UncheckedIOException("cannot listen on " + hostPort + ": " + e.getMessage(), e);
        } catch (IllegalArgumentException e) {
            throw new UncheckedIOException(new IOException("cannot listen on " + hostPort, e));
        }
    }

    /** Returns the listen URLs with the bound ports, or an empty list if the server is not running. */
    public synchronized List<URI> urls() {
        return urls;
    }

    /** Returns the URLs that {@link #bind} has bound. */
    public synchronized List<URI> boundUrls() {
        return bound;
    }

    public PeerConnectors connectors() {
        return connectors;
    }

    /** Returns the selectors by name, or an empty map if the server is not running. */
    public Map<String, Executor> selectors() {
        Server server = jetty;
        return server == null ? Map.of() : Selectors.of("server", server);
    }

    /** Closes all connections within the close timeout. Idempotent. */
    @Override
    public void close() {
        close(ownDeadline());
    }

    private CloseDeadline ownDeadline() {
        return new CloseDeadline(config.timers().closeTimeout().toMillis(), clock::nanoTime);
    }

    /**
     * Closes all connections. Idempotent.
     *
     * @param deadline shared with the transport's other components
     */
    public void close(CloseDeadline deadline) {
        Server running;
        synchronized (this) {
            running = jetty;
            jetty = null;
            urls = List.of();
        }
        // Stop outside the lock, because stopping waits for application callbacks.
        if (running != null) {
            // Wait for at most half of the remaining time, so that the other components still have time to stop if a
            // post is blocked.
            inFlightPosts.await(deadline.leftMillis() / 2);
            stop(running, deadline);
        }
    }

    private void stop(Server server, CloseDeadline deadline) {
        deadline.stop(
                "rafthttp-" + config.memberId() + "-stop", "server for member " + config.memberId(), server::stop);
        for (Connector connector : server.getConnectors()) {
            // Unbind the connectors explicitly, because stopping a server that was never started does not close them.
            ((NetworkConnector) connector).close();
        }
    }
}
