package dev.rafthttp.relay.threads;

import dev.rafthttp.internal.client.connector.AnyHostClient;
import dev.rafthttp.internal.client.connector.ForwardProxy;
import dev.rafthttp.internal.client.connector.PeerAddresses;
import dev.rafthttp.internal.jetty.SharedBufferPool;
import dev.rafthttp.internal.util.SystemScheduler;
import java.net.URI;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.ScheduledExecutorService;
import org.eclipse.jetty.client.HttpClient;
import org.eclipse.jetty.client.transport.HttpClientTransportOverHTTP;
import org.eclipse.jetty.util.thread.QueuedThreadPool;
import org.eclipse.jetty.util.thread.ScheduledExecutorScheduler;
import org.eclipse.jetty.util.thread.Scheduler;
import org.eclipse.jetty.util.thread.ThreadPool;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The one pool and the one timer thread of all member proxies: of their transports, frontends and forwarders. A member adds
 * only its three selectors. Started before the proxies and closed after them, by one thread.
 */
public final class RelayThreads implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(RelayThreads.class);

    /** Enough for the selectors of a dozen member proxies, for their requests, and for the snapshots that wait for a disk. */
    private static final int MAX_THREADS = 400;

    /** How long the threads of a burst are kept. Jetty's default ends one of them a minute. */
    private static final int IDLE_MILLIS = 5_000;

    private final QueuedThreadPool pool = new QueuedThreadPool(MAX_THREADS, 1, IDLE_MILLIS);
    private final SystemScheduler timer = new SystemScheduler("relay-scheduler");

    /** Makes them; the pool runs nothing before {@link #start}. */
    public RelayThreads() {
        pool.setName("relay");
        pool.setDaemon(true);
        pool.setMaxEvictCount(MAX_THREADS);
    }

    /** The pool, which its users neither start nor stop. */
    public ThreadPool pool() {
        return pool;
    }

    /** The timer thread, which its users neither block nor shut down. */
    public ScheduledExecutorService timer() {
        return timer.executor();
    }

    /** A scheduler on the timer thread, for one client or server of Jetty, which starts and stops it. */
    public Scheduler newJettyScheduler() {
        return new ScheduledExecutorScheduler(timer());
    }

    /**
     * An HTTP client on these threads, for requests to next hops that carry no Raft message. The caller starts and stops it.
     *
     * @param connectTimeout also for looking a name up
     */
    public HttpClient newHttpClient(
            HttpClientTransportOverHTTP connections, Duration connectTimeout, Optional<URI> forwardProxy) {
        connections.getClientConnector().setSelectors(1);
        connections.getClientConnector().setByteBufferPool(SharedBufferPool.INSTANCE);
        HttpClient http = new AnyHostClient(connections);
        Scheduler scheduler = newJettyScheduler();
        http.setExecutor(pool);
        http.setScheduler(scheduler);
        http.setSocketAddressResolver(new PeerAddresses(pool, scheduler, connectTimeout));
        http.setConnectTimeout(connectTimeout.toMillis());
        http.setFollowRedirects(false);
        http.setUserAgentField(null);
        forwardProxy.ifPresent(url -> ForwardProxy.use(http, url));
        return http;
    }

    /** Starts the pool. */
    public void start() {
        try {
            pool.start();
        } catch (Exception e) {
            throw new IllegalStateException("the relay's threads cannot be started", e);
        }
    }

    @Override
    public void close() {
        try {
            pool.stop();
        } catch (Exception e) {
            LOG.warn("the relay's threads did not end cleanly", e);
        }
        timer.close();
    }
}
