package dev.rafthttp.relay;

import static dev.rafthttp.relay.fixture.Relays.snapshotHeader;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.rafthttp.internal.server.connector.SnapshotSlots;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.raftpb.MessageType;
import dev.rafthttp.relay.fixture.RawConnection;
import dev.rafthttp.relay.fixture.Relays;
import dev.rafthttp.relay.traffic.DirectionCounts;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** {@code POST /raft/snapshot}, over sockets: it passes as it comes, and what breaks on one side breaks on the other. */
class SnapshotIT extends RelayFixture {
    private static final Message MESSAGE = Message.newBuilder()
            .setType(MessageType.MsgSnap)
            .setFrom(Relays.B.value())
            .setTo(Relays.A.value())
            .build();
    private static final String HEADERS = "POST /raft/snapshot HTTP/1.1\nHost: a\nX-Server-From: b\n"
            + Relays.OF_CLUSTER + "Transfer-Encoding: chunked\n\n";

    private static RawConnection chunk(RawConnection client, byte[] bytes) {
        return client.send(Integer.toHexString(bytes.length) + "\n").send(bytes).send("\n");
    }

    @Test
    void shouldShowASnapshotInTheTap() throws Exception {
        HttpResponse<Stream<String>> tap = HttpClient.newHttpClient()
                .send(
                        HttpRequest.newBuilder(options.api().listen().resolve("/v1/tap?type=MsgSnap"))
                                .build(),
                        BodyHandlers.ofLines());
        try (RawConnection client = RawConnection.to(frontend)) {
            client.send(HEADERS);
            try (RawConnection next = origin.accept()) {
                chunk(client, snapshotHeader());
                assertThat(tap.body().findFirst().orElseThrow())
                        .contains("MsgSnap")
                        .contains("b → a");
                chunk(client, new byte[] {1}).send("0\n\n");
                next.headers();
                next.chunks();
                next.send("HTTP/1.1 204 No Content\nX-Etcd-Cluster-ID: cafe\n\n");
            }
            assertThat(client.headers()).startsWith("HTTP/1.1 204 ");
        }
    }

    @Test
    void shouldPassEachPieceOnAtOnceAndCountTheMessageWhenItComesByteForByte() {
        byte[] header = snapshotHeader();
        try (RawConnection client = RawConnection.to(frontend)) {
            client.send(HEADERS);
            try (RawConnection next = origin.accept()) {
                assertThat(next.headers().toLowerCase(Locale.ROOT))
                        .startsWith("post /raft/snapshot ")
                        .doesNotContain("expect:");
                for (byte each : header) {
                    chunk(client, new byte[] {each});
                }
                await().untilAsserted(() -> assertThat(counts().types()).containsKey(MessageType.MsgSnap));
                chunk(client, new byte[] {1, 2, 3}).send("0\n\n");
                byte[] body = next.chunks();
                assertThat(body).hasSize(header.length + 3).startsWith(header).endsWith(1, 2, 3);
                next.send("HTTP/1.1 204 No Content\nX-Etcd-Cluster-ID: cafe\n\n");
            }
            assertThat(client.headers()).startsWith("HTTP/1.1 204 ");
        }
        await().untilAsserted(() ->
                assertThat(counts().types().get(MessageType.MsgSnap).out()).isEqualTo(1));
    }

    @Test
    void shouldNotLookWholeToTheMemberWhenTheSenderBreaks() {
        try (RawConnection client = RawConnection.to(frontend)) {
            client.send(HEADERS);
            try (RawConnection next = origin.accept()) {
                next.headers();
                chunk(client, snapshotHeader());
                next.bytes(snapshotHeader().length);
                client.reset();
                assertThat(next.rest()).as("not the last chunk").doesNotContain("0\r\n");
            }
        }
        await().untilAsserted(() -> assertThat(counts().inDoubtSum()).isEqualTo(1));
    }

    @Test
    void shouldFailToTheSenderWhenTheMemberBreaks() {
        try (RawConnection client = RawConnection.to(frontend)) {
            client.send(HEADERS);
            try (RawConnection next = origin.accept()) {
                next.headers();
                chunk(client, snapshotHeader());
                next.bytes(snapshotHeader().length);
                next.reset();
            }
            assertThat(client.rest()).doesNotContain("HTTP/1.1 2");
        }
    }

    @Test
    void shouldPassTheRefusalOnBeforeTheBodyWhenTheMemberRefusesTheHeaders() {
        try (RawConnection client = RawConnection.to(frontend)) {
            client.send(HEADERS);
            try (RawConnection next = origin.accept()) {
                next.headers();
                next.send("HTTP/1.1 412 Precondition Failed\nContent-Length: 19\n\ncluster ID mismatch");
            }
            assertThat(client.headers()).startsWith("HTTP/1.1 412 ");
            assertThat(client.text(19)).isEqualTo("cluster ID mismatch");
        }
    }

    @Test
    void shouldRespond502WithItsWordsWhenAProxyForbids() {
        try (RawConnection client = RawConnection.to(frontend)) {
            client.send(HEADERS);
            try (RawConnection next = origin.accept()) {
                next.headers();
                next.send("HTTP/1.1 403 Forbidden\nContent-Length: 19\n\nRBAC: access denied");
            }
            assertThat(client.headers()).startsWith("HTTP/1.1 502 ");
            assertThat(client.text(48)).isEqualTo("the next hop answered 403 \"RBAC: access denied\"\n");
        }
    }

    @Test
    void shouldPassTheRefusalOnWhenTheMemberRefusesWithinTheBody() {
        try (RawConnection client = RawConnection.to(frontend)) {
            client.send(HEADERS);
            try (RawConnection next = origin.accept()) {
                next.headers();
                chunk(client, snapshotHeader());
                next.bytes(snapshotHeader().length);
                next.send("HTTP/1.1 500 Internal Server Error\nContent-Length: 4\n\nfull");
                assertThat(client.headers()).startsWith("HTTP/1.1 500 ");
                assertThat(client.text(4)).isEqualTo("full");
            }
        }
    }

    /** A client that writes all of its request before it reads. */
    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void shouldBeHeardToPassARefusalOnWhenTheWholeSnapshotDataIsWrittenFirst(boolean memberHangsUp) {
        byte[] piece = new byte[1 << 20];
        try (RawConnection client = RawConnection.to(frontend)) {
            client.send(HEADERS);
            try (RawConnection next = origin.accept()) {
                next.headers();
                chunk(client, snapshotHeader());
                next.bytes(snapshotHeader().length);
                next.send("HTTP/1.1 500 Internal Server Error\nContent-Length: 4\n\nfull");
                if (memberHangsUp) {
                    next.endOutput();
                }
                for (int i = 0; i < 64; i++) {
                    chunk(client, piece);
                }
                client.send("0\n\n");
                assertThat(client.headers()).startsWith("HTTP/1.1 500 ");
                assertThat(client.text(4)).isEqualTo("full");
            }
            client.send("GET /version HTTP/1.1\nHost: a\n\n");
            try (RawConnection next = origin.accept()) {
                assertThat(next.headers()).startsWith("GET /version ");
            }
        }
        await().untilAsserted(() -> assertThat(counts().types())
                .containsExactly(
                        Map.entry(MessageType.MsgSnap, new DirectionCounts.TypeCounts(1, 0, Map.of("refused", 1L)))));
    }

    @Test
    void shouldBeHeardToPassARefusalOnOfAnyRequestWhenItsBodyIsWrittenFirst() {
        byte[] piece = new byte[1 << 20];
        try (RawConnection client = RawConnection.to(frontend)) {
            client.send("POST /other HTTP/1.1\nHost: a\nTransfer-Encoding: chunked\n\n");
            try (RawConnection next = origin.accept()) {
                next.headers();
                next.send("HTTP/1.1 404 Not Found\nContent-Length: 4\n\nnone");
                for (int i = 0; i < 64; i++) {
                    chunk(client, piece);
                }
                client.send("0\n\n");
                assertThat(client.headers()).startsWith("HTTP/1.1 404 ");
                assertThat(client.text(4)).isEqualTo("none");
            }
        }
    }

    @Test
    void shouldNotAskForTheBodyWhenTheMemberRefusesTheHeaders() {
        try (RawConnection client = RawConnection.to(frontend)) {
            client.send(HEADERS.replace("\n\n", "\nExpect: 100-continue\n\n"));
            try (RawConnection next = origin.accept()) {
                next.headers();
                next.send("HTTP/1.1 412 Precondition Failed\nContent-Length: 19\n\ncluster ID mismatch");
            }
            assertThat(client.headers()).startsWith("HTTP/1.1 412 ");
            assertThat(client.text(19)).isEqualTo("cluster ID mismatch");
            assertThat(client.isHungUpOn()).isTrue();
        }
    }

    @Test
    void shouldAskForTheBodyOnlyWhenTheMemberWantsIt() {
        try (RawConnection client = RawConnection.to(frontend)) {
            client.send(HEADERS.replace("\n\n", "\nExpect: 100-continue\n\n"));
            try (RawConnection next = origin.accept()) {
                next.headers();
                next.send("HTTP/1.1 100 Continue\n\n");
                assertThat(client.headers()).startsWith("HTTP/1.1 100 ");
                chunk(client, snapshotHeader()).send("0\n\n");
                assertThat(next.chunks()).isEqualTo(snapshotHeader());
                next.send("HTTP/1.1 204 No Content\nX-Etcd-Cluster-ID: cafe\n\n");
            }
            assertThat(client.headers()).startsWith("HTTP/1.1 204 ");
        }
    }

    @Test
    void shouldHangUpWhenTheMemberIsGone() {
        origin.close();
        try (RawConnection client = RawConnection.to(frontend)) {
            client.send(HEADERS);
            assertThat(client.isHungUpOn()).isTrue();
        }
    }

    @Test
    void shouldRespondAndNotHandOnASnapshotForAnotherMember() {
        byte[] message = MESSAGE.toBuilder().setTo(Relays.C.value()).build().toByteArray();
        byte[] header = ByteBuffer.allocate(Long.BYTES + message.length)
                .putLong(message.length)
                .put(message)
                .array();
        try (RawConnection client = RawConnection.to(frontend)) {
            client.send(HEADERS);
            try (RawConnection next = origin.accept()) {
                next.headers();
                chunk(client, header);
                assertThat(client.headers()).startsWith("HTTP/1.1 412 ");
                assertThat(client.text(18)).isEqualTo("to field mismatch\n");
                assertThat(next.rest()).isEmpty();
            }
        }
        await().untilAsserted(() -> assertThat(counts().types())
                .containsExactly(Map.entry(
                        MessageType.MsgSnap, new DirectionCounts.TypeCounts(1, 0, Map.of("to_mismatch", 1L)))));
    }

    @Test
    void shouldBeHeardToRefuseASnapshotWhenTheWholeSnapshotDataIsWrittenFirst() {
        byte[] toC = MESSAGE.toBuilder().setTo(Relays.C.value()).build().toByteArray();
        byte[] piece = new byte[1 << 20];
        try (RawConnection client = RawConnection.to(frontend)) {
            client.send(HEADERS);
            try (RawConnection next = origin.accept()) {
                next.headers();
                chunk(
                        client,
                        ByteBuffer.allocate(Long.BYTES).putLong(toC.length).array());
                chunk(client, toC);
                for (int i = 0; i < 64; i++) {
                    chunk(client, piece);
                }
                client.send("0\n\n");
                assertThat(client.headers()).startsWith("HTTP/1.1 412 ");
                assertThat(client.text(18)).isEqualTo("to field mismatch\n");
            }
        }
    }

    /** Lengths of 1 TiB and of 2^64 - 1, bytes that are no message, and a message that does not end. */
    @ParameterizedTest
    @ValueSource(strings = {"000001000000000005", "ffffffffffffffff05", "0000000000000001ff", "000000000000000208"})
    void shouldCountADecodeErrorAndNotHandOnASnapshotWhoseMessageCannotBeRead(String hex) {
        try (RawConnection client = RawConnection.to(frontend)) {
            client.send(HEADERS.replace("Transfer-Encoding: chunked", "Content-Length: 9"));
            try (RawConnection next = origin.accept()) {
                next.headers();
                client.send(HexFormat.of().parseHex(hex));

                assertThat(client.headers()).startsWith("HTTP/1.1 400 ");
                assertThat(client.text(31)).isEqualTo("failed to decode raft message (");
                assertThat(next.rest()).doesNotContain("\5");
            }
        }
        assertThat(counts().undecodableSum()).isEqualTo(1);
    }

    @Test
    void shouldRefuseASnapshotWhenItsSenderUsesAllOfItsSlots() {
        List<RawConnection> held = new ArrayList<>();
        try {
            for (int i = 0; i < SnapshotSlots.PER_SENDER; i++) {
                held.add(RawConnection.to(frontend).send(HEADERS));
                held.add(origin.accept());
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
