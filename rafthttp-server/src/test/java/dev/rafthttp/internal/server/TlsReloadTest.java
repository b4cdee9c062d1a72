package dev.rafthttp.internal.server;

import static dev.rafthttp.fixture.TestCa.certFile;
import static dev.rafthttp.fixture.TestCa.keyFile;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.rafthttp.ClusterId;
import dev.rafthttp.MemberId;
import dev.rafthttp.fixture.ManualRepeats;
import dev.rafthttp.fixture.RecordingCallback;
import dev.rafthttp.fixture.TestCa;
import dev.rafthttp.fixture.TestConfig;
import dev.rafthttp.internal.config.TransportConfig;
import dev.rafthttp.internal.http.HttpConnections;
import dev.rafthttp.internal.http.MemberAddresses;
import dev.rafthttp.internal.jetty.TransportRuntime;
import dev.rafthttp.internal.node.RelayHooks;
import dev.rafthttp.internal.protocol.Protocol;
import dev.rafthttp.internal.tls.TlsMaterial;
import dev.rafthttp.internal.tls.TlsReloader;
import dev.rafthttp.testkit.LogLines;
import dev.rafthttp.testkit.RawConnection;
import dev.rafthttp.tls.PeerTls;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.security.cert.X509Certificate;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests incoming connections after the TLS files change. */
class TlsReloadTest {
    private final ManualRepeats repeats = new ManualRepeats();
    private final ReceivingMember member = new ReceivingMember();
    private final TestCa ca = new TestCa("ca");
    private final TestCa other = new TestCa("other");
    private final LogLines reloads = LogLines.of(TlsReloader.class);
    private final LogLines handshakes = LogLines.named("dev.rafthttp.internal.http.HandshakeFailureLog");

    @TempDir
    private Path directory;

    private PeerTls files;
    private PeerTls peer;
    private PeerTls untrusted;
    private TransportRuntime runtime;
    private RaftHttpServer server;

    @BeforeEach
    void start() throws Exception {
        files = ca.mutual(directory, "member", "127.0.0.1");
        peer = ca.mutual(directory, "peer", "127.0.0.1");
        untrusted = other.mutual(directory, "unauthenticated client", "127.0.0.1");
        TransportConfig config = repeats.build(TestConfig.withLongTimeouts(new MemberId(1), new ClusterId(0xcafe))
                .tls(files));
        runtime = new TransportRuntime(config, new RecordingCallback(), List.of(), RelayHooks.NONE);
        server = new RaftHttpServer(
                runtime,
                HttpConnections.DEFAULT,
                member.servlets(),
                MemberAddresses.none(),
                List.of(new InetSocketAddress("127.0.0.1", 0)));
        runtime.start();
        server.bind();
        server.start();
    }

    @AfterEach
    void close() {
        server.close();
        member.close();
        runtime.close();
        repeats.close();
        reloads.close();
        handshakes.close();
    }

    /** A TLS client connection. */
    private final class Connection implements AutoCloseable {
        private final RawConnection raw;

        Connection(PeerTls of) throws IOException {
            raw = RawConnection.to(server.urls().get(0), TlsMaterial.load(of).newContext());
        }

        /**
         * Sends a probe and returns the status line. In TLS 1.3, the client cannot tell whether its certificate was
         * accepted until it receives a response.
         */
        String probe() {
            String headers = raw.send("GET " + Protocol.PROBING_PATH + " HTTP/1.1\nHost: any\n\n")
                    .headers();
            // Skip the body, which is one line.
            raw.line();
            return headers.split("\n", 2)[0];
        }

        X509Certificate serverCertificate() throws IOException {
            return (X509Certificate) raw.tls().getSession().getPeerCertificates()[0];
        }

        @Override
        public void close() throws IOException {
            raw.close();
        }
    }

    private static X509Certificate in(PeerTls files) throws IOException {
        return TlsMaterial.load(files).certificate();
    }

    private static void copy(PeerTls from, PeerTls to) throws IOException {
        Files.copy(certFile(from), certFile(to), StandardCopyOption.REPLACE_EXISTING);
        Files.copy(keyFile(from), keyFile(to), StandardCopyOption.REPLACE_EXISTING);
        Files.copy(
                from.trustedCaFile().orElseThrow(),
                to.trustedCaFile().orElseThrow(),
                StandardCopyOption.REPLACE_EXISTING);
    }

    private void reload() {
        repeats.run();
    }

    @Test
    void shouldUseRenewedCertificateOnlyForNewConnections() throws Exception {
        X509Certificate first = in(files);
        try (Connection old = new Connection(peer)) {
            assertThat(old.probe()).isEqualTo("HTTP/1.1 200 OK");
            assertThat(old.serverCertificate()).isEqualTo(first);

            ca.mutual(directory, "member", "127.0.0.1");
            reload();

            try (Connection fresh = new Connection(peer)) {
                assertThat(fresh.probe()).isEqualTo("HTTP/1.1 200 OK");
                assertThat(fresh.serverCertificate()).isEqualTo(in(files)).isNotEqualTo(first);
            }
            assertThat(old.probe()).isEqualTo("HTTP/1.1 200 OK");
        }
    }

    @Test
    void shouldRejectPreviouslyTrustedClientAfterCaChange() throws Exception {
        PeerTls trustsBoth = PeerTls.mutual(certFile(peer), keyFile(peer), directory.resolve("both.pem"));
        Files.writeString(directory.resolve("both.pem"), ca.pem() + other.pem());
        try (Connection old = new Connection(trustsBoth)) {
            assertThat(old.probe()).isEqualTo("HTTP/1.1 200 OK");
        }

        copy(untrusted, files);
        reload();

        try (Connection rejected = new Connection(trustsBoth)) {
            assertThatThrownBy(rejected::probe).isInstanceOf(UncheckedIOException.class);
        }
        try (Connection accepted = new Connection(untrusted)) {
            assertThat(accepted.probe()).isEqualTo("HTTP/1.1 200 OK");
        }
        await().untilAsserted(() -> assertThat(handshakes.warnings())
                .singleElement()
                .asString()
                .contains("client certificate is not trusted", "was issued by CA \"CN=ca\", which is not trusted"));
    }

    @Test
    void shouldRejectObsoleteTlsVersions() throws Exception {
        try (Connection connection = new Connection(peer)) {
            connection.raw.tls().setEnabledProtocols(new String[] {"TLSv1.2"});

            assertThat(connection.probe()).isEqualTo("HTTP/1.1 200 OK");
            assertThat(connection.raw.tls().getSession().getProtocol()).isEqualTo("TLSv1.2");
        }
        try (Connection connection = new Connection(peer)) {
            connection.raw.tls().setEnabledProtocols(new String[] {"TLSv1.1"});

            assertThatThrownBy(connection::probe).isInstanceOf(UncheckedIOException.class);
        }
    }
}
