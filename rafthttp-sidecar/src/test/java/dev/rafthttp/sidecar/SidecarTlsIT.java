package dev.rafthttp.sidecar;

import static dev.rafthttp.fixture.TestCa.certFile;
import static dev.rafthttp.fixture.TestCa.keyFile;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.gson.JsonObject;
import dev.rafthttp.fixture.TestCa;
import dev.rafthttp.internal.tls.TlsMaterial;
import dev.rafthttp.session.Member;
import dev.rafthttp.sidecar.fixture.SidecarPair;
import dev.rafthttp.sidecar.fixture.Sidecars;
import dev.rafthttp.sidecar.fixture.TestNode;
import dev.rafthttp.testkit.LogLines;
import dev.rafthttp.tls.PeerTls;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Files;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.Optional;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLSocket;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests two sidecars connected over TLS. */
class SidecarTlsIT extends SidecarPair {
    private final TestCa ca = new TestCa("ca");
    private final URI secureA = secure(peerA);
    private final URI secureB = secure(peerB);
    private final LogLines handshakes = LogLines.named("dev.rafthttp.internal.http.HandshakeFailureLog");
    private final LogLines reloads = LogLines.named("dev.rafthttp.internal.tls.TlsReloader");
    private final LogLines outages = LogLines.named("dev.rafthttp.internal.health.OutageLog");
    private PeerTls filesA;

    @BeforeEach
    void issue() {
        filesA = ca.mutual(directory, "a", "127.0.0.1");
    }

    @AfterEach
    void closeLogs() {
        handshakes.close();
        reloads.close();
        outages.close();
    }

    private static URI secure(URI url) {
        return URI.create("https://" + url.getAuthority());
    }

    private void startA() throws IOException {
        a(Sidecars.withTls(
                Sidecars.options(Sidecars.A, secureA, Sidecars.B, secureB, nodeA, directory, Optional.empty()),
                filesA));
    }

    private void startB(PeerTls files) throws IOException {
        b(Sidecars.withTls(
                Sidecars.options(Sidecars.B, secureB, Sidecars.A, secureA, nodeB, directory, Optional.empty()), files));
    }

    private JsonObject peerOfA() throws Exception {
        return json(get(nodeA.resolve("/v1/status")))
                .getAsJsonArray("peers")
                .get(0)
                .getAsJsonObject();
    }

    @Test
    void shouldDeliverMessagesOverMutualTls() throws Exception {
        startA();
        startB(ca.mutual(directory, "b", "127.0.0.1"));
        awaitStreams();
        TestNode in = receiver();

        send(1, 1000);

        for (long index = 1; index <= 1000; index++) {
            assertThat(in.nextMessage()).isEqualTo(Sidecars.message(index));
        }
        assertThat(peerOfA().getAsJsonArray("urls").get(0).getAsString()).isEqualTo(secureB.toString());
        // Tolerate handshake timeouts, which can occur on a busy machine.
        assertThat(handshakes.warnings())
                .allMatch(line -> line.contains("client closed the connection") || line.contains("timed out"));
    }

    @Test
    void shouldDialWithTlsWhenListenerIsPlaintext() throws Exception {
        PeerTls ofB = ca.mutual(directory, "b", "127.0.0.1");
        a(Sidecars.withTls(
                Sidecars.options(Sidecars.A, peerA, Sidecars.B, secureB, nodeA, directory, Optional.empty()),
                PeerTls.trustOnly(ofB.trustedCaFile().orElseThrow())));
        b(Sidecars.withTls(
                Sidecars.options(Sidecars.B, secureB, Sidecars.A, peerA, nodeB, directory, Optional.empty()),
                PeerTls.builder()
                        .certificate(certFile(ofB), keyFile(ofB))
                        .allowUnauthenticatedClients()
                        .build()));

        awaitStreams(nodeA);
        awaitStreams(nodeB);
        sendUntilReceived(1);
    }

    @Test
    void shouldAcceptHttpsUrlsWhenPeerIsUpdated() throws Exception {
        startA();
        startB(ca.mutual(directory, "b", "127.0.0.1"));

        assertThat(sender().setMembers(TestNode.member(
                        Sidecars.B, Member.Status.STATUS_VOTER, URI.create("https://127.0.0.1:9"), secureB)))
                .isEmpty();

        awaitStreams();
        assertThat(get(nodeA.resolve("/v1/status")).body()).contains("https://127.0.0.1:9");
    }

    @Test
    void shouldRejectClientCertificateFromUntrustedCa() throws Exception {
        startA();
        // The client trusts the sidecar's CA, so a handshake failure can only mean that the sidecar rejected the
        // client's certificate.
        PeerTls untrusted = new TestCa("other").mutual(directory, "untrusted", "127.0.0.1");
        SSLContext context = TlsMaterial.load(PeerTls.mutual(
                        certFile(untrusted),
                        keyFile(untrusted),
                        filesA.trustedCaFile().orElseThrow()))
                .newContext();
        HttpRequest request =
                HttpRequest.newBuilder(secureA.resolve("/raft/probing")).build();

        assertThat(statusOf(context, request)).isEmpty();
        assertThat(statusOf(TlsMaterial.load(filesA).newContext(), request)).contains(200);

        await().untilAsserted(() -> assertThat(handshakes.warnings())
                .anySatisfy(line -> assertThat(line).contains("was issued by CA \"CN=other\", which is not trusted")));
    }

    @Test
    void shouldCountImpersonationAttempts() throws Exception {
        startA();
        SSLContext other =
                TlsMaterial.load(ca.mutual(directory, "other", "192.0.2.9")).newContext();
        HttpRequest request = HttpRequest.newBuilder(secureA.resolve("/raft"))
                .header("X-Server-From", "b")
                .header("X-Etcd-Cluster-ID", "cafe")
                .header("X-Server-Version", "3.6.0")
                .POST(BodyPublishers.noBody())
                .build();
        assertThat(peerOfA().get("impersonated").getAsLong()).isZero();

        assertThat(statusOf(other, request)).contains(412);
        assertThat(statusOf(other, request)).contains(412);

        assertThat(peerOfA().get("impersonated").getAsLong()).isEqualTo(2);
    }

    /** Returns the response status, or empty if the request fails. */
    private static Optional<Integer> statusOf(SSLContext context, HttpRequest request) throws InterruptedException {
        try {
            HttpResponse<Void> response =
                    HttpClient.newBuilder().sslContext(context).build().send(request, BodyHandlers.discarding());
            return Optional.of(response.statusCode());
        } catch (IOException rejected) {
            return Optional.empty();
        }
    }

    @Test
    void shouldReloadCertificateWithoutClosingStreams() throws Exception {
        startA();
        startB(ca.mutual(directory, "b", "127.0.0.1"));
        awaitStreams();
        TestNode in = receiver();
        send(1, 1);
        assertThat(in.nextMessage()).isEqualTo(Sidecars.message(1));

        var warningsAtStart = List.copyOf(outages.warnings());
        String subject = "CN=renewed";
        TestCa.Issued renewed = ca.issue("renewed", "127.0.0.1");
        Files.writeString(certFile(filesA), renewed.certificatePem());
        Files.writeString(keyFile(filesA), renewed.keyPem());
        await().atMost(AWAIT_TIMEOUT)
                .until(() ->
                        certificateOfA().getSubjectX500Principal().getName().equals(subject));

        send(2, 2);
        assertThat(in.nextMessage()).isEqualTo(Sidecars.message(2));
        assertThat(peerOfA().getAsJsonObject("lanes").toString()).contains("\"inDoubt\":0");
        assertThat(outages.warnings()).isEqualTo(warningsAtStart);
    }

    private X509Certificate certificateOfA() throws Exception {
        try (SSLSocket socket = (SSLSocket)
                TlsMaterial.load(filesA).newContext().getSocketFactory().createSocket("127.0.0.1", secureA.getPort())) {
            return (X509Certificate) socket.getSession().getPeerCertificates()[0];
        }
    }

    @Test
    void shouldShowExpiryInStatusAndMetricsWhenCertificateIsReplaced() throws Exception {
        startA();
        assertThat(get(nodeA.resolve("/v1/status")).body()).doesNotContain("certificate_");
        TestCa.Issued expired = ca.issueExpired("a", "192.0.2.9");

        expired.write(certFile(filesA), keyFile(filesA));

        await().atMost(AWAIT_TIMEOUT)
                .untilAsserted(() -> assertThat(get(nodeA.resolve("/v1/status")).body())
                        .contains("certificate_expired", certFile(filesA) + " expired at")
                        .contains("is not valid for the advertised host 127.0.0.1", "does not identify member a"));
        assertThat(get(nodeA.resolve("/metrics")).body())
                .contains("rafthttp_certificate_expiry_timestamp_seconds{file=\"" + certFile(filesA) + "\"} "
                        + (double)
                                expired.certificate().getNotAfter().toInstant().getEpochSecond());
    }
}
