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
import java.nio.file.attribute.FileTime;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The distribution as a service of a host: its unit for systemd, and its restarts. */
@Tag("service")
class ServiceIT {
    private static final Duration PATIENCE = Duration.ofMinutes(3);
    private static final String SHARED = "source: shared objects file";

    /** Simulates systemd: prints each notification with the status of the API at that moment. */
    private static final String SUPERVISOR = """
            import socket, sys, urllib.request
            notifications = socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM)
            notifications.bind(sys.argv[1])
            while True:
                print(notifications.recv(4096).decode(), urllib.request.urlopen(sys.argv[2]).status, flush=True)
            """;

    private final URI api = FreeUrls.next();

    @TempDir
    private Path folder;

    private Path home;

    @BeforeEach
    void unpack() throws IOException {
        home = Distribution.unpack(folder);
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
    void shouldHaveAValidAndHardenedUnitWhenSystemdAnalyzesIt() throws IOException {
        Path unit = Files.writeString(
                folder.resolve("rafthttp@relay.service"),
                Files.readString(home.resolve("systemd/rafthttp@.service")).replace("/opt/rafthttp", home.toString()));

        // It only prints a key that it does not know.
        assertThat(Command.of("systemd-analyze", "verify", "--recursive-errors=no", unit)
                        .run())
                .isEqualTo(new Result(0, "", ""));
        // An exposure of at most 2.0 of 10.
        Command.of("systemd-analyze", "security", "--offline=true", "--threshold=20", unit)
                .check();
    }

    @Test
    void shouldTellSystemdWhenItIsReady() {
        Path socket = folder.resolve("notify");
        try (ChildProcess systemd = Command.of("python3", "-c", SUPERVISOR, socket, api.resolve("/healthz"))
                .start(folder.resolve("systemd.log"))) {
            await().atMost(PATIENCE).until(() -> Files.exists(socket));
            try (ChildProcess relay = relay().env("NOTIFY_SOCKET", socket).start(folder.resolve("relay.log"))) {
                await().atMost(PATIENCE)
                        .untilAsserted(() ->
                                assertThat(systemd.output()).as(relay.output()).contains("READY=1 200"));
            }
        }
    }

    @Test
    void shouldStartFromAnArchiveOfItsClassesWhenItWasKilledAndAgainAfterAnUpgrade() throws IOException {
        assertThat(sourceOfClasses(true)).as("first start").doesNotContain(SHARED);
        assertThat(sourceOfClasses(false)).as("second start").contains(SHARED);

        try (Stream<Path> jars = Files.list(home.resolve("lib"))) {
            Files.setLastModifiedTime(jars.sorted().findFirst().orElseThrow(), FileTime.from(Instant.now()));
        }

        assertThat(sourceOfClasses(true)).as("with other jars").doesNotContain(SHARED);
        assertThat(sourceOfClasses(false)).as("the start after it").contains(SHARED);
        try (Stream<Path> files = Files.list(home.resolveSibling("cache"))) {
            assertThat(files.map(file -> file.getFileName().toString().replaceAll("\\d", "")))
                    .containsExactlyInAnyOrder("lock", "relay-.jsa");
        }
    }

    /** Starts a relay and kills it. Returns the line that says where the JVM took the main class from. */
    private String sourceOfClasses(boolean makesArchive) throws IOException {
        Path loaded = Files.createTempFile(folder, "loaded", "");
        // A run that is not to make an archive is killed long before it would.
        String options = "-Xlog:class+load:file=" + loaded + (makesArchive ? " -Drafthttp.cds.delay=3" : "");
        try (ChildProcess relay = relay().env("JAVA_OPTS", options).start(Files.createTempFile(folder, "log", ""))) {
            relay.awaitHealthy(api);
            if (makesArchive) {
                await().atMost(PATIENCE)
                        .untilAsserted(() -> assertThat(relay.output()).contains("the next start is quicker"));
            }
        }
        try (Stream<String> lines = Files.lines(loaded)) {
            return lines.filter(line -> line.contains(" dev.rafthttp.cli.Main "))
                    .findFirst()
                    .orElseThrow();
        }
    }
}
