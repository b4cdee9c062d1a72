package dev.rafthttp.sidecar;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.rafthttp.Envelope;
import dev.rafthttp.session.FromNode;
import dev.rafthttp.session.SendSnapshot;
import dev.rafthttp.sidecar.fixture.SidecarPair;
import dev.rafthttp.sidecar.fixture.Sidecars;
import dev.rafthttp.sidecar.fixture.TestNode;
import dev.rafthttp.testkit.NodeSocket;
import dev.rafthttp.testkit.RawConnection;
import java.io.IOException;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import org.junit.jupiter.api.Test;

/** Verifies that the node API remains responsive when stalled clients outnumber its threads. */
class StalledClientsIT extends SidecarPair {
    /** Four times the number of API threads. */
    private static final int CLIENTS = 64;

    private static byte[] ascii(String text) {
        return text.getBytes(StandardCharsets.US_ASCII);
    }

    private void stall(int count, byte[]... parts) throws IOException {
        for (int i = 0; i < count; i++) {
            Socket client = new Socket();
            // A small buffer ensures that the response blocks if the client does not read.
            client.setReceiveBufferSize(4 << 10);
            RawConnection connection = RawConnection.to(nodeA, client);
            running.add(0, connection);
            for (byte[] part : parts) {
                connection.send(part);
            }
        }
    }

    private static byte[] headers(String method, String path, String more) {
        return ascii(method + " " + path + " HTTP/1.1\r\nHost: localhost\r\n" + more + "\r\n");
    }

    private void assertServed() throws Exception {
        assertThat(get(nodeA.resolve("/healthz")).statusCode()).isEqualTo(200);
        assertThat(get(nodeA.resolve("/v1/status")).statusCode()).isEqualTo(200);
        setSnapshotRate(0);
        Envelope snapshot = new Envelope(Sidecars.B, 7, Sidecars.snapshot(100));
        NodeSocket transfer = sender().sendSnapshot(snapshot);
        assertThat(receiver().nextSnapshot().message()).isEqualTo(snapshot.message());
        assertThat(TestNode.result(transfer)).isEmpty();
    }

    @Test
    void shouldRemainResponsiveWhenRequestsStall() throws Exception {
        connect();
        byte[] upgrade = headers("GET", "/v1/session", "Connection: Upgrade\r\nUpgrade: rafthttp-session\r\n");
        String json = "Content-Type: application/json\r\nContent-Length: 1000\r\n";

        stall(CLIENTS, upgrade);
        stall(CLIENTS, upgrade, new byte[] {100, 10});
        stall(CLIENTS, headers("PUT", "/v1/snapshot-rate", json), ascii("{"));

        assertServed();
    }

    @Test
    void shouldRemainResponsiveWhenSnapshotDataStalls() throws Exception {
        connect();

        for (int i = 0; i < CLIENTS; i++) {
            NodeSocket transfer = sender().beginSnapshot(
                            SendSnapshot.newBuilder().setMessage(TestNode.frame(Envelope.of(Sidecars.snapshot(0)))));
            running.add(0, transfer);
            transfer.write(FromNode.newBuilder()
                    .setChunk(ByteString.copyFromUtf8("some"))
                    .build());
        }

        assertServed();
    }

    @Test
    void shouldRemainResponsiveWhenClientsDoNotRead() throws Exception {
        connect();

        stall(CLIENTS, headers("GET", "/v1/events", "Last-Event-ID: 1a-1\r\n"));
        stall(CLIENTS, headers("GET", "/v1/tap", ""));
        for (int round = 0; round < 20; round++) {
            sendLarge(500);
            for (int i = 0; i < 500; i++) {
                receiver().nextMessage();
            }
        }

        assertServed();
    }
}
