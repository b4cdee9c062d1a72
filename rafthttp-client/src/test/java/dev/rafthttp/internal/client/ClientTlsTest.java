package dev.rafthttp.internal.client;

import static dev.rafthttp.fixture.TestCa.certFile;
import static dev.rafthttp.fixture.TestCa.keyFile;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.sun.net.httpserver.HttpsConfigurator;
import com.sun.net.httpserver.HttpsExchange;
import com.sun.net.httpserver.HttpsParameters;
import com.sun.net.httpserver.HttpsServer;
import dev.rafthttp.MemberId;
import dev.rafthttp.fixture.ManualRepeats;
import dev.rafthttp.fixture.TestCa;
import dev.rafthttp.fixture.TestCa.Issued;
import dev.rafthttp.internal.client.connector.ClientTls;
import dev.rafthttp.internal.jetty.TransportRuntime;
import dev.rafthttp.internal.tls.TlsMaterial;
import dev.rafthttp.internal.tls.TlsReloader;
import dev.rafthttp.testkit.LogLines;
import dev.rafthttp.tls.MemberBinding;
import dev.rafthttp.tls.PeerTls;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.cert.Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import javax.net.ssl.SSLHandshakeException;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLServerSocket;
import javax.net.ssl.SSLSocket;
import org.eclipse.jetty.client.Request;
import org.eclipse.jetty.http.HttpHeader;
import org.eclipse.jetty.util.Promise;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests client certificates and server verification, including after TLS reloads. */
class ClientTlsTest {
    private final ManualRepeats repeats = new ManualRepeats();
    private final ExecutorService executor = Executors.newCachedThreadPool();
    private final TestCa ca = new TestCa("ca");
    private final Queue<Certificate> presented = new ConcurrentLinkedQueue<>();
    private final LogLines reloads = LogLines.of(TlsReloader.class);

    @TempDir
    private Path directory;

    private PeerTls files;
    private HttpsServer peer;
    private TransportRuntime runtime;
    private PeerHttpClient clients;

    @BeforeEach
    void start() throws Exception {
        files = ca.mutual(directory, "member", "127.0.0.1");
        peer = HttpsServer.create(new InetSocketAddress("127.0.0.1", 0), 0);
        peer.setHttpsConfigurator(
                new HttpsConfigurator(TlsMaterial.load(ca.mutual(directory, "peer", "127.0.0.1"))
                        .newContext()) {
                    @Override
                    public void configure(HttpsParameters parameters) {
                        SSLParameters mutualTls = getSSLContext().getDefaultSSLParameters();
                        mutualTls.setNeedClientAuth(true);
                        parameters.setSSLParameters(mutualTls);
                    }
                });
        peer.createContext("/", exchange -> {
            presented.add(((HttpsExchange) exchange).getSSLSession().getPeerCertificates()[0]);
            exchange.sendResponseHeaders(204, -1);
            exchange.close();
        });
        peer.start();
        startClients(files);
    }

    private void startClients(PeerTls tls) throws Exception {
        runtime = Transports.runtime(repeats.build(Transports.config().tls(tls)));
        clients = new PeerHttpClient(runtime);
        runtime.start();
        clients.start();
    }

    @AfterEach
    void close() throws Exception {
        clients.stop();
        runtime.close();
        repeats.close();
        peer.stop(0);
        executor.shutdown();
        reloads.close();
    }

    /** Sends a request on a new connection. */
    private int sendOnNewConnection(String host) throws Exception {
        return clients.jetty()
                .newRequest("https://" + host + ":" + peer.getAddress().getPort())
                .tag(Transports.REMOTE)
                .headers(fields -> fields.put(HttpHeader.CONNECTION, "close"))
                .send()
                .getStatus();
    }

    /** Sends a request on a pooled connection, as the transport does. */
    private int sendOnPooledConnection() throws Exception {
        return clients.jetty()
                .newRequest("https://127.0.0.1:" + peer.getAddress().getPort())
                .tag(Transports.REMOTE)
                .send()
                .getStatus();
    }

    private Certificate own() throws Exception {
        return TlsMaterial.load(files).certificate();
    }

    @Test
    void shouldPresentNewCertificateAfterReload() throws Exception {
        Certificate first = own();
        assertThat(sendOnNewConnection("127.0.0.1")).isEqualTo(204);

        ca.mutual(directory, "member", "127.0.0.1");
        repeats.run();

        assertThat(sendOnNewConnection("127.0.0.1")).isEqualTo(204);
        assertThat(presented).containsExactly(first, own());
        assertThat(first).isNotEqualTo(own());
    }

    private @Nullable Object certificatesAt(String url) {
        return ClientTls.certificates(clients.jetty(), URI.create(url), Transports.REMOTE);
    }

    @Test
    void shouldReportSameCertificatesForAllUrlsOfPeer() {
        assertThat(certificatesAt("https://a:2380")).isNotNull().isEqualTo(certificatesAt("https://b:2380"));
    }

    @Test
    void shouldReportChangeOnceWhenPeerAlternatesCertificatesOfSameAge() throws Exception {
        Instant from = Instant.now().minusSeconds(60);
        List<HttpsConfigurator> servers = new ArrayList<>();
        for (String name : List.of("first", "second")) {
            PeerTls tls = ca.mutual(directory, name, "127.0.0.1");
            Issued issued = ca.issueValid(name, "127.0.0.1", from, from.plusSeconds(3600));
            Files.writeString(certFile(tls), issued.certificatePem());
            Files.writeString(keyFile(tls), issued.keyPem());
            servers.add(new HttpsConfigurator(TlsMaterial.load(tls).newContext()));
        }
        List<@Nullable Object> reported = new ArrayList<>();

        for (int i = 0; i < 4; i++) {
            peer.stop(0);
            peer = HttpsServer.create(new InetSocketAddress("127.0.0.1", 0), 0);
            peer.setHttpsConfigurator(servers.get(i % 2));
            peer.start();
            assertThat(sendOnNewConnection("127.0.0.1")).isEqualTo(404);
            reported.add(certificatesAt("https://127.0.0.1:2380"));
        }

        assertThat(reported.subList(1, 4)).containsOnly(reported.get(1)).doesNotContain(reported.get(0));
    }

    @Test
    void shouldNotReuseConnectionWhenCertificateChanges() throws Exception {
        Certificate first = own();
        assertThat(sendOnPooledConnection()).isEqualTo(204);
        assertThat(sendOnPooledConnection()).isEqualTo(204);

        ca.mutual(directory, "member", "127.0.0.1");
        repeats.run();

        assertThat(sendOnPooledConnection()).isEqualTo(204);
        assertThat(presented).containsExactly(first, first, own());
    }

    @Test
    void shouldRejectPeerWhenTrustedCaIsReplaced() throws Exception {
        assertThat(sendOnNewConnection("127.0.0.1")).isEqualTo(204);

        Files.writeString(files.trustedCaFile().orElseThrow(), new TestCa("other").pem());
        repeats.run();

        assertThatThrownBy(() -> sendOnNewConnection("127.0.0.1"))
                .isInstanceOf(ExecutionException.class)
                .cause()
                .isInstanceOf(SSLHandshakeException.class)
                .hasMessageContaining("was issued by CA \"CN=ca\", which is not trusted");
    }

    @Test
    void shouldRejectPeerWhenCertificateHostDiffers() {
        assertThatThrownBy(() -> sendOnNewConnection("localhost"))
                .isInstanceOf(ExecutionException.class)
                .cause()
                .isInstanceOf(SSLHandshakeException.class)
                .hasMessageContaining("localhost");
    }

    /** etcd offers only h2 in ALPN, and aborts the handshake if the client requests a different protocol. */
    @Test
    void shouldNotOfferAlpnProtocols() throws Exception {
        try (SSLServerSocket server = (SSLServerSocket) TlsMaterial.load(files)
                .newContext()
                .getServerSocketFactory()
                .createServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            CompletableFuture<List<String>> offeredProtocols = new CompletableFuture<>();
            SSLParameters parameters = server.getSSLParameters();
            parameters.setApplicationProtocols(new String[] {"h2"});
            server.setSSLParameters(parameters);
            executor.execute(() -> {
                try (SSLSocket socket = (SSLSocket) server.accept()) {
                    socket.setHandshakeApplicationProtocolSelector((any, protocols) -> {
                        offeredProtocols.complete(protocols);
                        return "";
                    });
                    socket.startHandshake();
                    offeredProtocols.complete(List.of());
                } catch (IOException e) {
                    offeredProtocols.completeExceptionally(e);
                }
            });

            assertThatThrownBy(() -> clients.jetty()
                            .newRequest("https://127.0.0.1:" + server.getLocalPort())
                            .tag(Transports.REMOTE)
                            .send())
                    .isInstanceOf(ExecutionException.class);

            assertThat(offeredProtocols).succeedsWithin(Duration.ofSeconds(30)).isEqualTo(List.of());
        }
    }

    /** etcd logs a warning if a connection is closed before its handshake. */
    @Test
    void shouldCompleteHandshakeOnUnusedConnection() throws Exception {
        try (SSLServerSocket server = (SSLServerSocket) TlsMaterial.load(files)
                .newContext()
                .getServerSocketFactory()
                .createServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            CompletableFuture<String> protocol = new CompletableFuture<>();
            executor.execute(() -> {
                try (SSLSocket socket = (SSLSocket) server.accept()) {
                    socket.startHandshake();
                    protocol.complete(socket.getSession().getProtocol());
                } catch (IOException e) {
                    protocol.completeExceptionally(e);
                }
            });
            Request unsent = clients.jetty()
                    .newRequest("https://127.0.0.1:" + server.getLocalPort())
                    .tag(Transports.REMOTE);

            clients.jetty().resolveDestination(unsent).newConnection(Promise.noop());

            assertThat(protocol).succeedsWithin(Duration.ofSeconds(30)).isEqualTo("TLSv1.3");
        }
    }

    /** The second dial must not resume the first TLS session, because resumption skips the SPIFFE ID check. */
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void shouldFailHandshakeWhenSpiffeIdDiffers(boolean hasSession) throws Exception {
        PeerTls otherFiles = ca.mutual(directory, "other", "127.0.0.1");
        Issued workload = ca.issueForUri("spiffe://cluster/c3");
        Files.writeString(certFile(otherFiles), workload.certificatePem());
        Files.writeString(keyFile(otherFiles), workload.keyPem());
        clients.stop();
        PeerTls bound = files.toBuilder()
                .binding(MemberBinding.byName("spiffe://cluster/{id}"))
                .build();
        runtime.close();
        startClients(bound);

        try (ScriptedPeer other =
                ScriptedPeer.listening(TlsMaterial.load(otherFiles).newContext().getServerSocketFactory())) {
            if (hasSession) {
                Request validRequest = clients.jetty().newRequest(other.url()).tag(MemberId.parse("c3"));
                assertThat(validRequest
                                .headers(fields -> fields.put(HttpHeader.CONNECTION, "close"))
                                .send()
                                .getStatus())
                        .isEqualTo(404);
            }

            assertThatThrownBy(() -> clients.jetty()
                            .newRequest(other.url())
                            .path("/raft/probing")
                            .tag(Transports.REMOTE)
                            .send())
                    .hasMessageContaining("member b2");

            await().until(() -> other.open() == 0);
            assertThat(other.handshakes()).isEqualTo(hasSession ? 1 : 0);
            assertThat(other.requests(ScriptedPeer.PROBE)).isEmpty();
        }
    }
}
