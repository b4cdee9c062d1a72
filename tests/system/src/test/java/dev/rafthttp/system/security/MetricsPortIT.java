package dev.rafthttp.system.security;

import static org.assertj.core.api.Assertions.assertThat;

import dev.rafthttp.testkit.ChildProcess;
import dev.rafthttp.testkit.FreeUrls;
import dev.rafthttp.testkit.Jvm;
import dev.rafthttp.testkit.RawConnection;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests {@code --listen-metrics-urls} of a process whose API has a token and all its endpoints. */
class MetricsPortIT {
    private static final String TOKEN = "a-token-that-only-the-node-has";

    private static final List<String> OTHER_REQUESTS = List.of(
            "GET /",
            "GET /dashboard.js",
            "GET /version",
            "GET /v1/status",
            "GET /v1/events",
            "GET /v1/tap",
            "GET /v1/safety",
            "GET /v1/members",
            "DELETE /v1/members/1",
            "DELETE /v1/faults",
            "POST /v1/session",
            "POST /raft",
            "GET /metrics/",
            "GET /metrics/../v1/status");

    @TempDir
    private Path directory;

    @Test
    void shouldServeOnlyMetricsAndHealthOfSidecar() throws IOException {
        // A sidecar is not ready until its node attaches.
        assertMetricsPort(503, "sidecar", "--member-id=1", "--cluster-id=1", "--peer=1=" + FreeUrls.next());
    }

    @Test
    void shouldServeOnlyMetricsAndHealthOfRelay() throws IOException {
        assertMetricsPort(200, "relay", "--initial-cluster=a=" + FreeUrls.next(), "--targets=a=" + FreeUrls.next());
    }

    private void assertMetricsPort(int readiness, String... command) throws IOException {
        URI api = FreeUrls.next();
        URI first = FreeUrls.next();
        URI second = FreeUrls.next();
        List<String> arguments = new ArrayList<>(List.of(command));
        arguments.addAll(List.of(
                "--listen-node=" + api,
                "--node-token-file=" + Files.writeString(directory.resolve("token"), TOKEN),
                "--listen-metrics-urls=" + first + "," + second,
                "--check-safety",
                "--enable-faults"));
        try (ChildProcess process = Jvm.rafthttp(arguments).in(directory).start(directory.resolve("log"))) {
            process.awaitHealthy(first);

            assertThat(request(api, "GET /metrics")).startsWith("HTTP/1.1 401");
            assertThat(Stream.of(first, second))
                    .allSatisfy(url -> assertThat(request(url, "GET /metrics"))
                            .startsWith("HTTP/1.1 200")
                            .contains("rafthttp_rejected_api_requests_total{status=\"401\"} 1"));
            assertThat(request(first, "GET /readyz")).startsWith("HTTP/1.1 " + readiness);
            assertThat(request(first, "POST /metrics")).startsWith("HTTP/1.1 405");
            assertThat(OTHER_REQUESTS)
                    .allSatisfy(other -> assertThat(request(first, other, "Authorization: Bearer " + TOKEN))
                            .startsWith("HTTP/1.1 404"));
        }
    }

    private static String request(URI url, String request, String... headers) {
        List<String> lines =
                new ArrayList<>(List.of(request + " HTTP/1.1", "Host: member.example", "Connection: close"));
        lines.addAll(List.of(headers));
        return RawConnection.exchange(url, String.join("\r\n", lines) + "\r\n\r\n");
    }
}
