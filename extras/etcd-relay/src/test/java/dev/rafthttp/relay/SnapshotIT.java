package dev.rafthttp.relay;

import static dev.rafthttp.relay.fixture.Relays.snapshotHeader;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.rafthttp.internal.server.connector.SnapshotSlots;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.raftpb.MessageType;
import dev.rafthttp.relay.fixture.Relays;
import dev.rafthttp.relay.traffic.DirectionCounts;
import dev.rafthttp.testkit.RawConnection;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Verifies that {@code POST /raft/snapshot} is stored and forwarded, and that failures propagate in both directions.
 */
class SnapshotIT extends RelayFixture {
    private static final Message MESSAGE = Message.newBuilder()
            .setType(MessageType.MsgSnap)
            .setFrom(Relays.B.value())
            .setTo(Relays.A.value())
            .build();
    private static final String HEADERS = "POST /raft/snapshot HTTP/1.1\nHost: a\nX-Server-From: b\n"
            + Relays.CLUSTER_HEADERS + "Transfer-Encoding: chunked\n\n";

    private static RawConnection chunk(RawConnection client, byte[] bytes) {
        return client.send(Integer.toHexString(bytes.length) + "\n").send(bytes).send("\n");
    }

    /** Sends a snapshot, and returns the member's connection once the request's headers have arrived. */
    private RawConnection begin(RawConnection client) {
        chunk(chunk(client.send(HEADERS), snapshotHeader()), new byte[] {1, 2, 3, 4})
                .send("0\n\n");
        RawConnection next = origin.accept();
        assertThat(next.headers()).startsWith("POST /raft/snapshot ");
        return next;
    }

    private String[] storedFiles() {
        return options.storage().snapshotDir().toFile().list((directory, name) -> name.startsWith("upload-"));
    }

    private void awaitCounts(long out, Map<String, Long> dropped) {
        await().untilAsserted(() -> assertThat(counts().types())
                .containsExactly(Map.entry(MessageType.MsgSnap, new DirectionCounts.TypeCounts(1, out, dropped))));
    }

    private void assertNothingForwarded() {
        try (RawConnection client = RawConnection.to(frontend)) {
            client.send("GET /version HTTP/1.1\nHost: a\n\n");
            try (RawConnection next = origin.accept()) {
                assertThat(next.headers()).startsWith("GET /version ");
            }
        }
    }

    @Test
    void shouldPublishSnapshotToTap() throws Exception {
        HttpResponse<Stream<String>> tap = HttpClient.newHttpClient()
                .send(
                        HttpRequest.newBuilder(options.api().listen().resolve("/v1/tap?type=MsgSnap"))
                                .build(),
                        BodyHandlers.ofLines());
        try (RawConnection client = RawConnection.to(frontend)) {
            chunk(client.send(HEADERS), snapshotHeader()).send("0\n\n");

            assertThat(tap.body().findFirst().orElseThrow()).contains("MsgSnap", "b → a");
        }
    }

    @Test
    void shouldForwardAndCountSnapshot() {
        try (RawConnection client = RawConnection.to(frontend);
                RawConnection next = begin(client)) {
            assertThat(next.chunks())
                    .hasSize(snapshotHeader().length + 4)
                    .startsWith(snapshotHeader())
                    .endsWith(1, 2, 3, 4);
            next.send("HTTP/1.1 204 No Content\nX-Etcd-Cluster-ID: cafe\n\n");

            assertThat(client.headers()).startsWith("HTTP/1.1 204 ");
        }
        awaitCounts(1, Map.of());
        assertThat(storedFiles()).isEmpty();
    }

    @Test
    void shouldDiscardSnapshotWhenSenderDisconnects() {
        try (RawConnection client = RawConnection.to(frontend)) {
            chunk(client.send(HEADERS), snapshotHeader());
            await().untilAsserted(() -> assertThat(storedFiles()).isNotEmpty());

            client.reset();
        }

        await().untilAsserted(() -> assertThat(storedFiles()).isEmpty());
        assertNothingForwarded();
        assertThat(counts().types()).isEmpty();
    }

    @Test
    void shouldCloseConnectionWhenMemberDisconnects() {
        try (RawConnection client = RawConnection.to(frontend);
                RawConnection next = begin(client)) {
            next.reset();

            assertThat(client.isClosedByPeer()).isTrue();
        }
    }

    @Test
    void shouldCloseConnectionWhenMemberIsDown() {
        origin.close();
        try (RawConnection client = RawConnection.to(frontend)) {
            chunk(client.send(HEADERS), snapshotHeader()).send("0\n\n");

            assertThat(client.isClosedByPeer()).isTrue();
        }
        awaitCounts(0, Map.of("unreachable", 1L));
    }

    @Test
    void shouldNotWaitForDataWhenMemberWasJustFoundDown() {
        origin.close();
        try (RawConnection first = RawConnection.to(frontend);
                RawConnection second = RawConnection.to(frontend)) {
            chunk(first.send(HEADERS), snapshotHeader()).send("0\n\n");
            assertThat(first.isClosedByPeer()).isTrue();

            chunk(second.send(HEADERS), snapshotHeader());

            assertThat(second.isClosedByPeer()).isTrue();
        }
        await().untilAsserted(() -> assertThat(counts().types())
                .containsEntry(MessageType.MsgSnap, new DirectionCounts.TypeCounts(2, 0, Map.of("unreachable", 2L))));
    }

    @Test
    void shouldStopForwardingWhenSenderDisconnectsAfterItsData() {
        try (RawConnection client = RawConnection.to(frontend);
                RawConnection next = begin(client)) {
            next.chunks();

            client.reset();

            assertThat(next.isClosedByPeer()).isTrue();
        }
        await().untilAsserted(() -> assertThat(storedFiles()).isEmpty());
    }

    @ParameterizedTest
    @CsvSource({
        "412 Precondition Failed, cluster ID mismatch, 412, cluster ID mismatch",
        "500 Internal Server Error, full, 500, full",
        "403 Forbidden, RBAC: access denied, 502,"
                + " the next hop is not a member of this cluster (it responded with 403 \"RBAC: access denied\")"
    })
    void shouldForwardRejection(String statusLine, String body, int status, String expected) {
        try (RawConnection client = RawConnection.to(frontend);
                RawConnection next = begin(client)) {
            next.send("HTTP/1.1 " + statusLine + "\nX-Etcd-Cluster-ID: cafe\nContent-Length: " + body.length() + "\n\n"
                    + body);

            assertThat(client.headers()).startsWith("HTTP/1.1 " + status + " ");
            assertThat(client.text(expected.length())).isEqualTo(expected);
        }
        awaitCounts(0, Map.of("rejected", 1L));
    }

    @Test
    void shouldRejectSnapshotWithWrongRecipient() {
        byte[] message = MESSAGE.toBuilder().setTo(Relays.C.value()).build().toByteArray();
        byte[] header = ByteBuffer.allocate(Long.BYTES + message.length)
                .putLong(message.length)
                .put(message)
                .array();
        try (RawConnection client = RawConnection.to(frontend)) {
            chunk(client.send(HEADERS), header);

            assertThat(client.headers()).startsWith("HTTP/1.1 412 ");
            assertThat(client.text(18)).isEqualTo("to field mismatch\n");
        }
        assertNothingForwarded();
        awaitCounts(0, Map.of("to_mismatch", 1L));
    }

    /** The inputs are lengths of 1 TiB and 2^64 - 1, an invalid message, and a truncated message. */
    @ParameterizedTest
    @ValueSource(strings = {"000001000000000005", "ffffffffffffffff05", "0000000000000001ff", "000000000000000208"})
    void shouldRejectAndCountUndecodableSnapshot(String hex) {
        try (RawConnection client = RawConnection.to(frontend)) {
            client.send(HEADERS.replace("Transfer-Encoding: chunked", "Content-Length: 9"))
                    .send(HexFormat.of().parseHex(hex));

            assertThat(client.headers()).startsWith("HTTP/1.1 400 ");
            assertThat(client.text(31)).isEqualTo("failed to decode raft message (");
        }
        assertNothingForwarded();
        assertThat(counts().undecodableSum()).isEqualTo(1);
    }

    @Test
    void shouldRejectSnapshotWhenSenderHasNoFreeSlot() {
        List<RawConnection> held = new ArrayList<>();
        try {
            for (int i = 0; i < SnapshotSlots.PER_SENDER; i++) {
                held.add(RawConnection.to(frontend).send(HEADERS.replace("\n\n", "\nExpect: 100-continue\n\n")));
                assertThat(held.get(i).headers()).startsWith("HTTP/1.1 100 ");
            }
            try (RawConnection client = RawConnection.to(frontend)) {
                assertThat(client.send(HEADERS).headers()).startsWith("HTTP/1.1 503 ");
                assertThat(client.text(18)).isEqualTo("too many snapshots");
            }
        } finally {
            held.forEach(RawConnection::close);
        }
    }
}
