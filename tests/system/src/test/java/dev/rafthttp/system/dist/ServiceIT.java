package dev.rafthttp.system.dist;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.rafthttp.testkit.ChildProcess;
import dev.rafthttp.testkit.Command;
import dev.rafthttp.testkit.Command.Result;
import dev.rafthttp.testkit.FreeUrls;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the distribution's systemd unit file and readiness notification. */
@Tag("service")
class ServiceIT {
    private static final Duration TIMEOUT = Duration.ofMinutes(3);

    /** Simulates systemd by printing each notification along with the current HTTP status of the API. */
    private static final String SUPERVISOR = """
            import socket, sys, urllib.request
            notifications = socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM)
            notifications.bind(sys.argv[1])
            while True:
                print(notifications.recv(4096).decode(), urllib.request.urlopen(sys.argv[2]).status, flush=True)
            """;

    private final URI api = FreeUrls.next();

    @TempDir
    private Path directory;

    private Path home;

    @BeforeEach
    void unpack() throws IOException {
        home = Distribution.unpack(directory);
    }

    private Command relay() {
        return Distribution.rafthttp(
                home,
                List.of(
                        "relay",
                        "--initial-cluster=a=" + FreeUrls.next(),
                        "--targets=a=" + FreeUrls.next(),
                        "--listen-node=" + api));
    }

    @Test
    void shouldPassSystemdVerifyAndSecurityChecks() throws IOException {
        Path unit = Files.writeString(
                directory.resolve("rafthttp@relay.service"),
                Files.readString(home.resolve("systemd/rafthttp@.service")).replace("/opt/rafthttp", home.toString()));

        // Check the output too: an unknown key only produces a warning.
        assertThat(Command.of("systemd-analyze", "verify", "--recursive-errors=no", unit)
                        .run())
                .isEqualTo(new Result(0, "", ""));
        // Require an exposure score of at most 2.0 out of 10.
        Command.of("systemd-analyze", "security", "--offline=true", "--threshold=20", unit)
                .check();
    }

    @Test
    void shouldNotifySystemdWhenReady() {
        Path socket = directory.resolve("notify");
        try (ChildProcess systemd = Command.of("python3", "-c", SUPERVISOR, socket, api.resolve("/healthz"))
                .start(directory.resolve("systemd.log"))) {
            await().atMost(TIMEOUT).until(() -> Files.exists(socket));
            try (ChildProcess relay = relay().env("NOTIFY_SOCKET", socket).start(directory.resolve("relay.log"))) {
                await().atMost(TIMEOUT)
                        .untilAsserted(() ->
                                assertThat(systemd.output()).as(relay.output()).contains("READY=1 200"));
            }
        }
    }
}
