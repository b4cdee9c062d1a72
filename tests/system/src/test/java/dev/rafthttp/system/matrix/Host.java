package dev.rafthttp.system.matrix;

import static dev.rafthttp.fixture.TestCa.certFile;
import static dev.rafthttp.fixture.TestCa.keyFile;

import dev.rafthttp.Checksums;
import dev.rafthttp.Dialect;
import dev.rafthttp.Direction;
import dev.rafthttp.DropReason;
import dev.rafthttp.Envelope;
import dev.rafthttp.MemberId;
import dev.rafthttp.PeerStatus;
import dev.rafthttp.fixture.TestCa;
import dev.rafthttp.spi.FileSnapshotStore;
import dev.rafthttp.spi.PeerEvent;
import dev.rafthttp.spi.SnapshotReceiver;
import dev.rafthttp.system.matrix.Combination.Codec;
import dev.rafthttp.system.matrix.Combination.Ends;
import dev.rafthttp.system.matrix.Combination.Groups;
import dev.rafthttp.system.matrix.Combination.Hosting;
import dev.rafthttp.system.matrix.Combination.Keys;
import dev.rafthttp.system.matrix.Combination.Route;
import dev.rafthttp.system.matrix.Combination.Store;
import dev.rafthttp.system.matrix.Combination.Tls;
import dev.rafthttp.system.matrix.Combination.Tuning;
import dev.rafthttp.testkit.FreeUrls;
import dev.rafthttp.testkit.HttpProxy;
import dev.rafthttp.testkit.SocketServer;
import dev.rafthttp.testkit.TcpProxy;
import dev.rafthttp.testkit.Timeouts;
import dev.rafthttp.testkit.TunnelProxy;
import dev.rafthttp.tls.PeerTls;
import dev.rafthttp.transport.JettyRaftTransport;
import dev.rafthttp.transport.fixture.TestMember;
import dev.rafthttp.zstd.ZstdCompression;
import java.io.IOException;
import java.net.InetAddress;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.Certificate;
import java.time.Duration;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import javax.net.ServerSocketFactory;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManagerFactory;
import org.eclipse.jetty.ee11.servlet.ServletContextHandler;
import org.eclipse.jetty.server.Server;
import org.eclipse.jetty.server.ServerConnector;
import org.eclipse.jetty.util.component.LifeCycle;
import org.eclipse.jetty.util.ssl.SslContextFactory;
import org.jspecify.annotations.Nullable;

/** Sets up a member for a {@link Combination} through the public API, with its files, server and proxies. */
final class Host implements AutoCloseable {
    /** The receiver's message size limit with {@link Ends#UNEQUAL}. */
    static final int LOW_LIMIT = 512 << 10;

    private static final String HOST = "127.0.0.1";

    final TestMember member;

    /** The proxy that the other member dials. */
    final TcpProxy front;

    /** The received messages that a close has dropped from the executor's queues. They count as delivered. */
    final AtomicLong droppedByClose = new AtomicLong();

    private final Combination row;
    private final boolean isUnequal;
    private final Path directory;
    private final PeerTls files;
    private final SSLContext context;
    private final URI address = FreeUrls.next();
    private final TunnelProxy tunnel = new TunnelProxy();
    private final ExecutorService executor = Executors.newCachedThreadPool();
    private final ScheduledExecutorService scheduler = Executors.newSingleThreadScheduledExecutor();
    private final FileSnapshotStore store;

    private @Nullable Server server;

    /** Creates a host. If {@code isUnequal} is true, it uses the receiver settings of {@link Ends#UNEQUAL}. */
    Host(long id, Combination row, boolean isUnequal, TestCa ca, Path parent)
            throws IOException, GeneralSecurityException {
        member = TestMember.unstarted(new MemberId(id));
        this.row = row;
        this.isUnequal = isUnequal;
        directory = Files.createDirectory(parent.resolve(member.id().toString()));
        store = new FileSnapshotStore(directory.resolve("snapshots"));
        files = row.has(Keys.SEPARATE_CLIENT_CERTIFICATE)
                ? ca.mutualWithClientCertificate(directory, "member", HOST)
                : ca.mutual(directory, "member", HOST);
        context = contextOf(ca);
        front = row.get(Route.class).isReverseProxy() ? reverseProxy() : new TcpProxy(address);
    }

    private TcpProxy reverseProxy() throws IOException {
        ServerSocketFactory sockets = dialsTls() ? context.getServerSocketFactory() : ServerSocketFactory.getDefault();
        HttpProxy proxy = new HttpProxy(
                new SocketServer(sockets.createServerSocket(0, 64, InetAddress.getLoopbackAddress())),
                address,
                row.has(Route.BUFFERING_PROXY) ? HttpProxy.Chunked.BUFFERED : HttpProxy.Chunked.PASSED);
        proxy.maxBodyBytes = Integer.MAX_VALUE;
        return proxy.tcp();
    }

    private static SSLContext contextOf(TestCa ca) throws IOException, GeneralSecurityException {
        TestCa.Issued issued = ca.issue("member", HOST);
        KeyStore entries = KeyStore.getInstance("JKS");
        entries.load(null, null);
        entries.setKeyEntry("own", issued.key(), new char[0], new Certificate[] {issued.certificate()});
        entries.setCertificateEntry("ca", ca.certificate());
        KeyManagerFactory keys = KeyManagerFactory.getInstance(KeyManagerFactory.getDefaultAlgorithm());
        keys.init(entries, new char[0]);
        TrustManagerFactory trust = TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
        trust.init(entries);
        SSLContext context = SSLContext.getInstance("TLS");
        context.init(keys.getKeyManagers(), trust.getTrustManagers(), null);
        return context;
    }

    boolean dialsTls() {
        return !row.has(Tls.NO_TLS);
    }

    boolean listensWithTls() {
        return dialsTls() && !row.get(Route.class).isReverseProxy();
    }

    boolean compresses() {
        return row.has(Codec.ZSTD) != isUnequal;
    }

    Checksums checksums() {
        Checksums chosen = row.get(Checksums.class);
        if (!isUnequal) {
            return chosen;
        }
        return chosen == Checksums.OFF ? Checksums.ON : Checksums.OFF;
    }

    /** Returns the URL that the other member dials. */
    URI url() {
        return URI.create(
                (dialsTls() ? "https://" : "http://") + HOST + ":" + front.url().getPort());
    }

    /** Returns whether any traffic has passed through this member's forward proxy. */
    boolean hasTunneled() {
        return tunnel.bytes() > 0;
    }

    PeerStatus status() {
        return member.transport().status().peers().get(0);
    }

    /** Returns the file that contains the data of a delivered snapshot. */
    Path dataOf(Envelope snapshot) {
        return row.has(Store.FILE_STORE)
                ? store.path(snapshot)
                : directory.resolve("own-" + snapshot.message().getCommit());
    }

    void start(Host peer) {
        member.start(builder().peer(peer.member.id(), peer.url().toString()), transport -> {
            if (row.has(Hosting.MOUNTED)) {
                server = mount(transport);
            }
        });
    }

    private JettyRaftTransport.Builder builder() {
        // A buffering proxy is detected only when a dial times out.
        Duration unreachable = row.has(Route.BUFFERING_PROXY) ? Duration.ofSeconds(4) : Timeouts.LONG;
        JettyRaftTransport.Builder builder = member.builder()
                .peerDialect(row.get(Dialect.class))
                .groups(row.has(Groups.MANY_GROUPS))
                .checksums(checksums())
                .snapshotReceiver(row.has(Store.FILE_STORE) ? store : new CustomStore())
                .unreachableTimeout(unreachable.plusSeconds(isUnequal ? 1 : 0))
                .streamTimeout(Duration.ofSeconds(isUnequal ? 40 : 30));
        if (row.has(Hosting.OWN_SERVER)) {
            builder.listen(HOST, address.getPort());
        }
        if (row.has(Route.FORWARD_PROXY)) {
            builder.forwardProxy(tunnel.url());
        }
        if (compresses()) {
            builder.compression(new ZstdCompression());
        }
        if (isUnequal) {
            builder.maxMessageBytes(LOW_LIMIT).maxMemoryBytes(32 << 20).snapshotTimeout(Duration.ofMinutes(1));
        }
        if (row.has(Tuning.TUNED)) {
            builder.snapshotRate(8 << 20)
                    .heartbeatCoalescing(Duration.ofMillis(5))
                    .proxiedStreamAge(Duration.ofSeconds(1))
                    .executor(executor)
                    .callbackExecutor(executor)
                    .listener(peer -> this::countIfDroppedByClose)
                    .scheduler(scheduler);
        }
        return dialsTls() ? withTls(builder) : builder;
    }

    private void countIfDroppedByClose(PeerEvent event) {
        if (event instanceof PeerEvent.Dropped drop
                && drop.direction() == Direction.INBOUND
                && (drop.reason() == DropReason.CLOSED || drop.reason() == DropReason.NO_NODE)) {
            droppedByClose.incrementAndGet();
        }
    }

    private JettyRaftTransport.Builder withTls(JettyRaftTransport.Builder builder) {
        boolean isMutual = row.has(Tls.MUTUAL_TLS);
        if (row.has(Keys.SSL_CONTEXT)) {
            return listensWithTls() ? builder.sslContext(context, isMutual) : builder.dialTls(context);
        }
        PeerTls chosen = isMutual
                ? files
                : PeerTls.builder()
                        .certificate(certFile(files), keyFile(files))
                        .trustedCa(files.trustedCaFile().orElseThrow())
                        .allowUnauthenticatedClients()
                        .build();
        if (row.has(Keys.SEPARATE_CLIENT_CERTIFICATE)) {
            PeerTls.CertificateFiles client = files.clientCertificate().orElseThrow();
            chosen = chosen.toBuilder()
                    .clientCertificate(client.certFile(), client.keyFile())
                    .build();
        }
        return listensWithTls() ? builder.tls(chosen) : builder.dialTls(chosen);
    }

    private Server mount(JettyRaftTransport mounted) {
        Server jetty = new Server();
        SslContextFactory.Server tls = new SslContextFactory.Server();
        tls.setSslContext(context);
        tls.setNeedClientAuth(row.has(Tls.MUTUAL_TLS));
        ServerConnector connector = listensWithTls() ? new ServerConnector(jetty, tls) : new ServerConnector(jetty);
        connector.setHost(HOST);
        connector.setPort(address.getPort());
        connector.setIdleTimeout(Duration.ofMinutes(1).toMillis());
        jetty.addConnector(connector);
        ServletContextHandler root = new ServletContextHandler("/");
        mounted.mountOn(root);
        jetty.setHandler(root);
        LifeCycle.start(jetty);
        return jetty;
    }

    /** A custom receiver that copies snapshot data out of the transport's directory. */
    private final class CustomStore implements SnapshotReceiver {
        @Override
        public Path directory() {
            return store.directory();
        }

        @Override
        public CompletionStage<Void> receive(
                Envelope snapshot, Path data, Function<Envelope, CompletionStage<Void>> raft) throws IOException {
            Files.copy(data, dataOf(snapshot));
            return raft.apply(snapshot);
        }
    }

    /** Stops the transport. {@link #start} restarts it with the same address and directory. */
    void stop() {
        member.close();
        LifeCycle.stop(server);
    }

    @Override
    public void close() {
        stop();
        front.close();
        tunnel.close();
        executor.shutdownNow();
        scheduler.shutdownNow();
    }
}
