package dev.rafthttp.relay;

import static org.assertj.core.api.Assertions.assertThat;

import dev.rafthttp.admin.config.ApiSettings;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.raftpb.MessageType;
import dev.rafthttp.relay.fixture.Relays;
import dev.rafthttp.relay.fixture.ScriptedOrigin;
import dev.rafthttp.testkit.RawConnection;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests run-time loop detection on a relay whose next hop is its own frontend. */
class RelayLoopIT {
    private final URI frontend = Relays.freeUrl();
    private final URI frontendOfB = Relays.freeUrl();
    private final ScriptedOrigin memberB = new ScriptedOrigin();
    private Relay relay;

    @TempDir
    private Path directory;

    @BeforeEach
    void start() {
        URI itself = URI.create("http://localhost:" + frontend.getPort());
        relay = new Relay(new RelayOptions(
                Relays.alone(),
                List.of(Relays.member(Relays.A, frontend, itself), Relays.member(Relays.B, frontendOfB, memberB.url())),
                ApiSettings.plain(Relays.freeUrl()),
                Duration.ofSeconds(2),
                directory,
                Relays.SETTINGS));
        relay.start();
    }

    @AfterEach
    void close() {
        relay.close();
        memberB.close();
    }

    @Test
    void shouldRespond508WhenRequestLoops() {
        assertLoop("GET /version HTTP/1.1\nHost: a\n\n", new byte[0]);
        byte[] snapshot = Relays.snapshotHeader();
        assertLoop(Relays.headersOfB("POST /raft/snapshot", snapshot.length), snapshot);
        byte[] message = Message.newBuilder()
                .setType(MessageType.MsgApp)
                .setFrom(Relays.B.value())
                .setTo(Relays.A.value())
                .setTerm(1)
                .build()
                .toByteArray();
        assertLoop(
                "POST /raft HTTP/1.1\nHost: a\nX-Server-From: b\n" + Relays.CLUSTER_HEADERS + "Content-Length: "
                        + message.length + "\n\n",
                message);
    }

    @Test
    void shouldRespond508WhenClientWritesEntireSnapshotFirst() {
        String via = captureViaHeader();
        byte[] snapshotData = new byte[64 << 20];
        assertLoop(
                "POST /raft/snapshot HTTP/1.1\nHost: a\nVia: " + via + "\nContent-Length: " + snapshotData.length
                        + "\n\n",
                snapshotData);
    }

    private String captureViaHeader() {
        try (RawConnection client = RawConnection.to(frontendOfB);
                RawConnection next = requestVersion(client)) {
            return next.headers()
                    .lines()
                    .filter(line -> line.startsWith("Via: "))
                    .map(line -> line.substring("Via: ".length()))
                    .findFirst()
                    .orElseThrow();
        }
    }

    private RawConnection requestVersion(RawConnection client) {
        client.send("GET /version HTTP/1.1\nHost: b\n\n");
        return memberB.accept();
    }

    private void assertLoop(String headers, byte[] body) {
        try (RawConnection client = RawConnection.to(frontend)) {
            client.send(headers).send(body);

            assertThat(client.headers()).as(headers).startsWith("HTTP/1.1 508 ");
            String line = "forwarding loop detected at the frontend of member a";
            assertThat(client.text(line.length())).isEqualTo(line);
        }
    }
}
