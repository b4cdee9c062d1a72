package dev.rafthttp.cli;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.rafthttp.testkit.ClosedPort;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.concurrent.CountDownLatch;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Runs commands with a sidecar's settings, as in its container. Nothing listens, so each error names the address. */
class InheritedSettingsTest {
    private static final String LISTEN_NODE = "RAFTHTTP_LISTEN_NODE";
    private static final String CLOSED = ClosedPort.URL.toString();
    private static final int PORT = ClosedPort.URL.getPort();

    private static String errorsOf(Map<String, String> environment, String... args) {
        ByteArrayOutputStream errors = new ByteArrayOutputStream();
        PrintStream err = new PrintStream(errors, true, UTF_8);
        assertThat(Main.run(args, environment, err, err, new CountDownLatch(1)))
                .as("%s", errors)
                .isOne();
        return errors.toString(UTF_8);
    }

    @ParameterizedTest
    @ValueSource(strings = {"127.0.0.1", "0.0.0.0", "[::]"})
    void shouldDialListenAddressWithLoopbackForWildcard(String host) {
        assertThat(errorsOf(Map.of(LISTEN_NODE, "http://" + host + ":" + PORT), "status"))
                .contains("http://127.0.0.1:" + PORT);
    }

    @ParameterizedTest
    @ValueSource(strings = {"status", "tap", "attach"})
    void shouldWarnOnlyOfVariableThatNoCommandKnows(String command) {
        Map<String, String> environment = Map.of(
                LISTEN_NODE,
                "unix:/no/such.sock",
                "RAFTHTTP_NODE_SOCKET_MODE",
                "0666",
                "RAFTHTTP_CHECK_SAFETY",
                "true",
                "RAFTHTTP_CHECK_SAFTY",
                "true");

        assertThat(errorsOf(environment, command))
                .contains("/no/such.sock", "RAFTHTTP_CHECK_SAFTY")
                .containsOnlyOnce("warning");
    }

    @Test
    void shouldPreferNodeOverListenAddress() {
        String other = "unix:/no/such.sock";

        assertThat(errorsOf(Map.of(LISTEN_NODE, other, "RAFTHTTP_NODE", CLOSED), "status"))
                .contains(CLOSED);
        assertThat(errorsOf(Map.of(LISTEN_NODE, other), "status", "--node", CLOSED))
                .contains(CLOSED);
    }

    @Test
    void shouldUseSidecarsConfigFile(@TempDir Path directory) throws IOException {
        Path file = Files.writeString(directory.resolve("sidecar.yaml"), "name: a\nlisten-node: " + CLOSED + "\n");

        assertThat(errorsOf(Map.of("RAFTHTTP_CONFIG_FILE", file.toString()), "status"))
                .contains(CLOSED);
    }
}
