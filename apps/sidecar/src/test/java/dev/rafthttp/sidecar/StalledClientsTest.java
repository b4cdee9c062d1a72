package dev.rafthttp.sidecar;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.rafthttp.raftpb.Message;
import dev.rafthttp.raftpb.MessageType;
import dev.rafthttp.sidecar.fixture.SidecarFixture;
import dev.rafthttp.sidecar.fixture.Sidecars;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.RandomAccessFile;
import java.io.UncheckedIOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** Verifies that the node API remains responsive when stalled clients outnumber its threads. */
class StalledClientsTest extends SidecarFixture {
    /** Four times the number of API threads. */
    private static final int CLIENTS = 64;

    /** The transport's limit on snapshots per peer and group. Further snapshots fail immediately. */
    private static final int SENDING = 8;

    private static final String OCTETS = "Content-Type: application/octet-stream\r\nContent-Length: 100000\r\n";

    private final List<Socket> clients = new ArrayList<>();

    private static byte[] ascii(String text) {
        return text.getBytes(StandardCharsets.US_ASCII);
    }

    private void stall(int count, byte[]... parts) throws IOException {
        for (int i = 0; i < count; i++) {
            Socket client = new Socket();
            // A small buffer ensures that the response blocks if the client does not read.
            client.setReceiveBufferSize(4 << 10);
            client.connect(new InetSocketAddress("127.0.0.1", nodeA.getPort()));
            running.add(0, client);
            clients.add(client);
            for (byte[] part : parts) {
                client.getOutputStream().write(part);
            }
            client.getOutputStream().flush();
        }
    }

    private static byte[] headers(String method, String path, String more) {
        return ascii(method + " " + path + " HTTP/1.1\r\nHost: localhost\r\n" + more + "\r\n");
    }

    private static String line(Socket client) throws IOException {
        ByteArrayOutputStream line = new ByteArrayOutputStream();
        InputStream in = client.getInputStream();
        for (int next = in.read(); next >= 0 && next != '\r'; next = in.read()) {
            line.write(next);
        }
        return line.toString(StandardCharsets.US_ASCII);
    }

    private static byte[] snapshotFrame() {
        Message.Builder message =
                Sidecars.message(0).toBuilder().setType(MessageType.MsgSnap).clearIndex();
        message.getSnapshotBuilder().getMetadataBuilder().setTerm(1).setIndex(9);
        return Sidecars.frame(message.build());
    }

    private void assertServed() throws Exception {
        assertThat(get(nodeA.resolve("/healthz")).statusCode()).isEqualTo(200);
        assertThat(get(nodeA.resolve("/v1/status")).statusCode()).isEqualTo(200);
        assertThat(json(post(frames(1, 1))).get("accepted").getAsLong()).isEqualTo(1);
        assertThat(request(
                                "PUT",
                                nodeA.resolve("/v1/peers/c"),
                                "application/json",
                                "{\"urls\":[\"http://127.0.0.1:9\"]}".getBytes(StandardCharsets.UTF_8))
                        .statusCode())
                .isEqualTo(200);
    }

    @Test
    void shouldRemainResponsiveWhenRequestBodiesStall() throws Exception {
        a();
        b(Optional.empty());
        awaitStreams();
        byte[] frame = snapshotFrame();
        String json = "Content-Type: application/json\r\nContent-Length: 1000\r\n";

        stall(CLIENTS, headers("POST", "/v1/snapshots", OCTETS));
        stall(CLIENTS, headers("POST", "/v1/snapshots", OCTETS), Arrays.copyOf(frame, 9));
        stall(CLIENTS, headers("POST", "/v1/messages", OCTETS), new byte[] {0, 0});
        stall(CLIENTS, headers("POST", "/v1/messages", json), ascii("{"));
        stall(CLIENTS, headers("PUT", "/v1/peers/d", json), ascii("{"));

        assertServed();
    }

    private static boolean hasResponse(Socket client) {
        try {
            return client.getInputStream().available() > 0;
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static void assertNoThreadReadsSnapshotData() {
        assertThat(Thread.getAllStackTraces().values().stream()
                        .flatMap(Arrays::stream)
                        .map(StackTraceElement::getClassName))
                .noneMatch(name -> name.endsWith(".BodySource") || name.endsWith(".Spool"));
    }

    @Test
    void shouldFailStalledSnapshotImmediatelyWhenPeerIsDown() throws Exception {
        a();

        stall(1, headers("POST", "/v1/snapshots", OCTETS), snapshotFrame(), new byte[10]);

        Socket client = clients.get(0);
        client.setSoTimeout((int) TIMEOUT.toMillis());
        assertThat(line(client)).startsWith("HTTP/1.1 502 ");
        // The server discards the rest of the body.
        client.getOutputStream().write(new byte[100_000 - 10 - snapshotFrame().length]);
        client.getInputStream().transferTo(OutputStream.nullOutputStream());
        assertThat(get(nodeA.resolve("/healthz")).statusCode()).isEqualTo(200);
    }

    @Test
    void shouldRemainResponsiveWhenSnapshotUploadsStall() throws Exception {
        a();
        b(Optional.empty());
        awaitStreams();
        byte[] headers = headers("POST", "/v1/snapshots", OCTETS);

        stall(CLIENTS, headers, snapshotFrame(), new byte[10]);

        assertServed();
        await().atMost(AWAIT_TIMEOUT)
                .untilAsserted(() -> assertThat(clients.stream()
                                .filter(StalledClientsTest::hasResponse)
                                .count())
                        .isEqualTo(CLIENTS - SENDING));
        await().untilAsserted(StalledClientsTest::assertNoThreadReadsSnapshotData);
        for (Socket client : clients) {
            if (hasResponse(client)) {
                assertThat(line(client)).startsWith("HTTP/1.1 502 ");
            }
        }
        for (Socket client : clients) {
            client.shutdownOutput();
        }
        await().atMost(AWAIT_TIMEOUT).until(() -> clients.stream().allMatch(StalledClientsTest::hasResponse));
        assertThat(json(get(nodeA.resolve("/v1/status"))).has("peers")).isTrue();
    }

    @Test
    void shouldRemainResponsiveWhenClientsDoNotRead() throws Exception {
        a();
        b(Optional.empty());
        awaitStreams();
        Path snapshotData = directory.resolve("snapshots-a").resolve("0000000000000001-0000000000000009.snap.db");
        Files.createDirectories(snapshotData.getParent());
        try (RandomAccessFile sparse = new RandomAccessFile(snapshotData.toFile(), "rw")) {
            sparse.setLength(64L << 20);
        }

        stall(CLIENTS, headers("GET", "/v1/snapshots/1-9", ""));
        stall(CLIENTS, headers("GET", "/v1/messages", ""));
        stall(CLIENTS, headers("GET", "/v1/events", "Last-Event-ID: 1a-1\r\n"));
        stall(CLIENTS, headers("GET", "/v1/tap", ""));
        await().atMost(AWAIT_TIMEOUT)
                .untilAsserted(() -> assertThat(json(get(nodeA.resolve("/v1/status")))
                                .getAsJsonObject("node")
                                .get("attached")
                                .getAsBoolean())
                        .isTrue());
        for (int i = 0; i < 20; i++) {
            post(largeFrames(500));
        }

        assertThat(get(nodeA.resolve("/healthz")).statusCode()).isEqualTo(200);
        assertThat(get(nodeA.resolve("/v1/status")).statusCode()).isEqualTo(200);
        assertThat(post(frames(1, 1)).statusCode()).isEqualTo(200);
    }
}
