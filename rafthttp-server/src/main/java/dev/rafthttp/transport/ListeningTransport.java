package dev.rafthttp.transport;

import dev.rafthttp.AccessLimits;
import dev.rafthttp.internal.client.PeerManager;
import dev.rafthttp.internal.http.HttpConnections;
import dev.rafthttp.internal.jetty.TransportRuntime;
import dev.rafthttp.internal.net.PeerUrls;
import dev.rafthttp.internal.server.RaftHttpServer;
import dev.rafthttp.internal.server.RaftServlets;
import dev.rafthttp.internal.server.TransportInternals;
import dev.rafthttp.internal.snapshot.StagingDirectory;
import dev.rafthttp.internal.snapshot.Uploads;
import dev.rafthttp.internal.util.Interrupts;
import java.net.InetSocketAddress;
import java.net.URI;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.concurrent.Executor;
import org.eclipse.jetty.ee11.servlet.ServletContextHandler;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Combines a {@link PeerManager} with a server. Both share one {@link TransportRuntime}. */
final class ListeningTransport extends PeerManager implements JettyRaftTransport, TransportInternals {
    private static final Logger LOG = LoggerFactory.getLogger(JettyRaftTransport.class);

    private final TransportRuntime runtime;
    private final Optional<Uploads> uploads;
    private final RaftServlets servlets;
    private final RaftHttpServer server;

    ListeningTransport(
            TransportRuntime runtime,
            HttpConnections connections,
            List<InetSocketAddress> addresses,
            Optional<StagingDirectory> snapshots) {
        super(runtime);
        this.runtime = runtime;
        uploads = snapshots.map(directory -> new Uploads(runtime.environment(), directory));
        servlets = new RaftServlets(runtime.environment(), peers(), uploads, runtime.tls());
        server = new RaftHttpServer(runtime, connections, servlets, addresses);
    }

    /**
     * Returns whether the limits require the transport's own server. The servlets can enforce only the minimum body
     * rate.
     */
    static boolean needsOwnServer(AccessLimits access) {
        return !access.equals(AccessLimits.DEFAULT.withBodyBytesPerSecond(access.bodyBytesPerSecond()));
    }

    @Override
    public void mountOn(ServletContextHandler context) {
        if (needsOwnServer(runtime.environment().config().access())) {
            throw new IllegalStateException("cannot enforce connection limits in the application's server;"
                    + " set limits on its connectors instead");
        }
        LOG.warn(
                "mounted member {} on the application's server; that server must enforce connection limits"
                        + " and header timeouts, and should admit only trusted clients, because in Jetty 12.1 a"
                        + " malformed request can corrupt the input of another connection",
                runtime.environment().config().memberId());
        servlets.addTo(context);
    }

    @Override
    public TransportRuntime runtime() {
        return runtime;
    }

    @Override
    public RaftServlets servlets() {
        return servlets;
    }

    @Override
    public List<URI> urls() {
        return server.urls();
    }

    @Override
    public SortedMap<String, Long> rejectedConnections() {
        return server.connectors().rejectedConnections();
    }

    @Override
    public SortedMap<Integer, Long> rejectedRequests() {
        return server.connectors().rejectedRequests();
    }

    @Override
    public Map<String, Executor> threads() {
        Map<String, Executor> threads = super.threads();
        threads.putAll(server.selectors());
        return threads;
    }

    /**
     * Binds all addresses before dialing any peer. If this member is accidentally started twice, the second process
     * then fails before it can replace the streams of the first.
     */
    @Override
    public void start() {
        runtime.start();
        try {
            server.bind();
            if (peers().advertisedUrls().isEmpty()) {
                peers().advertise(PeerUrls.withoutWildcards(server.boundUrls()));
            }
            if (!server.boundUrls().isEmpty()) {
                checkListener(server.boundUrls(), peers().advertisedUrls());
            }
            Interrupts.deferDuring(() -> uploads.ifPresent(Uploads::start));
            super.start();
            Interrupts.deferDuring(server::start);
            runtime.checkExecutor();
        } catch (Throwable e) {
            close();
            throw e;
        }
    }

    @Override
    protected void shutDown() {
        server.close(runtime.closing());
        super.shutDown();
        uploads.ifPresent(Uploads::close);
        runtime.close();
    }

    @Override
    public String toString() {
        return "transport at " + urls() + ", " + super.toString();
    }
}
