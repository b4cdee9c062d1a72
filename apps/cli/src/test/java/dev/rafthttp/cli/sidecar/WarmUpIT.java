package dev.rafthttp.cli.sidecar;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.rafthttp.admin.config.Version;
import dev.rafthttp.testkit.ChildProcess;
import dev.rafthttp.testkit.FreeUrls;
import dev.rafthttp.testkit.Jvm;
import dev.rafthttp.testkit.SidecarLauncher;
import java.io.IOException;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the warm-up in new processes. It checks which classes are loaded, because durations depend on the machine. */
class WarmUpIT {
    private final URI api = FreeUrls.next();

    @TempDir
    private Path directory;

    private ChildProcess start(String... arguments) {
        List<String> options = List.of(
                "-XX:TieredStopAtLevel=1",
                "-Djava.io.tmpdir=" + directory.resolve("tmp"),
                "-Xlog:class+load:file=" + directory.resolve("classes"));
        return Jvm.rafthttp(options, List.of(arguments)).in(directory).start(directory.resolve("log"));
    }

    private ChildProcess startSidecar() {
        return start(SidecarLauncher.member("1", "1")
                .peer("1", FreeUrls.next())
                .listenNode(api)
                .options("--log-level=debug")
                .arguments()
                .toArray(String[]::new));
    }

    /** Omits the JVM's own warning about the missing temporary directory, which Java 17 does not print. */
    private static String outputOf(ChildProcess process) {
        return process.output().replaceFirst("WARNING: java.io.tmpdir directory does not exist\\R", "");
    }

    private void assertMessagePathIsLoaded() throws IOException {
        String loaded = Files.readString(directory.resolve("classes"));
        assertThat(List.of(".NodeQueue ", ".PushStream ", ".InboundPushStream ", ".MsgAppV2Decoder "))
                .allMatch(loaded::contains);
    }

    @Test
    void shouldLoadMessagePathWithoutTraceOrTemporaryDirectory() throws IOException {
        try (ChildProcess sidecar = startSidecar()) {
            sidecar.awaitHealthy(api);

            assertMessagePathIsLoaded();

            try (var metrics = api.resolve("/metrics").toURL().openStream()) {
                assertThat(metrics).asString(StandardCharsets.UTF_8).doesNotContain("peer=");
            }
            assertThat(sidecar.terminate()).isZero();
            assertThat(outputOf(sidecar))
                    .containsOnlyOnce("started sidecar")
                    .doesNotContain("warm-up", "node attached", "added peer", "WARN", "SLF4J");
        }
    }

    @Test
    void shouldHaveLoadedMessagePathWhenTestClusterIsReady() throws IOException {
        // The test cluster keeps its own files there.
        Files.createDirectory(directory.resolve("tmp"));
        try (ChildProcess cluster = start("test-cluster", "a")) {
            await().atMost(Duration.ofMinutes(1)).until(() -> cluster.output().contains("\"members\""));

            assertMessagePathIsLoaded();
        }
    }

    @Test
    void shouldNotStartWhenTerminatedDuringWarmUp() {
        Path classes = directory.resolve("classes");
        try (ChildProcess sidecar = startSidecar()) {
            await().atMost(Duration.ofMinutes(1))
                    .pollInterval(Duration.ofMillis(10))
                    .until(() ->
                            Files.exists(classes) && Files.readString(classes).contains(".WarmUpExchange "));

            assertThat(sidecar.terminate()).isZero();
            assertThat(outputOf(sidecar).lines())
                    .singleElement()
                    .asString()
                    .endsWith(Version.current().toString());
        }
    }

    @Test
    void shouldLeaveNoTraceWhenOptionIsInvalid() {
        try (ChildProcess sidecar = start("sidecar", "--member-id=x")) {
            assertThat(sidecar.awaitExit(Duration.ofMinutes(1))).isEqualTo(2);

            assertThat(outputOf(sidecar)).hasLineCount(1);
        }
    }
}
