package dev.rafthttp.system.dist;

import static dev.rafthttp.fixture.TestCa.certFile;
import static dev.rafthttp.fixture.TestCa.keyFile;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.rafthttp.fixture.TestCa;
import dev.rafthttp.testkit.ChildProcess;
import dev.rafthttp.testkit.Command;
import dev.rafthttp.testkit.FreeUrls;
import dev.rafthttp.testkit.RawConnection;
import dev.rafthttp.tls.PeerTls;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Starts the distribution's {@code sidecar.yaml}, with only its addresses and directories replaced. */
@Tag("service")
class ProductionConfigIT {
    private static final String TOKEN = "a-token-that-only-the-node-has";

    private final TestCa ca = new TestCa("ca");
    private final URI peerPort = FreeUrls.next();
    private final URI api = FreeUrls.next();
    private final URI metrics = FreeUrls.next();

    @TempDir
    private Path directory;

    @Test
    void shouldStartWithMutualTlsTokenAndMetrics() throws IOException {
        Path home = Distribution.unpack(directory);
        Path config = install(Files.readString(home.resolve("systemd/sidecar.yaml")));

        try (ChildProcess sidecar = Distribution.rafthttp(home, List.of("sidecar", "--config-file", config.toString()))
                .start(directory.resolve("log"))) {
            sidecar.awaitHealthy(metrics);

            assertThat(get(metrics, "/metrics", "")).startsWith("HTTP/1.1 200").contains("member.pem");
            assertThat(get(api, "/v1/status", "")).startsWith("HTTP/1.1 401");
            assertThat(get(api, "/v1/status", "Authorization: Bearer " + TOKEN + "\r\n"))
                    .startsWith("HTTP/1.1 200");
            await().untilAsserted(() ->
                    assertThat(sidecar.output()).contains("https://" + peerPort.getAuthority(), "client certificates"));
            assertThat(directory.resolve("state/sidecar/snapshots")).isDirectory();
            assertThat(sidecar.output().lines().filter(line -> line.contains(" WARN ")))
                    .as("warnings, which may concern only the absent peers and the request without a token")
                    .allMatch(line -> line.matches(".*(peer b|peer c|status 401).*"));
            assertThat(probeAs("raft-b.example.com")).isZero();
            assertThat(probeAs("billing.example.com")).isNotZero();
        }
    }

    /** Requests the peer port with a certificate from the cluster's CA, and returns curl's exit status. */
    private int probeAs(String host) throws IOException {
        PeerTls client = ca.mutual(directory, host, host);
        return Command.of(
                        "curl",
                        "-sSf",
                        "--cacert",
                        client.trustedCaFile().orElseThrow(),
                        "--cert",
                        certFile(client),
                        "--key",
                        keyFile(client),
                        "https://" + peerPort.getAuthority() + "/raft/probing")
                .run()
                .status();
    }

    /** Creates the files that the installation guide lists, and returns the configuration file. */
    private Path install(String yaml) throws IOException {
        Path etc = Files.createDirectory(directory.resolve("etc"));
        PeerTls issued = ca.mutual(directory, "a", "127.0.0.1");
        Files.copy(certFile(issued), etc.resolve("member.pem"));
        Files.copy(issued.trustedCaFile().orElseThrow(), etc.resolve("ca.pem"));
        for (Path secret : List.of(
                Files.copy(keyFile(issued), etc.resolve("member.key")),
                Files.writeString(etc.resolve("token"), TOKEN))) {
            Files.setPosixFilePermissions(secret, PosixFilePermissions.fromString("rw-------"));
        }
        return Files.writeString(
                etc.resolve("sidecar.yaml"),
                yaml.replace("/etc/rafthttp", etc.toString())
                        .replace("/var/lib/rafthttp", directory.resolve("state").toString())
                        .replace("raft-a.example.com:2380", peerPort.getAuthority())
                        .replace("raft-b.example.com:2380", FreeUrls.next().getAuthority())
                        .replace("raft-c.example.com:2380", FreeUrls.next().getAuthority())
                        .replace("raft-a.example.com", "127.0.0.1")
                        .replace("//0.0.0.0:2380", "//" + peerPort.getAuthority())
                        .replace("http://127.0.0.1:2381", api.toString())
                        .replace("http://0.0.0.0:2382", metrics.toString()));
    }

    private static String get(URI url, String path, String headers) {
        return RawConnection.exchange(
                url, "GET " + path + " HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n" + headers + "\r\n");
    }
}
