package dev.rafthttp.sidecar;

import static org.assertj.core.api.Assertions.assertThat;

import dev.rafthttp.sidecar.fixture.SidecarFixture;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.Socket;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Random;
import org.junit.jupiter.api.Test;

/** Verifies that malformed bodies get a response and leave the sidecar working. */
class GarbageTest extends SidecarFixture {
    private static final int READ_TIMEOUT_MILLIS = 60_000;

    /** The client keeps writing until it receives the response, so the body never ends. */
    @Test
    void shouldRespondToFramingErrorBeforeBodyEnds() throws Exception {
        a();

        try (Socket client = new Socket(nodeA.getHost(), nodeA.getPort())) {
            client.setSoTimeout(READ_TIMEOUT_MILLIS);
            Thread writer = new Thread(() -> writeGarbage(client), "garbage");
            writer.setDaemon(true);
            writer.start();

            String response = readResponse(client.getInputStream());

            assertThat(response).startsWith("HTTP/1.1 413 ").contains("offset 0");
            assertThat(writer.isAlive())
                    .as("client is still writing when the response arrives")
                    .isTrue();
        }

        assertThat(get(nodeA.resolve("/healthz")).statusCode()).isEqualTo(200);
    }

    /** Writes until the connection is closed. */
    private void writeGarbage(Socket client) {
        byte[] garbage = new byte[64 << 10];
        Arrays.fill(garbage, (byte) 1);
        try {
            OutputStream out = client.getOutputStream();
            out.write(("POST /v1/messages HTTP/1.1\r\nHost: " + nodeA.getAuthority()
                            + "\r\nContent-Type: application/octet-stream\r\nContent-Length: " + Long.MAX_VALUE
                            + "\r\n\r\n")
                    .getBytes(StandardCharsets.US_ASCII));
            while (true) {
                out.write(garbage);
            }
        } catch (IOException closed) {
            // Expected: the test closes the socket when it finishes.
        }
    }

    /** Reads up to the end of the JSON body. */
    private static String readResponse(InputStream in) throws IOException {
        StringBuilder response = new StringBuilder();
        int next = in.read();
        while (next >= 0 && next != '}') {
            response.append((char) next);
            next = in.read();
        }
        return response.toString();
    }

    @Test
    void shouldRejectRandomBodies() throws Exception {
        a();
        Random random = new Random(20261125);
        for (int i = 0; i < 200; i++) {
            byte[] garbage = new byte[1 + random.nextInt(5_000)];
            random.nextBytes(garbage);

            HttpResponse<String> response = post(garbage);

            assertThat(response.statusCode()).isIn(400, 413);
            assertThat(response.body()).contains("\"error\":").contains("offset");
        }
        assertThat(get(nodeA.resolve("/healthz")).statusCode()).isEqualTo(200);
    }
}
