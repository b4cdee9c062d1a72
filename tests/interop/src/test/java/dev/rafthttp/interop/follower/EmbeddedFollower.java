package dev.rafthttp.interop.follower;

import dev.rafthttp.Dialect;
import dev.rafthttp.ServerVersion;
import dev.rafthttp.TransportStatus;
import dev.rafthttp.internal.tls.TlsFilesException;
import dev.rafthttp.internal.tls.TlsMaterial;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.tls.PeerTls;
import dev.rafthttp.transport.JettyRaftTransport;
import java.io.UncheckedIOException;
import java.net.URI;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.eclipse.jetty.ee11.servlet.ServletContextHandler;
import org.eclipse.jetty.server.Server;
import org.eclipse.jetty.server.ServerConnector;
import org.eclipse.jetty.util.component.LifeCycle;
import org.eclipse.jetty.util.ssl.SslContextFactory;

/**
 * A follower with an embedded transport. The transport uses the etcd dialect and is mounted on a Jetty server that it
 * does not own.
 */
public final class EmbeddedFollower extends FollowerMember {
    /**
     * A long timeout, because on a busy machine etcd can take more than a second to respond after it starts listening.
     * If a dial timed out during that time, etcd would log a broken stream or a rejected connection and the test would
     * fail.
     */
    private static final Duration UNREACHABLE_TIMEOUT = Duration.ofSeconds(30);

    private final JettyRaftTransport transport;
    private final Server server = new Server();

    /**
     * Creates the follower. Call {@link #start} to start it.
     *
     * @param version the etcd version to report to peers
     * @param tls the peer TLS files, or empty for plain HTTP
     */
    public EmbeddedFollower(String name, Founders founders, ServerVersion version, Optional<PeerTls> tls) {
        super(founders.id(name));
        URI url = founders.url(name);
        JettyRaftTransport.Builder builder = JettyRaftTransport.builder(id(), founders.cluster())
                .advertisedUrls(List.of(url))
                .serverVersion(version)
                .unreachableTimeout(UNREACHABLE_TIMEOUT)
                .peerDialect(Dialect.ETCD);
        tls.ifPresent(builder::tls);
        transport = builder.build(this);
        founders.urls().forEach((member, peerUrl) -> {
            if (!member.equals(name)) {
                transport.addPeer(founders.id(member), List.of(peerUrl));
            }
        });
        ServerConnector connector = tls.map(files -> new ServerConnector(server, context(files)))
                .orElseGet(() -> new ServerConnector(server));
        connector.setHost(url.getHost());
        connector.setPort(url.getPort());
        server.addConnector(connector);
        server.setHandler(servlets());
    }

    /** Creates the server's TLS context. The transport does not configure TLS on a server that it does not own. */
    private static SslContextFactory.Server context(PeerTls files) {
        SslContextFactory.Server context = new SslContextFactory.Server();
        try {
            context.setSslContext(TlsMaterial.load(files).newContext());
        } catch (TlsFilesException e) {
            throw new UncheckedIOException(e);
        }
        context.setNeedClientAuth(files.clientCertAuth());
        return context;
    }

    private ServletContextHandler servlets() {
        ServletContextHandler context = new ServletContextHandler("/");
        transport.mountOn(context);
        transport.mountEtcdPathsOn(context);
        return context;
    }

    @Override
    public void start() {
        transport.start();
        LifeCycle.start(server);
    }

    public TransportStatus status() {
        return transport.status();
    }

    @Override
    void send(Message message) {
        transport.send(message);
    }

    @Override
    void checkSnapshotData() {
        throw new IllegalStateException("unexpected snapshot: not supported by the embedded follower");
    }

    @Override
    public String toString() {
        return super.toString() + ", " + transport.status();
    }

    @Override
    public void close() {
        transport.close();
        LifeCycle.stop(server);
    }
}
