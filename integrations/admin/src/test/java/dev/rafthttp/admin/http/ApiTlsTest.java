package dev.rafthttp.admin.http;

import static dev.rafthttp.fixture.TestCa.certFile;
import static dev.rafthttp.fixture.TestCa.keyFile;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.rafthttp.admin.client.SidecarHttp;
import dev.rafthttp.admin.client.TrustedCa;
import dev.rafthttp.admin.config.TokenFile;
import dev.rafthttp.fixture.TestCa;
import dev.rafthttp.testkit.FreeUrls;
import dev.rafthttp.testkit.Timeouts;
import dev.rafthttp.tls.PeerTls;
import dev.rafthttp.tls.TlsVersion;
import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import javax.net.ssl.SSLSocket;
import org.eclipse.jetty.io.Content;
import org.eclipse.jetty.server.Handler;
import org.eclipse.jetty.server.Request;
import org.eclipse.jetty.server.Response;
import org.eclipse.jetty.util.Callback;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Uses the sidecar client to test an API that requires TLS and a token. */
class ApiTlsTest {
    private static final Optional<String> SECRET = Optional.of("secret");

    private final TestCa ca = new TestCa("ca");
    private final URI url = URI.create("https://" + FreeUrls.next().getAuthority());

    @TempDir
    private Path directory;

    private PeerTls files;
    private ApiServer server;

    @BeforeEach
    void start() throws IOException {
        PeerTls issued = ca.mutual(directory, "node", "127.0.0.1");
        files = PeerTls.builder()
                .certificate(certFile(issued), keyFile(issued))
                .minVersion(TlsVersion.TLS_1_3)
                .build();
        Path token = Files.writeString(directory.resolve("token"), SECRET.orElseThrow());
        server = new ApiServer(
                url, Optional.of(TokenFile.read(token)), Optional.of(files), new Handler.Abstract.NonBlocking() {
                    @Override
                    public boolean handle(Request request, Response response, Callback callback) {
                        Content.Sink.write(response, true, "hello", callback);
                        return true;
                    }
                });
        server.start();
    }

    @AfterEach
    void close() {
        server.close();
    }

    private TrustedCa trusted(TestCa issuer) throws IOException {
        return TrustedCa.read(Files.writeString(directory.resolve("trusted.pem"), issuer.pem()));
    }

    private String getStatus(Optional<String> token, TestCa issuer, Map<String, String> headers) throws Exception {
        try (SidecarHttp http =
                new SidecarHttp(url, token.map(secret -> () -> secret), Optional.of(trusted(issuer)), Timeouts.LONG)) {
            http.start();
            try (InputStream responseBody = http.get("/v1/status", headers)) {
                return new String(responseBody.readAllBytes(), StandardCharsets.UTF_8);
            }
        }
    }

    @Test
    void shouldRespondWhenClientTrustsCaAndSendsToken() throws Exception {
        assertThat(getStatus(SECRET, ca, Map.of())).isEqualTo("hello");
        assertThatThrownBy(() -> getStatus(Optional.empty(), ca, Map.of()))
                .hasMessageContaining("server responded with 401");
    }

    @Test
    void shouldFailHandshakeWhenServerCaIsUntrusted() {
        assertThatThrownBy(() -> getStatus(SECRET, new TestCa("other"), Map.of()))
                .isInstanceOf(IOException.class)
                .hasMessageContaining("was issued by CA \"CN=ca\", which is not trusted");
    }

    @Test
    void shouldRejectOriginWithDifferentScheme() throws Exception {
        assertThat(getStatus(SECRET, ca, Map.of("Origin", "https://" + url.getAuthority())))
                .isEqualTo("hello");
        assertThatThrownBy(() -> getStatus(SECRET, ca, Map.of("Origin", "http://" + url.getAuthority())))
                .hasMessageContaining("server responded with 403");
    }

    @Test
    void shouldReportProblemWhenCertificateDoesNotAllowServerAuthentication() {
        assertThat(server.tlsStatus().expiry()).containsOnlyKeys(certFile(files));

        ca.issueForPurpose("node", "127.0.0.1", false).write(certFile(files), keyFile(files));

        await().untilAsserted(() -> assertThat(server.tlsStatus().problems())
                .singleElement()
                .satisfies(problem -> assertThat(problem.message()).contains("serverAuth")));
    }

    @Test
    void shouldReloadCertificateWhenFilesChange() throws Exception {
        X509Certificate first = serverCertificate();

        ca.mutual(directory, "node", "127.0.0.1");

        await().atMost(Duration.ofSeconds(60)).until(() -> !serverCertificate().equals(first));
        assertThat(getStatus(SECRET, ca, Map.of())).isEqualTo("hello");
    }

    @Test
    void shouldAcceptOnlyNewTokenWhenFileChanges() throws Exception {
        Files.writeString(directory.resolve("token"), "new");

        await().atMost(Duration.ofSeconds(60))
                .untilAsserted(() -> assertThatThrownBy(() -> getStatus(SECRET, ca, Map.of()))
                        .hasMessageContaining("server responded with 401"));
        assertThat(getStatus(Optional.of("new"), ca, Map.of())).isEqualTo("hello");
    }

    @Test
    void shouldRejectClientBelowMinimumTlsVersion() throws IOException {
        try (SSLSocket socket = connect()) {
            socket.setEnabledProtocols(new String[] {"TLSv1.2"});

            assertThatThrownBy(socket::startHandshake).hasMessageContaining("protocol_version");
        }
    }

    private SSLSocket connect() throws IOException {
        return (SSLSocket) trusted(ca).reload().getSocketFactory().createSocket("127.0.0.1", url.getPort());
    }

    private X509Certificate serverCertificate() throws IOException {
        try (SSLSocket socket = connect()) {
            return (X509Certificate) socket.getSession().getPeerCertificates()[0];
        }
    }
}
