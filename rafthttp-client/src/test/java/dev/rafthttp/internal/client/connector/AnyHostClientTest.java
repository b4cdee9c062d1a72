package dev.rafthttp.internal.client.connector;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.sun.net.httpserver.HttpServer;
import com.sun.net.httpserver.HttpsConfigurator;
import com.sun.net.httpserver.HttpsServer;
import dev.rafthttp.fixture.TestCa;
import dev.rafthttp.internal.tls.CertificateCheck;
import dev.rafthttp.internal.tls.TlsMaterial;
import dev.rafthttp.tls.PeerTls;
import java.io.EOFException;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.URI;
import java.net.UnknownHostException;
import java.nio.file.Path;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ExecutionException;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLHandshakeException;
import javax.net.ssl.SSLPeerUnverifiedException;
import javax.net.ssl.SSLSocket;
import org.eclipse.jetty.client.HttpClient;
import org.eclipse.jetty.client.Origin;
import org.eclipse.jetty.client.transport.HttpClientTransportOverHTTP;
import org.eclipse.jetty.io.ClientConnector;
import org.eclipse.jetty.util.SocketAddressResolver;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests host names that etcd accepts but RFC 2396 forbids. All names resolve to a loopback server. */
class AnyHostClientTest {
    private static final byte[] LOOPBACK = {127, 0, 0, 1};

    private final Queue<String> requests = new ConcurrentLinkedQueue<>();
    private HttpServer server;
    private HttpClient http;
    private SSLContext serverTls;

    @TempDir
    private Path directory;

    @AfterEach
    void close() throws Exception {
        if (http != null) {
            http.stop();
        }
        if (server != null) {
            server.stop(0);
        }
    }

    private static InetSocketAddress free() {
        return new InetSocketAddress("127.0.0.1", 0);
    }

    private int start(HttpServer httpServer, AnyHostClient client) throws Exception {
        server = httpServer;
        server.createContext("/", exchange -> {
            requests.add(exchange.getRequestHeaders().getFirst("Host") + " " + exchange.getRequestURI());
            exchange.sendResponseHeaders(204, -1);
            exchange.close();
        });
        server.start();
        http = client;
        SocketAddressResolver loopback = (host, port, context, promise) -> {
            try {
                promise.succeeded(List.of(new InetSocketAddress(InetAddress.getByAddress(host, LOOPBACK), port)));
            } catch (UnknownHostException e) {
                promise.failed(e);
            }
        };
        http.setSocketAddressResolver(loopback);
        http.start();
        return server.getAddress().getPort();
    }

    private int startTls(String certificateHost) throws Exception {
        TestCa ca = new TestCa("ca");
        PeerTls files = ca.mutual(directory, "peer", certificateHost);
        HttpsServer https = HttpsServer.create(free(), 0);
        https.setHttpsConfigurator(new HttpsConfigurator(TlsMaterial.load(files).newContext()));
        TlsMaterial material = TlsMaterial.load(files);
        AnyHostTls tls = new AnyHostTls(false) {
            @Override
            SSLContext newContext(Origin origin, CertificateCheck hostCheck) {
                return material.newContext(hostCheck);
            }
        };
        tls.setSslContext(material.newContext());
        serverTls = material.newContext();
        ClientConnector connector = new ClientConnector();
        connector.setSslContextFactory(tls);
        return start(https, new AnyHostClient(new HttpClientTransportOverHTTP(connector)));
    }

    @ParameterizedTest
    @ValueSource(strings = {"galera_etcd", "node.1", "_", "member-1"})
    void shouldSupportAllHostNamesAcceptedByEtcd(String host) throws Exception {
        int port = start(HttpServer.create(free(), 0), new AnyHostClient(new HttpClientTransportOverHTTP()));

        int status = http.newRequest(URI.create("http://" + host + ":" + port + "/at?first=1"))
                .path("/raft/probing")
                .send()
                .getStatus();
        http.GET("http://" + host + ":" + port + "/whole?query=1");

        assertThat(status).isEqualTo(204);
        assertThat(requests)
                .containsExactly(host + ":" + port + " /raft/probing?first=1", host + ":" + port + " /whole?query=1");
    }

    @ParameterizedTest
    @CsvSource({"galera_etcd, galera_etcd", "a_b.example, *.example", "node.1, node.1", "member, member"})
    void shouldAcceptCertificateWhenHostMatches(String host, String certificateHost) throws Exception {
        int port = startTls(certificateHost);

        assertThat(http.GET("https://" + host + ":" + port + "/").getStatus()).isEqualTo(204);
    }

    @ParameterizedTest
    @CsvSource({"galera_etcd, galera-etcd", "a_b.c.example, *.example", "a_b, *", "node.1, node.2", "member, other"})
    void shouldRejectCertificateWhenHostDiffers(String host, String certificateHost) throws Exception {
        int port = startTls(certificateHost);

        assertThatThrownBy(() -> http.GET("https://" + host + ":" + port + "/"))
                .isInstanceOf(ExecutionException.class)
                .cause()
                // Accept EOFException too, because the client may see the connection close before it sees the handshake
                // failure.
                .isInstanceOfAny(SSLHandshakeException.class, SSLPeerUnverifiedException.class, EOFException.class);
        assertThat(requests).isEmpty();
    }

    @Test
    void shouldFailHandshakeWhenHostWithUnderscoreDoesNotMatchCertificate() throws Exception {
        startTls("other");
        try (ServerSocket impostor =
                serverTls.getServerSocketFactory().createServerSocket(0, 1, InetAddress.getByAddress(LOOPBACK))) {
            http.newRequest("https://galera_etcd:" + impostor.getLocalPort() + "/")
                    .send(result -> {});

            try (SSLSocket socket = (SSLSocket) impostor.accept()) {
                assertThatThrownBy(socket::startHandshake).isInstanceOf(IOException.class);
            }
        }
    }

    @Test
    void shouldNotStoreCookies() throws Exception {
        int port = start(HttpServer.create(free(), 0), new AnyHostClient(new HttpClientTransportOverHTTP()));
        server.createContext("/cookie", exchange -> {
            exchange.getResponseHeaders().add("Set-Cookie", "name=value");
            exchange.sendResponseHeaders(204, -1);
            exchange.close();
        });

        assertThat(http.GET("http://member:" + port + "/cookie").getHeaders().get("Set-Cookie"))
                .isEqualTo("name=value");

        assertThat(http.getHttpCookieStore().all()).isEmpty();
    }
}
