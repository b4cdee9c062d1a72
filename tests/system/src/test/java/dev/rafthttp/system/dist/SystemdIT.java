package dev.rafthttp.system.dist;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.rafthttp.testkit.Checkout;
import dev.rafthttp.testkit.ChildProcess;
import dev.rafthttp.testkit.Command;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/** Runs the distribution's systemd unit, with all sandboxing options enabled, under a real systemd in a container. */
@Tag("service")
class SystemdIT {
    private static final Duration TIMEOUT = Duration.ofMinutes(3);
    private static final String SIDECAR = "rafthttp@sidecar";
    private static final String RELAY = "rafthttp@relay";

    /** The {@code log} subdirectory contains the output of systemd and the units. Kept if the test fails. */
    @TempDir(cleanup = CleanupMode.ON_SUCCESS)
    private Path directory;

    private ChildProcess container;
    private long systemd;

    @BeforeEach
    void boot() throws IOException {
        Path etc = Files.createDirectory(directory.resolve("etc"));
        // Enable zstd to test that native libraries can be loaded, and use a Unix socket to test the runtime directory.
        Files.writeString(etc.resolve("sidecar.yaml"), """
                name: a
                initial-cluster: a=http://127.0.0.1:2380
                listen-node: unix:/run/rafthttp/sidecar/api.sock
                peer-compression: zstd
                """);
        Files.writeString(etc.resolve("relay.yaml"), """
                initial-cluster: a=http://127.0.0.1:2380
                targets: a=http://127.0.0.1:2390
                listen-node: http://127.0.0.1:2381
                """);
        Path script = Checkout.resolve("tests/system/src/test/systemd/boot");
        container =
                Command.of(script, Distribution.unpack(directory), directory).start(directory.resolve("boot.log"));
        await().atMost(TIMEOUT).untilAsserted(() -> {
            assertThat(container.isAlive()).as(container::output).isTrue();
            List<ProcessHandle> found = container
                    .process()
                    .descendants()
                    .filter(process -> process.info().command().orElse("").endsWith("/systemd"))
                    .toList();
            assertThat(found).hasSize(1);
            systemd = found.get(0).pid();
            assertThat(inside("systemctl", "is-system-running").run().output()).isEqualToIgnoringNewLines("running");
        });
    }

    @AfterEach
    void shutDown() {
        container.terminate();
    }

    @Test
    void shouldRestartSandboxedSidecarWhenItIsKilled() {
        inside("systemctl", "start", SIDECAR).check();
        String killed = property(SIDECAR, "MainPID");
        assertThat(inside("cat", "/proc/" + killed + "/status").check())
                .contains("Seccomp:\t2", "NoNewPrivs:\t1", "CapBnd:\t0000000000000000")
                .doesNotContain("Uid:\t0\t");

        inside("kill", "-KILL", killed).check();

        await().atMost(TIMEOUT)
                .until(() -> property(SIDECAR, "NRestarts").equals("1")
                        && property(SIDECAR, "ActiveState").equals("active"));
        inside("curl", "-sSf", "--unix-socket", "/run/rafthttp/sidecar/api.sock", "http://localhost/healthz")
                .check();
        assertStopsCleanly(SIDECAR);
    }

    @Test
    void shouldBeReadyWhenRelayUnitIsActive() {
        inside("systemctl", "start", RELAY).check();

        inside("curl", "-sSf", "http://127.0.0.1:2381/readyz").check();
        assertStopsCleanly(RELAY);
    }

    @Test
    void shouldNotRestartWhenOptionsAreInvalid() {
        inside("sh", "-c", "echo 'no-such-option: 1' >/etc/rafthttp/relay.yaml").check();

        assertThat(inside("systemctl", "start", RELAY).run().status()).isNotZero();

        assertThat(property(RELAY, "ExecMainStatus")).isEqualTo("2");
        assertThat(property(RELAY, "ActiveState")).isEqualTo("failed");
    }

    private void assertStopsCleanly(String unit) {
        inside("systemctl", "stop", unit).check();
        // A nonzero exit status would leave the unit in the "failed" state.
        assertThat(property(unit, "ActiveState")).isEqualTo("inactive");
    }

    private String property(String unit, String name) {
        return inside("systemctl", "show", "--value", "--property=" + name, unit)
                .check()
                .strip();
    }

    private Command inside(String... command) {
        return Command.of(Stream.concat(Stream.of("nsenter", "--all", "--target=" + systemd), Stream.of(command))
                        .toList())
                .withoutInheritedEnv()
                .env("PATH", "/usr/sbin:/usr/bin")
                .timeout(TIMEOUT);
    }
}
