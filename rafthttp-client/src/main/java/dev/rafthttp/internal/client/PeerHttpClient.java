package dev.rafthttp.internal.client;

import dev.rafthttp.internal.client.connector.AnyHostClient;
import dev.rafthttp.internal.client.connector.ClientTls;
import dev.rafthttp.internal.client.connector.ForwardProxy;
import dev.rafthttp.internal.client.connector.PeerAddresses;
import dev.rafthttp.internal.config.Timers;
import dev.rafthttp.internal.config.TransportConfig;
import dev.rafthttp.internal.jetty.SharedBufferPool;
import dev.rafthttp.internal.jetty.TransportRuntime;
import dev.rafthttp.internal.net.UrlHost;
import dev.rafthttp.internal.snapshot.SnapshotLimits;
import java.net.InetAddress;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Executor;
import org.eclipse.jetty.client.transport.HttpClientTransportOverHTTP;
import org.eclipse.jetty.io.ClientConnector;
import org.eclipse.jetty.util.thread.Invocable.InvocationType;
import org.eclipse.jetty.util.thread.Scheduler;

/**
 * A transport's Jetty HTTP client, tuned for a few busy, long-lived connections to known servers.
 *
 * <p>Response listeners never block, so streams and acknowledgements are read on the selector thread. Every peer sends
 * acknowledgements continuously, and dispatching them to the pool would require a thread per peer.
 */
final class PeerHttpClient {
    /**
     * The connection limit per peer, which is enough for two streams, 64 posts, all concurrent snapshot upload requests
     * and one probe.
     */
    private static final int MAX_CONNECTIONS_PER_PEER = 2 + 64 + SnapshotLimits.MAX_PER_GROUP + 1;

    /**
     * The buffer size for reading streams in etcd's dialect. This is the largest size that Jetty pools. Idle streams do
     * not hold a buffer.
     */
    private static final int RESPONSE_BUFFER_BYTES = 64 << 10;

    /**
     * The minimum idle timeout for pooled connections. With a shorter timeout, a new connection could expire before its
     * first request when the machine is under load.
     */
    private static final Duration MIN_IDLE_TIMEOUT = Duration.ofSeconds(2);

    /**
     * WIRE: etcd closes a connection after 5 s of inactivity, and a request sent at that moment would fail. The client
     * therefore closes idle connections earlier.
     */
    private static final Duration MAX_IDLE_TIMEOUT = Duration.ofSeconds(4);

    /**
     * The connect timeout, as a multiple of the dial timeout. With the default dial timeout, this is long enough to
     * tolerate two lost SYN packets or a congested router.
     */
    private static final int CONNECT_TIMEOUT_MULTIPLIER = 5;

    private final AnyHostClient http;
    private final PeerAddresses addresses;
    private final boolean hasForwardProxy;

    /** Creates a client, which is inactive until {@link #start} is called. */
    PeerHttpClient(TransportRuntime runtime) {
        TransportConfig config = runtime.environment().config();
        Executor executor = runtime.threads();
        HttpClientTransportOverHTTP transport =
                config.tlsContext().map(ClientTls::transport).orElseGet(() -> ClientTls.transport(runtime.tls()));
        // Reconnect periodically to detect a change of the peer's certificate, which renews the streams.
        runtime.tls()
                .ifPresent(files -> ClientTls.limitAge(transport, files.files().renewalStep()));
        // Dials have their own adaptive timeout. If a connection is established after its dial has timed out, the next
        // dial uses the connection.
        Duration connectTimeout = connectTimeout(config.timers());
        ClientConnector connector = transport.getClientConnector();
        connector.setSelectors(1);
        connector.setByteBufferPool(SharedBufferPool.INSTANCE);
        connector.setExecutor(executor);
        connector.setConnectTimeout(connectTimeout);
        Duration idle = idleTimeout(config.timers().probeInterval());
        connector.setIdleTimeout(idle);
        transport.setInvocationType(InvocationType.NON_BLOCKING);
        http = new AnyHostClient(transport);
        http.setExecutor(executor);
        Scheduler scheduler = runtime.newJettyScheduler();
        http.setScheduler(scheduler);
        http.setConnectTimeout(connectTimeout.toMillis());
        http.setDestinationIdleTimeout(idle.toMillis());
        http.setMaxConnectionsPerDestination(MAX_CONNECTIONS_PER_PEER);
        http.setResponseBufferSize(RESPONSE_BUFFER_BYTES);
        http.setFollowRedirects(false);
        config.forwardProxy().ifPresent(url -> ForwardProxy.use(http, url));
        http.setUserAgentField(null);
        hasForwardProxy = config.forwardProxy().isPresent();
        addresses = new PeerAddresses(executor, scheduler, config.timers().dialTimeout());
        http.resolveWith(addresses);
    }

    AnyHostClient jetty() {
        return http;
    }

    /** See {@link PeerAddresses#known}. Behind a forward proxy, only the proxy resolves host names. */
    List<InetAddress> addressesOf(String host) {
        return hasForwardProxy && !UrlHost.isLiteral(host) ? List.of() : addresses.known(host);
    }

    /** Starts the client. The executor must be running. */
    void start() throws Exception {
        http.start();
        // Jetty installs its defaults in start(), so they can only be replaced afterward.
        http.getProtocolHandlers().clear();
        http.getProtocolHandlers().put(new InterimResponses());
        http.getContentDecoderFactories().clear();
    }

    /** Stops the client and closes all connections. */
    void stop() throws Exception {
        http.stop();
    }

    static Duration connectTimeout(Timers timers) {
        return timers.dialTimeout().multipliedBy(CONNECT_TIMEOUT_MULTIPLIER);
    }

    /** Returns the timeout after which idle connections and the cached destinations of removed peers expire. */
    private static Duration idleTimeout(Duration probeInterval) {
        Duration twoProbes = probeInterval.multipliedBy(2);
        Duration atLeast = twoProbes.compareTo(MIN_IDLE_TIMEOUT) < 0 ? MIN_IDLE_TIMEOUT : twoProbes;
        return atLeast.compareTo(MAX_IDLE_TIMEOUT) > 0 ? MAX_IDLE_TIMEOUT : atLeast;
    }
}
