package dev.rafthttp.admin.http;

import dev.rafthttp.AccessLimits;
import dev.rafthttp.admin.config.ApiHost;
import dev.rafthttp.internal.http.ConnectionLimiter;
import dev.rafthttp.internal.http.ConnectionLimiter.Limits;
import dev.rafthttp.internal.http.FairConnector;
import dev.rafthttp.internal.http.MemberAddresses;
import dev.rafthttp.internal.http.UnauthenticatedExecutor;
import dev.rafthttp.internal.jetty.FallbackPool;
import dev.rafthttp.internal.jetty.SharedBufferPool;
import dev.rafthttp.internal.net.UrlHost;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.URI;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.eclipse.jetty.http.HttpStatus;
import org.eclipse.jetty.server.Handler;
import org.eclipse.jetty.server.HttpConfiguration;
import org.eclipse.jetty.server.Request;
import org.eclipse.jetty.server.Response;
import org.eclipse.jetty.server.Server;
import org.eclipse.jetty.util.Callback;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The Jetty server for {@code --listen-metrics-urls}. Its clients are never authenticated, and have limits and threads
 * of their own, so they cannot displace the node or a peer. Must be started once and closed by the same thread.
 */
public final class MetricsServer implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(MetricsServer.class);

    /**
     * Plenty for scrapers and probes. The limit is low because a client that does not read holds a whole response,
     * outside the memory budget.
     */
    static final int MAX_CONNECTIONS = 32;

    private final Server jetty;
    private final Map<URI, FairConnector> connectors = new LinkedHashMap<>();

    /**
     * Creates a server without binding it.
     *
     * @param urls of the form {@code http://HOST:PORT}
     * @param monitoring handles the metrics and the health checks, and declines every other request
     */
    public MetricsServer(List<URI> urls, Request.Handler monitoring) {
        FallbackPool threads = ServiceThreads.named("metrics");
        jetty = new Server(threads, null, SharedBufferPool.INSTANCE);
        jetty.setErrorHandler(new JsonErrors(ApiHost.PROGRAM));
        ConnectionLimiter limiter = new ConnectionLimiter(
                new Limits(
                        Integer.MAX_VALUE,
                        MAX_CONNECTIONS,
                        MAX_CONNECTIONS,
                        0,
                        AccessLimits.DEFAULT.headerTimeout(),
                        0),
                MemberAddresses.none(),
                System::nanoTime);
        jetty.setHandler(limiter.before(orNotFound(monitoring)));
        HttpConfiguration http = new HttpConfiguration();
        http.setSendServerVersion(false);
        // Disable Jetty's header cache. It uses 100 KiB per connection, and the memory budget does not account for it.
        http.setHeaderCacheSize(0);
        UnauthenticatedExecutor unauthenticated = new UnauthenticatedExecutor(threads);
        for (URI url : urls) {
            FairConnector connector = new FairConnector(
                    jetty, threads, unauthenticated, MemberAddresses.none(), FieldLimit.newConnectionFactory(http));
            jetty.addConnector(connector);
            limiter.addTo(connector);
            connectors.put(url, connector);
        }
    }

    private static Handler orNotFound(Request.Handler monitoring) {
        return new Handler.Abstract() {
            @Override
            public boolean handle(Request request, Response response, Callback callback) throws Exception {
                if (!monitoring.handle(request, response, callback)) {
                    String error = "this port (--listen-metrics-urls) serves only /metrics, /healthz and /readyz";
                    Rejections.reject(request, response, callback, HttpStatus.NOT_FOUND_404, error);
                }
                return true;
            }
        };
    }

    /**
     * Binds the listen addresses. Requests are not served until {@link #start} is called.
     *
     * @throws CannotListenException if an address cannot be bound
     */
    public void bind() {
        connectors.forEach((url, connector) -> {
            UrlHost address = UrlHost.of(url);
            try {
                connector.bind(new InetSocketAddress(address.name(), address.port()));
            } catch (IOException e) {
                throw new CannotListenException(url, e);
            }
        });
    }

    /** Starts serving requests, binding the addresses first if necessary. */
    public void start() {
        if (!connectors.values().stream().allMatch(FairConnector::isOpen)) {
            bind();
        }
        try {
            jetty.start();
        } catch (Exception e) {
            throw new IllegalStateException("failed to start the metrics server", e);
        }
        LOG.info("serving metrics and health checks on {}", connectors.keySet());
    }

    @Override
    public void close() {
        try {
            jetty.stop();
        } catch (Exception e) {
            LOG.warn("metrics server did not stop cleanly", e);
        }
        // Stopping a server that never started does not release its addresses.
        connectors.values().forEach(FairConnector::close);
    }
}
