package dev.rafthttp.internal.server.connector;

import dev.rafthttp.AccessLimits;
import dev.rafthttp.internal.config.TransportConfig;
import dev.rafthttp.internal.eventloop.EventLoop;
import dev.rafthttp.internal.eventloop.EventLoopConnector;
import dev.rafthttp.internal.jetty.TrustSweep;
import dev.rafthttp.internal.tls.TlsReloader;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import org.eclipse.jetty.io.EndPoint;
import org.eclipse.jetty.server.Handler;
import org.eclipse.jetty.server.HttpConfiguration;
import org.eclipse.jetty.server.HttpConnectionFactory;
import org.eclipse.jetty.server.Request;
import org.eclipse.jetty.server.Server;

/**
 * Makes the connectors at which peers reach one member, or the relay that stands in for it. Sets everything that
 * applies to a connection before its request is read: buffers, timeouts and TLS. The owner starts and stops the
 * connectors with its server. Any thread.
 */
public final class PeerConnectors {
    /** The largest buffer that Jetty's pool keeps. A larger one would be allocated, and zeroed, for every read. */
    private static final int INPUT_BUFFER_BYTES = 64 << 10;

    private final HttpConfiguration http;
    private final Duration idleTimeout;
    private final Optional<ServerTls> tls;
    private final List<EventLoopConnector> connectors = new CopyOnWriteArrayList<>();
    private final ConnectionLimiter limiter;

    /**
     * @param http the settings that only this owner needs; the others are set here
     * @param idleTimeout how long a connection may be silent
     * @param access what members and unauthenticated clients may take of all connectors together
     * @param tls at all connectors; empty: at none
     */
    public PeerConnectors(
            HttpConfiguration http,
            Duration idleTimeout,
            AccessLimits access,
            Optional<TlsReloader> tls,
            LongSupplier nanoTime) {
        this(
                http,
                idleTimeout,
                new ConnectionLimiter(access, nanoTime),
                tls.map(files -> new ServerTls(files, nanoTime)));
        tls.ifPresent(files -> files.watch(new TrustSweep(this::endPoints, false, files)));
    }

    /** The same with a user's own context of TLS. */
    public PeerConnectors(
            HttpConfiguration http,
            Duration idleTimeout,
            AccessLimits access,
            TransportConfig.TlsContext tls,
            LongSupplier nanoTime) {
        this(http, idleTimeout, new ConnectionLimiter(access, nanoTime), Optional.of(new ServerTls(tls, nanoTime)));
    }

    private PeerConnectors(
            HttpConfiguration http, Duration idleTimeout, ConnectionLimiter limiter, Optional<ServerTls> tls) {
        http.setInputBufferSize(INPUT_BUFFER_BYTES);
        http.setSendServerVersion(false);
        this.http = http;
        this.idleTimeout = idleTimeout;
        this.tls = tls;
        this.limiter = limiter;
    }

    /**
     * The server's first handler, which applies the limits and checks certificates.
     *
     * @param mayBeMember whether a member could have sent a request. Such a request never waits because of other clients
     */
    public Handler before(Predicate<Request> mayBeMember, Handler handler) {
        return limiter.before(
                mayBeMember, tls.map(outer -> outer.before(handler)).orElse(handler));
    }

    /**
     * Binds an address. Connections wait until the owner has added the connector to the server and started it.
     *
     * @param port 0 takes a free one
     */
    public EventLoopConnector open(Server server, EventLoop loop, String host, int port) throws IOException {
        EventLoopConnector connector =
                new EventLoopConnector(server, loop, server.getThreadPool(), new HttpConnectionFactory(http));
        tls.ifPresent(outer -> outer.addTo(connector));
        limiter.addTo(connector);
        connector.setIdleTimeout(idleTimeout.toMillis());
        connector.bind(new InetSocketAddress(host, port));
        connectors.add(connector);
        return connector;
    }

    private Collection<EndPoint> endPoints() {
        return connectors.stream()
                .flatMap(connector -> connector.getConnectedEndPoints().stream())
                .toList();
    }

    /** The scheme of the URLs at which peers reach the connectors. */
    public String scheme() {
        return tls.isPresent() ? "https" : "http";
    }

    /** Whether peers that dial need a certificate, for the log; empty without TLS. */
    public String asks() {
        return tls.map(ServerTls::asks).orElse("");
    }

    /** How many connections of peers are open now. */
    public int connections() {
        return endPoints().size();
    }

    /** How many connections were closed because of limits, by reason. Reasons that never applied are absent. */
    public SortedMap<String, Long> refused() {
        SortedMap<String, Long> refused = limiter.refused();
        tls.map(ServerTls::failedHandshakes)
                .filter(count -> count > 0)
                .ifPresent(count -> refused.put("handshake", count));
        return refused;
    }

    /** How many responses had a status of 400 or above, by status. */
    public SortedMap<Integer, Long> refusedRequests() {
        return limiter.refusedRequests();
    }
}
