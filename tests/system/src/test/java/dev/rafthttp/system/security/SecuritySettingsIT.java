package dev.rafthttp.system.security;

import static dev.rafthttp.fixture.TestCa.certFile;
import static dev.rafthttp.fixture.TestCa.keyFile;
import static dev.rafthttp.relay.fixture.Relays.A;
import static dev.rafthttp.relay.fixture.Relays.B;
import static dev.rafthttp.relay.fixture.Relays.C;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import dev.rafthttp.AccessLimits;
import dev.rafthttp.Dialect;
import dev.rafthttp.admin.config.TransportSettings;
import dev.rafthttp.fixture.RecordingCallback;
import dev.rafthttp.fixture.TestCa;
import dev.rafthttp.internal.tls.TlsMaterial;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.raftpb.MessageType;
import dev.rafthttp.raftpb.Snapshot;
import dev.rafthttp.raftpb.SnapshotMetadata;
import dev.rafthttp.relay.Relay;
import dev.rafthttp.relay.fixture.Relays;
import dev.rafthttp.relay.proxy.Topology;
import dev.rafthttp.spi.FileSnapshotStore;
import dev.rafthttp.testkit.FreeUrls;
import dev.rafthttp.tls.AllowedPeers;
import dev.rafthttp.tls.MemberBinding;
import dev.rafthttp.tls.PeerTls;
import dev.rafthttp.tls.TlsVersion;
import dev.rafthttp.transport.JettyRaftTransport;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;
import javax.net.ssl.SSLContext;
import org.eclipse.jetty.ee11.servlet.ServletContextHandler;
import org.eclipse.jetty.server.Server;
import org.eclipse.jetty.server.ServerConnector;
import org.eclipse.jetty.util.ssl.SslContextFactory;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Verifies that each security setting is either enforced on every endpoint and server type, or rejected as unsupported.
 * Member a enables all settings, and each client violates exactly one. The valid client serves as a control.
 */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class SecuritySettingsIT {
    private static final int MAX_MESSAGE_BYTES = 4096;
    private static final Duration TIMEOUT = Duration.ofSeconds(60);
    private static final String UNREACHABLE_URL = "https://127.0.0.1:1";

    private enum Host {
        OWN_SERVER,
        /** The application's connector trusts extra CAs, accepts TLS 1.2, and makes client certificates optional. */
        MOUNTED_ON_LAX_SERVER,
        RELAY_FRONTEND,
        RELAY_UPLINK,
        CONTEXT_ON_OWN_SERVER,
        /** The application's connector uses the transport's SSLContext, but makes client certificates optional. */
        CONTEXT_MOUNTED,

        // This configuration and the following ones cannot enforce the TLS settings, so they must reject all clients.
        MOUNTED_WITHOUT_TLS,
        SERVER_TLS_MOUNTED_WITHOUT_TLS,
        CONTEXT_MOUNTED_WITHOUT_TLS,
        CONTEXT_MOUNTED_ON_LAX_SERVER;

        boolean acceptsClients() {
            return compareTo(MOUNTED_WITHOUT_TLS) < 0;
        }

        boolean supports(RequestType type) {
            return switch (this) {
                case RELAY_FRONTEND ->
                    type == RequestType.POST || type == RequestType.SNAPSHOT || type == RequestType.PULL_STREAM;
                case RELAY_UPLINK -> type != RequestType.PULL_STREAM;
                default -> true;
            };
        }

        boolean mustReject(Client client) {
            if (!acceptsClients()) {
                return client == Client.VALID || client == Client.OTHER_CA;
            }
            return this == CONTEXT_ON_OWN_SERVER || this == CONTEXT_MOUNTED
                    ? client == Client.NO_CERTIFICATE || client == Client.OTHER_CA || client == Client.OTHER_MEMBER
                    : client != Client.VALID;
        }
    }

    private enum Client {
        VALID,
        NO_CERTIFICATE,
        OTHER_CA,
        REVOKED,
        NAME_NOT_ALLOWED,
        OTHER_MEMBER,
        OLD_VERSION
    }

    private final RecordingCallback raft = new RecordingCallback();
    private final Map<Host, URI> urls = new EnumMap<>(Host.class);
    private final Map<Client, SSLContext> contexts = new EnumMap<>(Client.class);
    private final Deque<AutoCloseable> running = new ArrayDeque<>();
    private final AtomicLong indexes = new AtomicLong();

    private Path directory;
    private PeerTls own;
    private PeerTls strict;
    private SSLContext lax;

    @BeforeAll
    void issueCertificates(@TempDir Path temporary) throws IOException {
        directory = temporary;
        TestCa ca = new TestCa("ca");
        TestCa other = new TestCa("other");
        Path both = Files.writeString(directory.resolve("both.pem"), ca.pem() + other.pem());
        own = ca.mutual(directory, "own", "127.0.0.1");
        PeerTls valid = ca.mutual(directory, "valid", "127.0.0.1");
        PeerTls revoked = ca.mutual(directory, "revoked", "127.0.0.1");
        Path crl = Files.writeString(
                directory.resolve("crl.pem"),
                TestCa.pem(ca.revoke(TlsMaterial.load(revoked).certificate())));
        strict = own.toBuilder()
                .crl(crl)
                .allowedPeers(AllowedPeers.ofCommonNames("own", "valid", "revoked", "foreign", "elsewhere"))
                .minVersion(TlsVersion.TLS_1_3)
                .build();
        lax = context(own, both);
        contexts.put(Client.VALID, context(valid, both));
        contexts.put(
                Client.NO_CERTIFICATE, TlsMaterial.load(PeerTls.trustOnly(both)).newContext());
        contexts.put(Client.OTHER_CA, context(other.mutual(directory, "foreign", "127.0.0.1"), both));
        contexts.put(Client.REVOKED, context(revoked, both));
        contexts.put(Client.NAME_NOT_ALLOWED, context(ca.mutual(directory, "service", "127.0.0.1"), both));
        contexts.put(Client.OTHER_MEMBER, context(ca.mutual(directory, "elsewhere", "127.0.0.9"), both));
        contexts.put(Client.OLD_VERSION, context(valid, both));
    }

    private static SSLContext context(PeerTls files, Path trusted) throws IOException {
        return TlsMaterial.load(files.toBuilder().trustedCa(trusted).build()).newContext();
    }

    @AfterAll
    void close() throws Exception {
        for (AutoCloseable each : running) {
            each.close();
        }
    }

    private static Stream<Arguments> hostsAndRequestTypes() {
        return Stream.of(Host.values())
                .flatMap(host ->
                        Stream.of(RequestType.values()).filter(host::supports).map(type -> Arguments.of(host, type)));
    }

    static Stream<Arguments> violations() {
        return hostsAndRequestTypes()
                .map(Arguments::get)
                .flatMap(pair -> Stream.of(Client.values())
                        .filter(((Host) pair[0])::mustReject)
                        .map(client -> Arguments.of(pair[0], pair[1], client)));
    }

    static Stream<Arguments> allowedRequests() {
        return hostsAndRequestTypes().filter(pair -> ((Host) pair.get()[0]).acceptsClients());
    }

    @ParameterizedTest
    @MethodSource("violations")
    void shouldRejectClientViolatingSecuritySetting(Host host, RequestType type, Client client) throws Exception {
        Message message = message(type, 0);

        assertThat(type.deliver(peer(host, type, client), message)).isIn(412, RawPeer.DISCONNECTED);

        assertThat(raft.processed()).doesNotContain(message);
    }

    @ParameterizedTest
    @MethodSource("allowedRequests")
    void shouldAcceptValidClientAndEnforceMessageLimit(Host host, RequestType type) throws Exception {
        RawPeer peer = peer(host, type, Client.VALID);
        if (type == RequestType.PULL_STREAM) {
            await().atMost(TIMEOUT).until(() -> type.deliver(peer, message(type, 0)) == 200);
            return;
        }
        deliver(peer, type);
        Message oversized = message(type, MAX_MESSAGE_BYTES);

        type.deliver(peer, oversized);

        deliver(peer, type);
        assertThat(raft.processed()).doesNotContain(oversized);
    }

    /**
     * Sends messages until one arrives, because a relay accepts a stream only after the target member has connected.
     */
    private void deliver(RawPeer peer, RequestType type) {
        long before = indexes.get();
        await().atMost(TIMEOUT).until(() -> {
            type.deliver(peer, message(type, 0));
            return raft.processed().stream().anyMatch(message -> message.getCommit() > before);
        });
    }

    @Test
    void shouldRejectUnenforceableSettings() {
        PeerTls serverOnly = PeerTls.builder()
                .certificate(certFile(own), keyFile(own))
                .allowUnauthenticatedClients()
                .build();
        JettyRaftTransport.Builder builder = JettyRaftTransport.builder(A, Relays.CLUSTER);

        assertThatThrownBy(() -> builder.tls(serverOnly.toBuilder()
                        .crl(strict.crlFile().orElseThrow())
                        .build()))
                .hasMessageContaining("requires client certificate authentication");
        assertThatThrownBy(() -> builder.tls(serverOnly.toBuilder()
                        .binding(MemberBinding.byName("CN={id}"))
                        .build()))
                .hasMessageContaining("requires client certificate authentication");
        assertThatThrownBy(() -> builder.dialTls(own))
                .hasMessageContaining("cannot require client certificates with dialTls");

        builder.accessLimits(AccessLimits.DEFAULT.withConnections(16));
        assertThatThrownBy(() -> builder.build(raft)).hasMessageContaining("without a listen address");
        try (JettyRaftTransport limited = builder.listen("127.0.0.1", 0).build(raft)) {
            assertThatThrownBy(() -> limited.mountOn(new ServletContextHandler("/")))
                    .hasMessageContaining("cannot enforce connection limits in the application's server");
        }
    }

    private Message message(RequestType type, int padding) {
        long index = indexes.incrementAndGet();
        Message.Builder message = Message.newBuilder()
                .setType(MessageType.MsgHeartbeat)
                .setFrom(B.value())
                .setTo(A.value())
                .setTerm(1)
                .setCommit(index)
                .setContext(ByteString.copyFrom(new byte[padding]));
        if (type == RequestType.SNAPSHOT || type == RequestType.UPLOAD) {
            SnapshotMetadata.Builder metadata =
                    SnapshotMetadata.newBuilder().setTerm(1).setIndex(index);
            message.setType(MessageType.MsgSnap)
                    .setSnapshot(Snapshot.newBuilder().setMetadata(metadata));
        }
        return message.build();
    }

    /** Returns peer c for pull streams and peer b for all other requests. */
    private RawPeer peer(Host host, RequestType type, Client client) throws Exception {
        if (!urls.containsKey(host)) {
            urls.put(host, start(host));
        }
        return new RawPeer(
                type == RequestType.PULL_STREAM ? C : B,
                urls.get(host),
                contexts.get(client),
                client == Client.OLD_VERSION ? "TLSv1.2" : "TLSv1.3");
    }

    private URI start(Host host) throws Exception {
        SSLContext context = TlsMaterial.load(own).newContext();
        return switch (host) {
            case OWN_SERVER -> listen(member().tls(strict));
            case MOUNTED_ON_LAX_SERVER -> mount(member().tls(strict), Optional.of(lax));
            case RELAY_FRONTEND -> relay(false);
            case RELAY_UPLINK -> relay(true);
            case CONTEXT_ON_OWN_SERVER -> listen(member().sslContext(context, true));
            case CONTEXT_MOUNTED -> mount(member().sslContext(context, true), Optional.of(context));
            case MOUNTED_WITHOUT_TLS -> mount(member().tls(strict), Optional.empty());
            case SERVER_TLS_MOUNTED_WITHOUT_TLS ->
                mount(
                        member().tls(PeerTls.builder()
                                .certificate(certFile(own), keyFile(own))
                                .allowUnauthenticatedClients()
                                .build()),
                        Optional.empty());
            case CONTEXT_MOUNTED_WITHOUT_TLS -> mount(member().sslContext(context, true), Optional.empty());
            case CONTEXT_MOUNTED_ON_LAX_SERVER -> mount(member().sslContext(context, true), Optional.of(lax));
        };
    }

    private JettyRaftTransport.Builder member() {
        return JettyRaftTransport.builder(A, Relays.CLUSTER)
                .maxMessageBytes(MAX_MESSAGE_BYTES)
                .unreachableTimeout(TIMEOUT)
                .peer(B, UNREACHABLE_URL);
    }

    private JettyRaftTransport started(JettyRaftTransport.Builder builder) throws IOException {
        JettyRaftTransport transport = builder.snapshotReceiver(
                        new FileSnapshotStore(Files.createTempDirectory(directory, "a")))
                .build(raft);
        running.push(transport);
        transport.start();
        return transport;
    }

    private URI listen(JettyRaftTransport.Builder builder) throws IOException {
        JettyRaftTransport transport = started(builder.listen("127.0.0.1", 0));
        transport.addPeer(C, List.of(URI.create(UNREACHABLE_URL)), Dialect.ETCD);
        return transport.urls().get(0);
    }

    private URI mount(JettyRaftTransport.Builder builder, Optional<SSLContext> context) throws Exception {
        JettyRaftTransport transport = started(builder);
        transport.addPeer(C, List.of(URI.create(UNREACHABLE_URL)), Dialect.ETCD);
        Server server = new Server();
        SslContextFactory.Server tls = new SslContextFactory.Server();
        tls.setWantClientAuth(true);
        context.ifPresent(tls::setSslContext);
        ServerConnector connector =
                context.isPresent() ? new ServerConnector(server, 0, 1, tls) : new ServerConnector(server, 0, 1);
        connector.setHost("127.0.0.1");
        server.addConnector(connector);
        ServletContextHandler servlets = new ServletContextHandler("/");
        transport.mountOn(servlets);
        transport.mountEtcdPathsOn(servlets);
        server.setHandler(servlets);
        running.push(server::stop);
        server.start();
        return URI.create((context.isPresent() ? "https" : "http") + "://127.0.0.1:" + connector.getLocalPort());
    }

    /** Starts a relay that enforces the settings, in front of a member that only requires mutual TLS. */
    private URI relay(boolean isUplink) throws IOException {
        URI frontendOfA = freeUrl();
        URI frontendOfB = freeUrl();
        URI frontendOfC = freeUrl();
        URI uplink = freeUrl();
        JettyRaftTransport member = started(JettyRaftTransport.builder(A, Relays.CLUSTER)
                .tls(own)
                .unreachableTimeout(TIMEOUT)
                .peerDialect(Dialect.ETCD)
                .peer(B, frontendOfB.toString())
                .peer(C, frontendOfC.toString())
                .listen("127.0.0.1", 0));
        Relay relay = new Relay(Relays.options(
                new Topology(
                        Relays.CLUSTER,
                        Optional.of(A).filter(any -> isUplink),
                        Optional.of(uplink).filter(any -> isUplink),
                        Optional.of(strict)),
                TransportSettings.DEFAULT.with(
                        builder -> builder.maxMessageBytes(MAX_MESSAGE_BYTES).unreachableTimeout(TIMEOUT)),
                Relays.member(A, frontendOfA, member.urls().get(0)),
                Relays.member(B, frontendOfB, URI.create(UNREACHABLE_URL)),
                Relays.member(C, frontendOfC, freeUrl())));
        running.push(relay);
        relay.start();
        return isUplink ? uplink : frontendOfA;
    }

    private static URI freeUrl() {
        return URI.create("https://127.0.0.1:" + FreeUrls.next().getPort());
    }
}
