package dev.rafthttp.relay.proxy;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.rafthttp.AccessLimits;
import dev.rafthttp.admin.http.CannotListenException;
import dev.rafthttp.admin.http.FieldLimit;
import dev.rafthttp.internal.http.MemberAddresses;
import dev.rafthttp.internal.jetty.Selectors;
import dev.rafthttp.internal.jetty.SharedBufferPool;
import dev.rafthttp.internal.log.LogText;
import dev.rafthttp.internal.net.UrlHost;
import dev.rafthttp.internal.server.PlainErrors;
import dev.rafthttp.internal.server.connector.PeerConnectors;
import dev.rafthttp.internal.tls.TlsReloader;
import dev.rafthttp.relay.forwarding.Forwarder;
import dev.rafthttp.relay.threads.RelayThreads;
import java.io.IOException;
import java.net.URI;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.eclipse.jetty.http.UriCompliance;
import org.eclipse.jetty.server.HttpConfiguration;
import org.eclipse.jetty.server.NetworkConnector;
import org.eclipse.jetty.server.Server;
import org.eclipse.jetty.server.handler.GracefulHandler;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The Jetty server of a member proxy. Its listen URLs can change at run time. State is guarded by this object's lock.
 */
final class Frontend implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(Frontend.class);

    /**
     * The idle timeout between requests, which matches etcd's. It also cleans up connections that remain open after a
     * member stops.
     */
    private static final Duration KEEP_ALIVE_TIMEOUT = Duration.ofSeconds(5);

    private final Server jetty;
    private final GracefulHandler requests;
    private final Duration grace;
    private final PeerConnectors peers;
    private final MemberGuard guard;

    @GuardedBy("this") private final Map<URI, NetworkConnector> connectors = new LinkedHashMap<>();

    /**
     * @param threads the shared threads, whose lifecycle the caller manages
     * @param guard the outermost handler
     * @param grace how long {@link #close} waits for in-flight requests
     * @param tls the TLS configuration for all URLs, if any
     * @param access the connection limits for members and unauthenticated clients
     */
    Frontend(
            RelayThreads threads,
            MemberAddresses members,
            MemberGuard guard,
            Duration grace,
            Optional<TlsReloader> tls,
            AccessLimits access) {
        jetty = new Server(threads.pool(), threads.newJettyScheduler(), SharedBufferPool.INSTANCE);
        // Disable Jetty's graceful stop, which would also wait for idle connections. close() waits for in-flight
        // requests instead.
        jetty.setStopTimeout(0);
        this.requests = new GracefulHandler(guard);
        this.guard = guard;
        this.grace = grace;
        jetty.setErrorHandler(new PlainErrors());
        peers = new PeerConnectors(
                FieldLimit.CONNECTIONS,
                threads.unauthenticated(),
                members,
                http(),
                KEEP_ALIVE_TIMEOUT,
                access,
                tls,
                System::nanoTime);
        jetty.setHandler(peers.before(requests));
        guard.onVerified(peers::admitCertified);
    }

    private static HttpConfiguration http() {
        HttpConfiguration http = new HttpConfiguration();
        // Leave URI validation to PeerPaths, which is stricter than Jetty and responds with etcd's error messages.
        http.setUriCompliance(UriCompliance.UNSAFE);
        // Forwarded responses already have a Date header.
        http.setSendDateHeader(false);
        // This idle timeout applies only during a request. Afterward, Jetty restores the connector's idle timeout.
        http.setIdleTimeout(Forwarder.IDLE_TIMEOUT.toMillis());
        return http;
    }

    /**
     * Replaces the listen URLs. Connections to unchanged URLs remain open.
     *
     * @throws CannotListenException if a URL cannot be bound, in which case nothing changes
     */
    synchronized void listen(List<URI> urls) {
        Map<URI, NetworkConnector> opened = new LinkedHashMap<>();
        try {
            for (URI url : new LinkedHashSet<>(urls)) {
                if (!connectors.containsKey(url)) {
                    opened.put(url, open(url));
                }
            }
            for (NetworkConnector connector : opened.values()) {
                jetty.addConnector(connector);
                if (jetty.isRunning()) {
                    connector.start();
                }
            }
        } catch (CannotListenException e) {
            opened.values().forEach(NetworkConnector::close);
            throw e;
        } catch (Error e) {
            opened.values().forEach(this::discard);
            throw e;
        } catch (Exception e) {
            opened.values().forEach(this::discard);
            throw new IllegalStateException("failed to start listening on " + opened.keySet(), e);
        }
        connectors.entrySet().removeIf(entry -> {
            boolean isObsolete = !urls.contains(entry.getKey());
            if (isObsolete) {
                discard(entry.getValue());
            }
            return isObsolete;
        });
        connectors.putAll(opened);
    }

    private NetworkConnector open(URI url) {
        UrlHost host = UrlHost.of(url);
        try {
            NetworkConnector connector = peers.open(jetty, host.name(), host.port());
            connector.addBean(guard.handshakes());
            return connector;
        } catch (IOException e) {
            throw new CannotListenException(url, e);
        }
    }

    /** Returns the selector threads by name. Does not lock. */
    Map<String, Executor> selectors() {
        return Selectors.of("frontend", jetty);
    }

    Map<String, Long> rejectedPeerConnections() {
        return peers.rejectedConnections();
    }

    /** Returns the number of error responses (400 and above) for each status code. */
    Map<Integer, Long> rejectedPeerRequests() {
        return peers.rejectedRequests();
    }

    private void discard(NetworkConnector connector) {
        jetty.removeConnector(connector);
        try {
            connector.stop();
        } catch (Exception e) {
            LOG.warn("failed to stop the connector on port {}", connector.getLocalPort(), e);
        }
        connector.close();
    }

    synchronized void start() {
        try {
            jetty.start();
        } catch (Exception e) {
            throw new IllegalStateException("failed to start the frontend at " + connectors.keySet(), e);
        }
    }

    /** Stops listening, waits up to the grace period for in-flight requests, and aborts the rest. */
    @Override
    public synchronized void close() {
        connectors.values().forEach(NetworkConnector::close);
        try {
            if (jetty.isRunning()) {
                requests.shutdown().get(grace.toMillis(), TimeUnit.MILLISECONDS);
            }
        } catch (TimeoutException e) {
            LOG.warn(
                    "aborting {} at {} after waiting {} ms",
                    LogText.count(requests.getCurrentRequestCount(), "in-flight request"),
                    connectors.keySet(),
                    grace.toMillis());
        } catch (ExecutionException e) {
            LOG.warn("failed to drain requests at {}", connectors.keySet(), e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
        stop();
    }

    @GuardedBy("this") private void stop() {
        try {
            jetty.stop();
        } catch (Exception e) {
            LOG.warn("failed to stop the frontend at {}", connectors.keySet(), e);
        }
    }
}
