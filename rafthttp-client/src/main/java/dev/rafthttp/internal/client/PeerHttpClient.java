package dev.rafthttp.internal.client;

import dev.rafthttp.internal.client.connector.AnyHostClient;
import dev.rafthttp.internal.client.connector.ClientTls;
import dev.rafthttp.internal.client.connector.ForwardProxy;
import dev.rafthttp.internal.client.connector.PeerAddresses;
import dev.rafthttp.internal.config.TransportConfig;
import dev.rafthttp.internal.jetty.SharedBufferPool;
import dev.rafthttp.internal.jetty.TransportRuntime;
import dev.rafthttp.internal.peer.SnapshotDelivery;
import dev.rafthttp.internal.snapshot.UploadRequest;
import java.time.Duration;
import java.util.concurrent.Executor;
import org.eclipse.jetty.client.HttpClient;
import org.eclipse.jetty.client.transport.HttpClientTransportOverHTTP;
import org.eclipse.jetty.http.HttpCookieStore;
import org.eclipse.jetty.io.ClientConnector;
import org.eclipse.jetty.util.thread.Invocable.InvocationType;
import org.eclipse.jetty.util.thread.Scheduler;

/**
 * Jetty's HTTP client of a transport, set up for few, long-lived, busy connections between servers that know each
 * other.
 *
 * <p>No listener of its responses blocks. The selector's own thread therefore reads streams and acknowledgements. Every
 * peer sends acknowledgements all the time; handing them over would need a thread per peer.
 */
final class PeerHttpClient {
    /** Two streams, ample room for posts, snapshots, and a probe. */
    private static final int MAX_CONNECTIONS_PER_PEER =
            2 + 64 + SnapshotDelivery.MAX_PER_GROUP * UploadRequest.MAX_PARTS + 1;

    /**
     * The largest buffer that Jetty's pool keeps, for the streams of etcd's dialect. An idle stream holds no buffer.
     */
    private static final int RESPONSE_BUFFER_BYTES = 64 << 10;

    /** For a connection without a stream. A loaded machine may take this long from the connect to the request. */
    private static final Duration MIN_IDLE = Duration.ofSeconds(2);

    /** WIRE: etcd closes a connection that was silent for 5 s. A request that is sent at that moment fails. */
    private static final Duration MAX_IDLE = Duration.ofSeconds(4);

    /** In dial timeouts: by default enough for a SYN that is lost twice, or waits in a full router. */
    private static final int CONNECT_TIMEOUTS = 5;

    private final HttpClient http;

    /**
     * Makes a client; nothing runs before {@link #start}.
     *
     *
     */
    PeerHttpClient(TransportRuntime runtime) {
        TransportConfig config = runtime.environment().config();
        Executor executor = runtime.threads();
        HttpClientTransportOverHTTP transport = config.tlsContext()
                .map(given -> ClientTls.transport(given.context()))
                .orElseGet(() -> ClientTls.transport(runtime.tls()));
        // Dials have their own deadline, which follows the link. A connection that outlasts one serves the next.
        Duration connectTimeout = config.timers().dialTimeout().multipliedBy(CONNECT_TIMEOUTS);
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
        http.setHttpCookieStore(new HttpCookieStore.Empty());
        http.setSocketAddressResolver(
                new PeerAddresses(executor, scheduler, config.timers().dialTimeout()));
    }

    HttpClient jetty() {
        return http;
    }

    /** Starts the client. The executor must be running. */
    void start() throws Exception {
        http.start();
        // These can only be set on a started client.
        http.getProtocolHandlers().clear();
        http.getProtocolHandlers().put(new InterimResponses());
        http.getContentDecoderFactories().clear();
    }

    /** Closes every connection. */
    void stop() throws Exception {
        http.stop();
    }

    /** Idle connections and cached destinations of a removed peer expire after this time. */
    private static Duration idleTimeout(Duration probeInterval) {
        Duration twoProbes = probeInterval.multipliedBy(2);
        Duration atLeast = twoProbes.compareTo(MIN_IDLE) < 0 ? MIN_IDLE : twoProbes;
        return atLeast.compareTo(MAX_IDLE) > 0 ? MAX_IDLE : atLeast;
    }
}
