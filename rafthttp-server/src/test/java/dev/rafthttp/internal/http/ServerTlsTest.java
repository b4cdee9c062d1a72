package dev.rafthttp.internal.http;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.rafthttp.AccessLimits;
import dev.rafthttp.fixture.TestCa;
import dev.rafthttp.fixture.VirtualScheduler;
import dev.rafthttp.internal.jetty.FallbackPool;
import dev.rafthttp.internal.server.connector.PeerConnectors;
import dev.rafthttp.internal.tls.TlsMaterial;
import dev.rafthttp.internal.tls.TlsReloader;
import dev.rafthttp.testkit.LogLines;
import dev.rafthttp.testkit.RawConnection;
import dev.rafthttp.tls.PeerTls;
import dev.rafthttp.tls.TlsVersion;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetSocketAddress;
import java.net.URI;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyStore;
import java.time.Duration;
import java.util.Arrays;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicLong;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.TrustManagerFactory;
import org.eclipse.jetty.server.Handler;
import org.eclipse.jetty.server.HttpConfiguration;
import org.eclipse.jetty.server.NetworkConnector;
import org.eclipse.jetty.server.Request;
import org.eclipse.jetty.server.Response;
import org.eclipse.jetty.server.Server;
import org.eclipse.jetty.util.Callback;
import org.eclipse.jetty.util.component.LifeCycle;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests TLS negotiation and the handshake timeout. */
class ServerTlsTest {
    private static final String REQUEST = "GET / HTTP/1.1\r\nHost: any\r\n\r\n";

    private final Server jetty = new Server(new FallbackPool("server"));

    /** A fake clock that advances by {@code stepNanos} on every read. */
    private final AtomicLong now = new AtomicLong();

    private volatile long stepNanos;

    private volatile Executor pool = jetty.getThreadPool();
    private final MemberAddresses members = MemberAddresses.none();
    private final TestCa ca = new TestCa("ca");
    private final LogLines failures = LogLines.named("dev.rafthttp.internal.http.HandshakeFailureLog");

    @TempDir
    private Path directory;

    @AfterEach
    void close() {
        LifeCycle.stop(jetty);
        failures.close();
    }

    private int listen(TlsVersion minVersion) throws Exception {
        PeerTls files = ca.mutual(directory, "member", "127.0.0.1").toBuilder()
                .minVersion(minVersion)
                .build();
        TlsReloader reloader = new TlsReloader(files, new VirtualScheduler(), Runnable::run);
        Handler handler = new Handler.Abstract() {
            @Override
            public boolean handle(Request request, Response response, Callback callback) {
                response.setStatus(204);
                callback.succeeded();
                return true;
            }
        };
        PeerConnectors connectors = new PeerConnectors(
                HttpConnections.DEFAULT,
                new UnauthenticatedExecutor(task -> pool.execute(task)),
                members,
                new HttpConfiguration(),
                Duration.ofMinutes(5),
                AccessLimits.DEFAULT,
                Optional.of(reloader),
                () -> now.addAndGet(stepNanos));
        jetty.setHandler(connectors.before(handler));
        NetworkConnector connector = connectors.open(jetty, "127.0.0.1", 0);
        jetty.addConnector(connector);
        jetty.start();
        return connector.getLocalPort();
    }

    private RawConnection client(int port) throws IOException {
        return RawConnection.to(
                url(port),
                TlsMaterial.load(ca.mutual(directory, "client", "127.0.0.1")).newContext());
    }

    private static URI url(int port) {
        return URI.create("https://127.0.0.1:" + port);
    }

    private static int get(RawConnection client) {
        return client.send(REQUEST).status();
    }

    @Test
    void shouldCloseConnectionWhenHandshakeStalls() throws Exception {
        int port = listen(TlsVersion.TLS_1_2);
        try (RawConnection whole = client(port);
                RawConnection silent = RawConnection.to(url(port));
                RawConnection half = RawConnection.to(url(port))) {
            // The record header and first byte of a 512-byte ClientHello.
            half.send(new byte[] {22, 3, 1, 2, 0, 1});
            assertThat(get(whole)).isEqualTo(204);

            stepNanos = AccessLimits.DEFAULT.headerTimeout().toNanos();

            assertThat(silent.isClosedByPeer()).isTrue();
            assertThat(half.isClosedByPeer()).isTrue();
            assertThat(get(whole)).isEqualTo(204);
        }
    }

    @Test
    void shouldNotRespondToClientHelloWhenClientHasClosedConnection() throws Exception {
        int port = listen(TlsVersion.TLS_1_2);
        SSLEngine engine = SSLContext.getDefault().createSSLEngine();
        engine.setUseClientMode(true);
        ByteBuffer hello = ByteBuffer.allocate(engine.getSession().getPacketBufferSize());
        engine.wrap(ByteBuffer.allocate(0), hello);
        CompletableFuture<Void> clientGone = new CompletableFuture<>();
        pool = task -> clientGone.thenRunAsync(task, jetty.getThreadPool());

        try (RawConnection gone = RawConnection.to(url(port))) {
            gone.send(Arrays.copyOf(hello.array(), hello.position())).endOutput();
            clientGone.complete(null);

            // A handshake record begins with 22, and an alert with 21.
            assertThat(gone.rest()).doesNotStartWith("\026");
        }
    }

    @Test
    void shouldPrioritizeAddressOnlyAfterAcceptingItsCertificate() throws Exception {
        int port = listen(TlsVersion.TLS_1_2);
        InetSocketAddress loopback = new InetSocketAddress("127.0.0.1", 1);
        PeerTls foreign = new TestCa("other").mutual(directory, "foreign", "127.0.0.1");
        Files.writeString(foreign.trustedCaFile().orElseThrow(), ca.pem());
        try (RawConnection client =
                RawConnection.to(url(port), TlsMaterial.load(foreign).newContext())) {
            assertThatThrownBy(() -> get(client)).isInstanceOf(UncheckedIOException.class);
        }
        assertThat(members.classify(loopback).isMember()).isFalse();

        try (RawConnection client = client(port)) {
            assertThat(get(client)).isEqualTo(204);
        }

        assertThat(members.classify(loopback).isMember()).isTrue();
    }

    @Test
    void shouldFallBackToHttp1WhenClientOffersHttp2() throws Exception {
        try (RawConnection client = client(listen(TlsVersion.TLS_1_2))) {
            SSLParameters parameters = client.tls().getSSLParameters();
            parameters.setApplicationProtocols(new String[] {"h2", "http/1.1"});
            client.tls().setSSLParameters(parameters);

            assertThat(get(client)).isEqualTo(204);
            assertThat(client.tls().getApplicationProtocol()).isEmpty();
        }
    }

    @Test
    void shouldRejectVersionBelowMinimum() throws Exception {
        int port = listen(TlsVersion.TLS_1_3);
        try (RawConnection old = client(port);
                RawConnection current = client(port)) {
            old.tls().setEnabledProtocols(new String[] {"TLSv1.2"});

            assertThatThrownBy(() -> get(old)).isInstanceOf(UncheckedIOException.class);
            assertThat(get(current)).isEqualTo(204);
            assertThat(current.tls().getSession().getProtocol()).isEqualTo("TLSv1.3");
        }
    }

    @Test
    void shouldRejectClientWithoutCertificate() throws Exception {
        int port = listen(TlsVersion.TLS_1_2);
        KeyStore trusted = KeyStore.getInstance("JKS");
        trusted.load(null, null);
        trusted.setCertificateEntry("ca", ca.certificate());
        TrustManagerFactory trust = TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
        trust.init(trusted);
        SSLContext anonymous = SSLContext.getInstance("TLS");
        anonymous.init(null, trust.getTrustManagers(), null);

        try (RawConnection client = RawConnection.to(url(port), anonymous)) {
            assertThatThrownBy(() -> get(client)).isInstanceOf(UncheckedIOException.class);
        }

        await().untilAsserted(() -> assertThat(failures.warnings())
                .singleElement()
                .asString()
                .contains("no client certificate from a trusted CA"));
    }
}
