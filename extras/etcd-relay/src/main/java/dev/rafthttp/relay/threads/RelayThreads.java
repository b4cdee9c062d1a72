package dev.rafthttp.relay.threads;

import dev.rafthttp.internal.client.connector.AnyHostClient;
import dev.rafthttp.internal.client.connector.ForwardProxy;
import dev.rafthttp.internal.client.connector.PeerAddresses;
import dev.rafthttp.internal.concurrent.LimitedExecutor;
import dev.rafthttp.internal.concurrent.SystemScheduler;
import dev.rafthttp.internal.http.UnauthenticatedExecutor;
import dev.rafthttp.internal.jetty.FallbackPool;
import dev.rafthttp.internal.jetty.SharedBufferPool;
import java.net.URI;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.ScheduledExecutorService;
import org.eclipse.jetty.client.HttpClient;
import org.eclipse.jetty.client.transport.HttpClientTransportOverHTTP;
import org.eclipse.jetty.util.thread.ScheduledExecutorScheduler;
import org.eclipse.jetty.util.thread.Scheduler;
import org.eclipse.jetty.util.thread.ThreadPool;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The thread pool and timer shared by all member proxies. Each member adds only three selectors and an acceptor. Must
 * be started before the proxies and closed after them, by the same thread.
 */
public final class RelayThreads implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(RelayThreads.class);

    /**
     * The pool size limit, which is enough for the selectors and requests of a dozen member proxies, plus snapshots
     * that are blocked on disk I/O.
     */
    private static final int MAX_THREADS = 400;

    /**
     * A short idle timeout, so that threads and HTTP destinations are released soon after their use. By default, Jetty
     * evicts only one thread per minute, and no destinations.
     */
    private static final int IDLE_MILLIS = 5_000;

    /** An HTTP client's selector and two workers. Unauthenticated clients decide how many requests it forwards. */
    private static final int CLIENT_THREADS = 3;

    private final FallbackPool pool = new FallbackPool("relay", MAX_THREADS, 1, IDLE_MILLIS);
    private final UnauthenticatedExecutor unauthenticated = new UnauthenticatedExecutor(pool);
    private final SystemScheduler timer = new SystemScheduler("relay-scheduler");

    /** Returns the shared pool. Callers must not start or stop it. */
    public ThreadPool pool() {
        return pool;
    }

    /** Returns the share of the pool for the unauthenticated connections of all frontends. */
    public UnauthenticatedExecutor unauthenticated() {
        return unauthenticated;
    }

    /** Returns the shared timer. Callers must not block it or shut it down. */
    public ScheduledExecutorService timer() {
        return timer.executor();
    }

    /**
     * Returns a scheduler backed by the shared timer. The Jetty client or server that uses it manages its lifecycle.
     */
    public Scheduler newJettyScheduler() {
        return new ScheduledExecutorScheduler(timer());
    }

    /**
     * Creates an HTTP client for non-Raft requests to next hops. The caller must start and stop it.
     *
     * @param connectTimeout the timeout for connecting, also applied to DNS resolution
     */
    public HttpClient newHttpClient(
            HttpClientTransportOverHTTP connections, Duration connectTimeout, Optional<URI> forwardProxy) {
        connections.getClientConnector().setSelectors(1);
        connections.getClientConnector().setByteBufferPool(SharedBufferPool.INSTANCE);
        AnyHostClient http = new AnyHostClient(connections);
        Scheduler scheduler = newJettyScheduler();
        http.setExecutor(new LimitedExecutor(pool, CLIENT_THREADS));
        http.setScheduler(scheduler);
        http.resolveWith(new PeerAddresses(pool, scheduler, connectTimeout));
        http.setConnectTimeout(connectTimeout.toMillis());
        // Each TLS reload starts a new destination, and the old one holds the old files until it is removed.
        http.setDestinationIdleTimeout(IDLE_MILLIS);
        http.setFollowRedirects(false);
        http.setUserAgentField(null);
        forwardProxy.ifPresent(url -> ForwardProxy.use(http, url));
        return http;
    }

    public void start() {
        try {
            pool.start();
        } catch (Exception e) {
            throw new IllegalStateException("failed to start the relay's thread pool", e);
        }
    }

    @Override
    public void close() {
        try {
            pool.stop();
        } catch (Exception e) {
            LOG.warn("failed to stop the relay's thread pool", e);
        }
        timer.close();
    }
}
