package dev.rafthttp.sidecar;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import ch.qos.logback.classic.Level;
import dev.rafthttp.sidecar.fixture.SidecarFixture;
import dev.rafthttp.testkit.LogLines;
import java.io.IOException;
import java.net.Socket;
import java.net.SocketException;
import java.nio.charset.StandardCharsets;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Tests connection handling and logging when readers are replaced or disconnect. */
class ReaderDisconnectIT extends SidecarFixture {
    private static final int ROUNDS = 100;
    private static final byte[] READ =
            "GET /v1/messages HTTP/1.1\r\nHost: localhost\r\n\r\n".getBytes(StandardCharsets.US_ASCII);

    private final LogLines jetty = LogLines.named("org.eclipse.jetty");
    private final LogLines node = LogLines.named("dev.rafthttp.sidecar");

    @AfterEach
    void detach() {
        jetty.close();
        node.close();
    }

    private Socket reader() throws IOException {
        Socket reader = new Socket(nodeA.getHost(), nodeA.getPort());
        reader.setSoTimeout((int) TIMEOUT.toMillis());
        reader.getOutputStream().write(READ);
        return reader;
    }

    private void awaitEnds(long readers) {
        await().atMost(AWAIT_TIMEOUT)
                .until(() -> node.texts().stream()
                                .filter(line -> line.startsWith("node detached"))
                                .count()
                        == readers);
    }

    @Test
    void shouldLogNoWarningsWhenReadersAreReplacedAndDisconnect() throws Exception {
        a();

        for (int round = 1; round <= ROUNDS; round++) {
            Socket one = reader();
            Socket other = reader();
            one.close();
            other.close();
            awaitEnds(2L * round);
        }

        assertThat(node.texts()).noneMatch(line -> line.contains("null"));
        assertThat(jetty.all()).noneMatch(line -> line.getLevel().isGreaterOrEqual(Level.WARN));
    }

    /** The server must close the connection even if the client keeps it open. */
    @Test
    void shouldCloseConnectionOfReplacedReader() throws Exception {
        a();
        try (Socket replaced = reader()) {
            assertThat(replaced.getInputStream().read()).isEqualTo('H');
            try (Socket other = reader()) {
                assertThat(other.getInputStream().read()).isEqualTo('H');

                assertThat(new String(replaced.getInputStream().readAllBytes(), StandardCharsets.US_ASCII))
                        .endsWith("\r\n\r\n");
            }
            awaitEnds(2);
            assertThat(jetty.all()).noneMatch(line -> line.getLevel().isGreaterOrEqual(Level.WARN));
        } catch (SocketException e) {
            throw new AssertionError("connection of the replaced reader was reset", e);
        }
    }
}
