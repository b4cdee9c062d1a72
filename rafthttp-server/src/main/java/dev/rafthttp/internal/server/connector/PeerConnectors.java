package dev.rafthttp.internal.server.connector;

import dev.rafthttp.AccessLimits;
import dev.rafthttp.internal.config.TransportConfig;
import dev.rafthttp.internal.http.ConnectionLimiter;
import dev.rafthttp.internal.http.ConnectionLimiter.Limits;
import dev.rafthttp.internal.http.FairConnector;
import dev.rafthttp.internal.http.HttpConnections;
import dev.rafthttp.internal.http.MemberAddresses;
import dev.rafthttp.internal.http.ServerTls;
import dev.rafthttp.internal.http.UnauthenticatedExecutor;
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
import org.eclipse.jetty.io.EndPoint;
import org.eclipse.jetty.server.Handler;
import org.eclipse.jetty.server.HttpConfiguration;
import org.eclipse.jetty.server.NetworkConnector;
import org.eclipse.jetty.server.Server;

/**
 * Creates the peer connectors of a member or relay, and configures their buffers, timeouts and TLS. The owner starts
 * and stops the connectors with its server. Thread-safe.
 */
public final class PeerConnectors {
    /**
     * The input buffer size, which is the largest size that Jetty pools. A larger buffer would be allocated and zeroed
     * for every read.
     */
    private static final int INPUT_BUFFER_BYTES = 64 << 10;

    private final HttpConnections connections;
    private final UnauthenticatedExecutor unauthenticated;
    private final MemberAddresses members;
    private final HttpConfiguration http;
    private final Duration idleTimeout;
    private final Optional<ServerTls> tls;
    private final List<NetworkConnector> connectors = new CopyOnWriteArrayList<>();
    private final ConnectionLimiter limiter;

    /**
     * @param http the owner's settings, to which the common settings are added
     * @param idleTimeout the connection idle timeout
     * @param access the limits, shared by all connectors
     * @param tls the TLS files, or empty for plaintext
     */
    public PeerConnectors(
            HttpConnections connections,
            UnauthenticatedExecutor unauthenticated,
            MemberAddresses members,
            HttpConfiguration http,
            Duration idleTimeout,
            AccessLimits access,
            Optional<TlsReloader> tls,
            LongSupplier nanoTime) {
        this(
                connections,
                unauthenticated,
                members,
                http,
                idleTimeout,
                access,
                nanoTime,
                tls.map(files -> new ServerTls(files, nanoTime)));
        tls.ifPresent(files -> files.watch(new TrustSweep(this::endPoints, false, files)));
    }

    /** Creates connectors that use the application's TLS context. */
    public PeerConnectors(
            HttpConnections connections,
            UnauthenticatedExecutor unauthenticated,
            MemberAddresses members,
            HttpConfiguration http,
            Duration idleTimeout,
            AccessLimits access,
            TransportConfig.TlsContext tls,
            LongSupplier nanoTime) {
        this(
                connections,
                unauthenticated,
                members,
                http,
                idleTimeout,
                access,
                nanoTime,
                Optional.of(new ServerTls(tls, nanoTime)));
    }

    private PeerConnectors(
            HttpConnections connections,
            UnauthenticatedExecutor unauthenticated,
            MemberAddresses members,
            HttpConfiguration http,
            Duration idleTimeout,
            AccessLimits access,
            LongSupplier nanoTime,
            Optional<ServerTls> tls) {
        http.setInputBufferSize(INPUT_BUFFER_BYTES);
        // Disable Jetty's header cache, which would occupy 100 KiB per connection outside the memory budget.
        http.setHeaderCacheSize(0);
        http.setSendServerVersion(false);
        this.http = http;
        this.idleTimeout = idleTimeout;
        this.tls = tls;
        this.connections = connections;
        this.unauthenticated = unauthenticated;
        this.members = members;
        this.limiter = new ConnectionLimiter(Limits.of(access, connections.heapBytes()), members, nanoTime);
    }

    /** Wraps the server's handler to enforce the limits and verify certificates. */
    public Handler before(Handler handler) {
        return limiter.before(tls.map(outer -> outer.before(handler, members)).orElse(handler));
    }

    /**
     * Binds an address. Connections wait until the owner adds the connector to the server and starts it.
     *
     * @param port the port, or 0 for an ephemeral port
     */
    public NetworkConnector open(Server server, String host, int port) throws IOException {
        FairConnector connector = new FairConnector(
                server,
                server.getThreadPool(),
                unauthenticated,
                members,
                connections.factory().apply(http));
        connector.bind(new InetSocketAddress(host, port));
        tls.ifPresent(outer -> outer.addTo(connector));
        limiter.addTo(connector);
        connector.setIdleTimeout(idleTimeout.toMillis());
        connectors.add(connector);
        return connector;
    }

    /** See {@link ConnectionLimiter#admitCertified}. */
    public void admitCertified(Object member, EndPoint connection) {
        limiter.admitCertified(member, connection);
    }

    private Collection<EndPoint> endPoints() {
        return connectors.stream()
                .flatMap(connector -> connector.getConnectedEndPoints().stream())
                .toList();
    }

    public String scheme() {
        return tls.isPresent() ? "https" : "http";
    }

    /** Returns a log suffix that states whether client certificates are required, or an empty string without TLS. */
    public String clientAuthDescription() {
        return tls.map(ServerTls::clientAuthDescription).orElse("");
    }

    /** Returns the number of open connections. */
    public int connections() {
        return endPoints().size();
    }

    /** Returns the nonzero counts of rejected connections by reason. */
    public SortedMap<String, Long> rejectedConnections() {
        SortedMap<String, Long> counts = limiter.rejectedConnections();
        tls.map(ServerTls::failedHandshakes)
                .filter(count -> count > 0)
                .ifPresent(count -> counts.put("handshake", count));
        return counts;
    }

    /** Returns the number of responses with a status of 400 or above, by status. */
    public SortedMap<Integer, Long> rejectedRequests() {
        return limiter.rejectedRequests();
    }
}
