package dev.rafthttp.system.dist;

import static dev.rafthttp.fixture.TestCa.certFile;
import static dev.rafthttp.fixture.TestCa.keyFile;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.rafthttp.fixture.TestCa;
import dev.rafthttp.testkit.Checkout;
import dev.rafthttp.testkit.ChildProcess;
import dev.rafthttp.testkit.Command;
import dev.rafthttp.testkit.FreeUrls;
import dev.rafthttp.tls.PeerTls;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs the image's health check outside a container. */
@Tag("service")
class HealthCheckIT {
    private final String api = "https://" + FreeUrls.next().getAuthority();

    @Test
    void shouldReportStatusWhenApiUsesHttpsWithCertificateForAnotherName(@TempDir Path directory) throws IOException {
        PeerTls files = new TestCa("ca").mutual(directory, "a", "sidecar.example.com");
        List<String> arguments = List.of(
                "sidecar",
                "--name=a",
                "--initial-cluster=a=" + FreeUrls.next(),
                "--listen-node=" + api,
                "--node-cert-file=" + certFile(files),
                "--node-key-file=" + keyFile(files),
                "--node-token-file=" + Files.writeString(directory.resolve("token"), "secret"));
        assertThat(check("/healthz")).isNotZero();

        try (ChildProcess sidecar =
                Distribution.rafthttp(Distribution.unpack(directory), arguments).start(directory.resolve("log"))) {
            await().atMost(Duration.ofMinutes(2))
                    .untilAsserted(() ->
                            assertThat(check("/healthz")).as(sidecar::output).isZero());
            assertThat(check("/readyz")).as("without a node").isNotZero();
        }
    }

    private int check(String path) {
        return Command.of(Checkout.resolve("deploy/docker/healthcheck"), path)
                .env("RAFTHTTP_LISTEN_NODE", api)
                .run()
                .status();
    }
}
