package dev.rafthttp.sidecarclient.internal;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.rafthttp.fixture.TestCa;
import dev.rafthttp.internal.tls.TlsMaterial;
import dev.rafthttp.testkit.SocketServer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import javax.net.ssl.SSLSocket;
import javax.net.ssl.SSLSocketFactory;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests how the client verifies the sidecar's certificate. */
class EndpointTest {
    @Test
    void shouldRejectSidecarOnlyWhenTrustedCaHasExpired(@TempDir Path directory) throws Exception {
        TestCa ca = new TestCa("ca");
        SSLSocketFactory tls = TlsMaterial.load(ca.mutual(directory, "sidecar", "127.0.0.1"))
                .newContext()
                .getSocketFactory();
        Path valid = Files.writeString(directory.resolve("valid"), ca.pem());
        Path expired = Files.writeString(
                directory.resolve("expired"),
                TestCa.pem(ca.reissue(ca, Instant.now().minusSeconds(60))));
        try (SocketServer server = SocketServer.bind(0)) {
            server.start(socket ->
                    tls.createSocket(socket, null, true).getInputStream().readAllBytes());

            handshake(server, valid);
            assertThatThrownBy(() -> handshake(server, expired)).hasMessageContainingAll("CN=ca", "expired at");
        }
    }

    private static void handshake(SocketServer server, Path caFile) throws Exception {
        SSLSocketFactory tls = Endpoint.trusting(caFile).getSocketFactory();
        try (SSLSocket socket =
                (SSLSocket) tls.createSocket("127.0.0.1", server.url().getPort())) {
            socket.startHandshake();
        }
    }
}
