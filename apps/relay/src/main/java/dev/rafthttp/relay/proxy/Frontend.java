package dev.rafthttp.relay.proxy;

import dev.rafthttp.AccessLimits;
import dev.rafthttp.admin.http.CannotListenException;
import dev.rafthttp.internal.eventloop.EventLoop;
import dev.rafthttp.internal.eventloop.EventLoopConnector;
import dev.rafthttp.internal.jetty.SharedBufferPool;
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
import java.util.function.Predicate;
import org.eclipse.jetty.http.UriCompliance;
import org.eclipse.jetty.server.Handler;
import org.eclipse.jetty.server.HttpConfiguration;
import org.eclipse.jetty.server.Request;
import org.eclipse.jetty.server.Server;
import org.eclipse.jetty.server.handler.GracefulHandler;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The Jetty server of one member proxy, at URLs that may change while it runs. Guarded by its own lock. */
final class Frontend implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(Frontend.class);

    /**
     * How long a connection may stay open unused, as at an etcd member. After a member has ended, its frontend still has the
     * unused connections of the others, which the member itself would have closed.
     */
    private static final Duration UNUSED_TIMEOUT = Duration.ofSeconds(5);

    private final Server jetty;
    private final EventLoop loop;
    private final GracefulHandler requests;
    private final Duration grace;
    private final PeerConnectors peers;
    private final Map<URI, EventLoopConnector> connectors = new LinkedHashMap<>();

    /**
     * @param threads shared, and neither started nor stopped here
     * @param mayBeMember whether a member could have sent a request
     * @param grace how long requests may go on when it is closed
     * @param tls at all URLs; empty: at none
     * @param access limits for the connections of members and unauthenticated clients
     */
    Frontend(
            RelayThreads threads,
            Predicate<Request> mayBeMember,
            Handler handler,
            Duration grace,
            Optional<TlsReloader> tls,
            AccessLimits access) {
        loop = new EventLoop(threads.pool());
        jetty = new Server(threads.pool(), threads.newJettyScheduler(), SharedBufferPool.INSTANCE);
        // Jetty's own timeout would also wait for unused connections.
        jetty.setStopTimeout(0);
        this.requests = new GracefulHandler(handler);
        this.grace = grace;
        jetty.setErrorHandler(new PlainErrors());
        peers = new PeerConnectors(http(), UNUSED_TIMEOUT, access, tls, System::nanoTime);
        jetty.setHandler(peers.before(mayBeMember, requests));
    }

    private static HttpConfiguration http() {
        HttpConfiguration http = new HttpConfiguration();
        // PeerPaths refuses more than Jetty would, and in the words of etcd.
        http.setUriCompliance(UriCompliance.UNSAFE);
        // Forwarded responses have the next hop's.
        http.setSendDateHeader(false);
        // While there is a request. Jetty then puts the connector's own timeout back.
        http.setIdleTimeout(Forwarder.IDLE_TIMEOUT.toMillis());
        return http;
    }

    /**
     * Listens at these URLs and no others. Connections at URLs that stay are not disturbed.
     *
     * @throws CannotListenException if one cannot be bound; nothing has changed then
     */
    synchronized void listen(List<URI> urls) {
        Map<URI, EventLoopConnector> opened = new LinkedHashMap<>();
        try {
            for (URI url : new LinkedHashSet<>(urls)) {
                if (!connectors.containsKey(url)) {
                    opened.put(url, open(url));
                }
            }
            for (EventLoopConnector connector : opened.values()) {
                jetty.addConnector(connector);
                if (jetty.isRunning()) {
                    connector.start();
                }
            }
        } catch (CannotListenException e) {
            opened.values().forEach(EventLoopConnector::unbind);
            throw e;
        } catch (Error e) {
            opened.values().forEach(this::discard);
            throw e;
        } catch (Exception e) {
            opened.values().forEach(this::discard);
            throw new IllegalStateException("cannot begin to listen at " + opened.keySet(), e);
        }
        connectors.entrySet().removeIf(entry -> {
            boolean gone = !urls.contains(entry.getKey());
            if (gone) {
                discard(entry.getValue());
            }
            return gone;
        });
        connectors.putAll(opened);
    }

    private EventLoopConnector open(URI url) {
        UrlHost host = UrlHost.of(url);
        try {
            return peers.open(jetty, loop, host.name(), host.port());
        } catch (IOException e) {
            throw new CannotListenException(url, e);
        }
    }

    /** The selector threads, by a description. Takes no lock. */
    Map<String, Executor> selectors() {
        return jetty.getConnectors().length > 0 && jetty.isStarted() ? Map.of("frontend loop", loop) : Map.of();
    }

    Map<String, Long> refusedConnections() {
        return peers.refused();
    }

    /** How many responses had a status of 400 or above, by status. */
    Map<Integer, Long> refusedRequests() {
        return peers.refusedRequests();
    }

    private void discard(EventLoopConnector connector) {
        jetty.removeConnector(connector);
        try {
            connector.stop();
        } catch (Exception e) {
            LOG.warn("the connections at port {} did not end cleanly", connector.getLocalPort(), e);
        }
        connector.unbind();
    }

    /** Begins to handle requests. */
    synchronized void start() {
        try {
            jetty.start();
        } catch (Exception e) {
            throw new IllegalStateException("the server at " + connectors.keySet() + " cannot be started", e);
        }
    }

    /** Stops listening, waits for the requests under way, and closes those that take longer than the grace. */
    @Override
    public synchronized void close() {
        connectors.values().forEach(EventLoopConnector::unbind);
        try {
            if (jetty.isRunning()) {
                requests.shutdown().get(grace.toMillis(), TimeUnit.MILLISECONDS);
            }
        } catch (TimeoutException e) {
            LOG.warn(
                    "{} requests at {} did not end within {}",
                    requests.getCurrentRequestCount(),
                    connectors.keySet(),
                    grace);
        } catch (ExecutionException e) {
            LOG.warn("the requests at {} did not end cleanly", connectors.keySet(), e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
        stop();
    }

    private void stop() {
        try {
            jetty.stop();
        } catch (Exception e) {
            LOG.warn("the server at {} did not stop cleanly", connectors.keySet(), e);
        }
    }
}
