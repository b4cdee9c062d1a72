package dev.rafthttp.cli;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.charset.StandardCharsets;
import java.util.Map;
import java.util.concurrent.CountDownLatch;
import org.junit.jupiter.api.Test;

class StatusTimeoutTest {
    private final ByteArrayOutputStream err = new ByteArrayOutputStream();

    /** Asks a server that never responds. */
    private int status(String timeout) throws IOException {
        try (ServerSocket silent = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            return Main.run(
                    new String[] {"status", "--timeout", timeout, "http://127.0.0.1:" + silent.getLocalPort()},
                    Map.of(),
                    System.out,
                    new PrintStream(err, true, StandardCharsets.UTF_8),
                    new CountDownLatch(1));
        }
    }

    @Test
    void shouldNameOptionWhenResponseTimesOut() throws IOException {
        assertThat(status("50ms")).isOne();
        assertThat(err.toString(StandardCharsets.UTF_8)).contains("no response within 50 ms", "raise --timeout");
    }

    @Test
    void shouldRejectZeroTimeout() throws IOException {
        assertThat(status("0")).isEqualTo(2);
        assertThat(err.toString(StandardCharsets.UTF_8)).contains("--timeout", "at least 1ms");
    }
}
