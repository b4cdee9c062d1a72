package dev.rafthttp.relay;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import dev.rafthttp.admin.config.TransportSettings;
import dev.rafthttp.internal.memory.MemoryBudget;
import dev.rafthttp.internal.snapshot.UploadHeaders;
import dev.rafthttp.raftpb.Entry;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.raftpb.MessageType;
import dev.rafthttp.relay.fixture.Relays;
import dev.rafthttp.relay.proxy.RelayMember;
import dev.rafthttp.relay.traffic.DirectionCounts;
import dev.rafthttp.testkit.LogLines;
import dev.rafthttp.testkit.RawConnection;
import java.net.URI;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the validation, forwarding and accounting of {@code POST /raft} over real sockets. */
class PostIT extends RelayFixture {
    private static final byte[] MESSAGE = message().build().toByteArray();

    private static Message.Builder message() {
        return Message.newBuilder()
                .setType(MessageType.MsgApp)
                .setFrom(Relays.B.value())
                .setTo(Relays.A.value())
                .setTerm(7)
                .addEntries(Entry.newBuilder().setTerm(7).setIndex(1));
    }

    private static String headers(String length) {
        return "POST /raft HTTP/1.1\nHost: a\nX-Server-From: b\nContent-Type: application/protobuf\n"
                + Relays.CLUSTER_HEADERS + length + "\n\n";
    }

    private static String withLength() {
        return headers("Content-Length: " + MESSAGE.length);
    }

    private void awaitCounts(long in, long out, Map<String, Long> dropped) {
        await().untilAsserted(() -> assertThat(counts().types())
                .containsExactly(Map.entry(MessageType.MsgApp, new DirectionCounts.TypeCounts(in, out, dropped))));
    }

    @Test
    void shouldStripVerifiedChecksum() {
        String digest = UploadHeaders.crc32c(List.of(ByteBuffer.wrap(MESSAGE)));
        try (RawConnection client = RawConnection.to(frontend)) {
            client.send(headers("Content-Digest: " + digest + "\nContent-Length: " + MESSAGE.length))
                    .send(MESSAGE);
            try (RawConnection next = origin.accept()) {
                assertThat(next.headers()).doesNotContainIgnoringCase("digest");
                assertThat(next.bytes(MESSAGE.length)).isEqualTo(MESSAGE);
            }
        }
    }

    @Test
    void shouldForwardMessageAndResponseUnchanged() {
        try (RawConnection client = RawConnection.to(frontend)) {
            client.send(withLength()).send(MESSAGE);
            try (RawConnection next = origin.accept()) {
                assertThat(next.headers().lines())
                        .contains(
                                "POST /raft HTTP/1.1",
                                "X-Server-From: b",
                                "X-Etcd-Cluster-ID: cafe",
                                "X-Server-Version: 3.6.0",
                                "Content-Type: application/protobuf",
                                "Content-Length: " + MESSAGE.length);
                assertThat(next.bytes(MESSAGE.length)).isEqualTo(MESSAGE);
                next.send("HTTP/1.1 204 No Content\nX-Etcd-Cluster-ID: cafe\n\n");
            }
            assertThat(client.headers()).startsWith("HTTP/1.1 204 No Content\n").contains("X-Etcd-Cluster-ID: cafe\n");
        }
        awaitCounts(1, 1, Map.of());
    }

    @Test
    void shouldPublishMessageToTap() {
        try (RawConnection tap = RawConnection.to(options.api().listen());
                RawConnection client = RawConnection.to(frontend)) {
            // Use HTTP/1.0 to avoid chunked encoding.
            tap.send("GET /v1/tap?type=MsgApp HTTP/1.0\n\n");
            assertThat(tap.headers()).startsWith("HTTP/1.1 200 ");

            client.send(withLength()).send(MESSAGE);

            assertThat(new String(tap.bytes(100), StandardCharsets.UTF_8))
                    .containsPattern("^20.*Z +b → a +MsgApp +term 7 ");
        }
    }

    @Test
    void shouldBufferChunkedMessageAfterExpectContinue() {
        try (RawConnection client = RawConnection.to(frontend)) {
            client.send(headers("Transfer-Encoding: chunked\nExpect: 100-continue"));
            assertThat(client.headers()).startsWith("HTTP/1.1 100 ");
            client.send("1\n").send(new byte[] {MESSAGE[0]}).send("\n");
            client.send(Integer.toHexString(MESSAGE.length - 1) + "\n")
                    .send(Arrays.copyOfRange(MESSAGE, 1, MESSAGE.length))
                    .send("\n0\n\n");
            try (RawConnection next = origin.accept()) {
                assertThat(next.headers().toLowerCase(Locale.ROOT))
                        .contains("content-length: " + MESSAGE.length + "\n")
                        .doesNotContain("transfer-encoding")
                        .doesNotContain("expect");
                assertThat(next.bytes(MESSAGE.length)).isEqualTo(MESSAGE);
                next.send("HTTP/1.1 204 No Content\nX-Etcd-Cluster-ID: cafe\n\n");
            }
            assertThat(client.headers()).startsWith("HTTP/1.1 204 ");
        }
        awaitCounts(1, 1, Map.of());
    }

    @Test
    void shouldForwardRejectionFromMember() {
        try (RawConnection client = RawConnection.to(frontend)) {
            client.send(withLength()).send(MESSAGE);
            try (RawConnection next = origin.accept()) {
                next.headers();
                next.bytes(MESSAGE.length);
                next.send("HTTP/1.1 412 Precondition Failed\nX-Etcd-Cluster-ID: beef\nContent-Length: 19\n\n"
                        + "cluster ID mismatch");
            }
            assertThat(client.headers()).startsWith("HTTP/1.1 412 ").contains("X-Etcd-Cluster-ID: beef\n");
            assertThat(client.text(19)).isEqualTo("cluster ID mismatch");
        }
        awaitCounts(1, 0, Map.of("rejected", 1L));
    }

    private String responseTo403(String body) {
        return responseTo("403 Forbidden\nX-Etcd-Cluster-ID: cafe", body);
    }

    private String responseTo(String statusAndHeaders, String body) {
        try (RawConnection client = RawConnection.to(frontend)) {
            client.send(withLength()).send(MESSAGE);
            try (RawConnection next = origin.accept()) {
                next.headers();
                next.bytes(MESSAGE.length);
                next.send("HTTP/1.1 " + statusAndHeaders + "\nContent-Length: " + body.length() + "\n\n")
                        .send(body.getBytes(StandardCharsets.UTF_8));
            }
            String headers = client.headers();
            Matcher length = Pattern.compile("Content-Length: (\\d+)").matcher(headers);
            assertThat(length.find()).isTrue();
            return headers + client.text(Integer.parseInt(length.group(1)));
        }
    }

    @Test
    void shouldForward403WhenMemberReportsRemoval() {
        assertThat(responseTo403("cannot process message from removed member\n"))
                .startsWith("HTTP/1.1 403 ")
                .contains("X-Etcd-Cluster-ID: cafe\n")
                .endsWith("\n\ncannot process message from removed member\n");
        awaitCounts(1, 0, Map.of("rejected", 1L));
    }

    /** WIRE: etcd shuts down permanently if a post receives 403. */
    @ParameterizedTest
    @ValueSource(strings = {"RBAC: access denied", "", "cannot process message to mismatch member\n"})
    void shouldRespond502WhenProxyResponds403(String text) {
        assertThat(responseTo403(text))
                .startsWith("HTTP/1.1 502 ")
                .contains("X-Etcd-Cluster-ID: cafe\n")
                .contains("\n\nthe next hop is not a member of this cluster (it responded with 403", text.strip());
        awaitCounts(1, 0, Map.of("rejected", 1L));
    }

    @Test
    void shouldRespond400WhenBodyIsUndecodable() {
        try (RawConnection client = RawConnection.to(frontend)) {
            client.send(headers("Content-Length: 3")).send(new byte[] {0x0a, 0x7f, 0x01});
            assertThat(client.headers()).startsWith("HTTP/1.1 400 ").contains("X-Etcd-Cluster-ID: cafe\n");
            assertThat(client.text(33)).isEqualTo("error unmarshalling raft message\n");
        }
        assertThat(counts().undecodableSum()).isEqualTo(1);
    }

    @ParameterizedTest
    @ValueSource(strings = {"/raft", "/raft/snapshot"})
    void shouldRespond415WhenContentEncodingIsUnsupported(String path) {
        try (RawConnection client = RawConnection.to(frontend)) {
            String encoded = withLength().replace("/raft", path).replace("\n\n", "\nContent-Encoding: gzip\n\n");
            client.send(encoded).send(MESSAGE);
            assertThat(client.headers()).startsWith("HTTP/1.1 415 ").contains("X-Etcd-Cluster-ID: cafe\n");
            String line = "Unsupported Media Type (Content-Encoding \"gzip\" is not supported)\n";
            assertThat(client.text(line.length())).isEqualTo(line);
        }
        assertThat(counts().undecodableSum()).isEqualTo(1);
    }

    @Test
    void shouldAcceptIdentityContentEncoding() {
        try (RawConnection client = RawConnection.to(frontend)) {
            client.send(withLength().replace("\n\n", "\nContent-Encoding: identity\n\n"))
                    .send(MESSAGE);
            try (RawConnection next = origin.accept()) {
                next.headers();
                assertThat(next.bytes(MESSAGE.length)).isEqualTo(MESSAGE);
                next.send("HTTP/1.1 204 No Content\nX-Etcd-Cluster-ID: cafe\n\n");
            }
            assertThat(client.headers()).startsWith("HTTP/1.1 204 ");
        }
    }

    @Test
    void shouldRejectMessageWithWrongSenderOrRecipient() {
        byte[] forC = message().setTo(Relays.C.value()).build().toByteArray();
        byte[] fromC = message().setFrom(Relays.C.value()).build().toByteArray();
        try (RawConnection client = RawConnection.to(frontend)) {
            client.send(headers("Content-Length: " + forC.length)).send(forC);
            assertThat(client.headers()).startsWith("HTTP/1.1 412 ").contains("X-Etcd-Cluster-ID: cafe\n");
            assertThat(client.text(18)).isEqualTo("to field mismatch\n");

            client.send(headers("Content-Length: " + fromC.length)).send(fromC);
            assertThat(client.headers()).startsWith("HTTP/1.1 404 ");
            assertThat(client.text(13)).isEqualTo("invalid from\n");

            client.send(withLength()).send(MESSAGE);
            try (RawConnection next = origin.accept()) {
                next.headers();
                assertThat(next.bytes(MESSAGE.length))
                        .as("first forwarded message")
                        .isEqualTo(MESSAGE);
                next.send("HTTP/1.1 204 No Content\nX-Etcd-Cluster-ID: cafe\n\n");
            }
            assertThat(client.headers()).startsWith("HTTP/1.1 204 ");
        }
        awaitCounts(3, 1, Map.of("to_mismatch", 1L, "from_mismatch", 1L));
    }

    @Test
    void shouldAcceptProposalForwardedForAnotherMember() {
        byte[] proposal = message()
                .setType(MessageType.MsgProp)
                .setFrom(Relays.C.value())
                .build()
                .toByteArray();
        try (RawConnection client = RawConnection.to(frontend)) {
            client.send(headers("Content-Length: " + proposal.length)).send(proposal);
            try (RawConnection next = origin.accept()) {
                next.headers();
                assertThat(next.bytes(proposal.length)).isEqualTo(proposal);
                next.send("HTTP/1.1 204 No Content\nX-Etcd-Cluster-ID: cafe\n\n");
            }
            assertThat(client.headers()).startsWith("HTTP/1.1 204 ");
        }
    }

    @Test
    void shouldRespond413WhenContentLengthExceedsLimit() {
        try (RawConnection client = RawConnection.to(frontend)) {
            client.send(headers("Content-Length: " + (MemoryBudget.ofProcess().maxMessageBytes() + 1)));
            assertThat(client.headers()).startsWith("HTTP/1.1 413 ");
        }
    }

    @Test
    void shouldApplyConfiguredMessageLimit() {
        URI other = Relays.freeUrl();
        RelayMember otherB = Relays.member(Relays.B, Relays.freeUrl(), Relays.freeUrl());
        TransportSettings limits = Relays.SETTINGS.with(builder -> builder.maxMessageBytes(1 << 10));
        try (Relay limited = new Relay(Relays.options(limits, Relays.member(Relays.A, other, origin.url()), otherB))) {
            limited.start();
            try (RawConnection above = RawConnection.to(other)) {
                above.send(headers("Content-Length: 1025"));
                String response = above.headers();
                assertThat(response).startsWith("HTTP/1.1 413 ");
                int length = Integer.parseInt(response.replaceAll("(?s).*Content-Length: (\\d+).*", "$1"));
                assertThat(above.text(length)).contains("the limit is 1024 bytes");
            }
            try (RawConnection within = RawConnection.to(other)) {
                within.send(headers("Content-Length: " + MESSAGE.length)).send(MESSAGE);
                try (RawConnection next = origin.accept()) {
                    next.headers();
                    next.send("HTTP/1.1 204 No Content\nX-Etcd-Cluster-ID: cafe\n\n");
                }
                assertThat(within.headers()).startsWith("HTTP/1.1 204 ");
            }
        }
    }

    @Test
    void shouldRateLimitWarningsForUndecodablePosts() {
        int posts = 10;
        try (LogLines log = LogLines.named("dev.rafthttp.internal.server.Rejections")) {
            for (int i = 0; i < posts; i++) {
                try (RawConnection client = RawConnection.to(frontend)) {
                    client.send(headers("Content-Length: 3")).send(new byte[] {0x0a, 0x7f, 0x01});
                    assertThat(client.headers()).startsWith("HTTP/1.1 400 ");
                }
            }
            assertThat(log.warnings()).hasSizeLessThan(posts / 2);
            assertThat(log.warnings().get(0))
                    .contains("failed to parse message of 3 bytes: ")
                    .doesNotContain("suppressed");
        }
        assertThat(counts().undecodableSum()).isEqualTo(posts);
    }

    @Test
    void shouldCloseConnectionWhenMemberIsDown() {
        origin.close();
        try (RawConnection client = RawConnection.to(frontend)) {
            client.send(withLength()).send(MESSAGE);
            assertThat(client.isClosedByPeer()).isTrue();
        }
        awaitCounts(1, 0, Map.of("unreachable", 1L));
    }

    @Test
    void shouldCountPostAsInDoubtWhenMemberDisconnects() {
        try (RawConnection client = RawConnection.to(frontend)) {
            client.send(withLength()).send(MESSAGE);
            try (RawConnection next = origin.accept()) {
                next.headers();
                next.bytes(MESSAGE.length);
            }
            assertThat(client.isClosedByPeer()).isTrue();
        }
        await().untilAsserted(() -> assertThat(counts().inDoubtSum()).isEqualTo(1));
    }

    @Test
    void shouldNotForwardTruncatedMessage() {
        try (RawConnection client = RawConnection.to(frontend)) {
            client.send(withLength()).send(new byte[] {MESSAGE[0]});
            client.reset();
        }
        try (RawConnection another = RawConnection.to(frontend)) {
            another.send("GET /version HTTP/1.1\nHost: a\n\n");
            try (RawConnection next = origin.accept()) {
                assertThat(next.headers()).startsWith("GET /version ");
            }
        }
        assertThat(counts().types()).isEmpty();
    }

    @Test
    void shouldRejectUnknownSender() {
        byte[] untrusted = Message.newBuilder()
                .setType(MessageType.MsgHeartbeat)
                .setFrom(0x99)
                .setTo(Relays.A.value())
                .build()
                .toByteArray();
        try (RawConnection client = RawConnection.to(frontend)) {
            client.send(headers("Content-Length: " + untrusted.length).replace("X-Server-From: b", "X-Server-From: 99"))
                    .send(untrusted);
            assertThat(client.headers()).startsWith("HTTP/1.1 404 ");
        }
        assertThat(relay.traffic().directions().values())
                .allSatisfy(counts -> assertThat(counts.types()).isEmpty());
    }

    /** The member never responds in this test, so every response comes from the relay. */
    @ParameterizedTest
    @CsvSource({
        "post /raft, X-Server-From: b, 405",
        "Post /raft/snapshot, X-Server-From: b, 405",
        "POST /raft%2fsnapshot, X-Server-From: b, 404",
        "POST /%72aft, X-Server-From: b, 404",
        "GET /raft%2Fstream/message/b, X-Server-From: b, 404",
        "GET /raft/stream%2fmessage/b, X-Server-From: b, 404",
        "POST /raft, X-Server-Version: x, 412",
        "POST /raft/snapshot, X-Min-Cluster-Version: 3.0, 412",
        "POST /raft/snapshot, X-Server-From: 99, 404",
        "POST /raft/snapshot, X-Server-From: a, 404",
    })
    void shouldRejectAttemptsToBypassValidation(String line, String header, int status) {
        try (RawConnection client = RawConnection.to(frontend)) {
            String version = header.startsWith("X-Server-Version") ? "" : "X-Server-Version: 3.6.0\n";
            client.send(line + " HTTP/1.1\nHost: a\nX-Etcd-Cluster-ID: cafe\n" + version + header + "\nContent-Length: "
                            + MESSAGE.length + "\n\n")
                    .send(MESSAGE);

            assertThat(client.headers()).startsWith("HTTP/1.1 " + status + " ");
        }
    }

    @ParameterizedTest
    @CsvSource({
        "GET /members/hashkv, Transfer-Encoding: chunked",
        "POST /leases, Content-Length: 4097",
        "POST /leases/internal, Content-Length: 4097",
        "POST /members/promote/1, Content-Length: 4097",
    })
    void shouldRejectLargeBodyForPeerApi(String line, String length) {
        try (RawConnection client = RawConnection.to(frontend)) {
            assertThat(client.send(line + " HTTP/1.1\nHost: a\n" + length + "\n\n")
                            .headers())
                    .startsWith("HTTP/1.1 413 ");
        }
    }

    @ParameterizedTest
    @CsvSource({"403, 'X-Etcd-Cluster-ID: beef'", "403, 'Server: other'", "410, 'Server: other'"})
    void shouldRespond502WhenNonMemberReportsRemoval(int status, String header) {
        assertThat(responseTo(status + " No\n" + header, "cannot process message from removed member\n"))
                .startsWith("HTTP/1.1 502 ");
    }

    /**
     * WIRE: forwarding these headers is unsafe. etcd crashes on a malformed version, and posts to any URLs that an
     * unknown sender advertises.
     */
    @ParameterizedTest
    @ValueSource(strings = {"/raft", "/raft/snapshot"})
    void shouldNotForwardSenderHeaders(String path) {
        byte[] body = path.equals("/raft") ? MESSAGE : Relays.snapshotHeader();
        String chosen = "v3.8.0\nX-PeerURLs: http://evil.example:1\nX-Server-From: c\nx-etcd-cluster-id: beef\n"
                + "Connection: X-Server-From\nX-Other: evil\n";
        try (RawConnection client = RawConnection.to(frontend)) {
            client.send(headers("Content-Length: " + body.length)
                            .replace("/raft", path)
                            .replace("3.6.0\n", chosen))
                    .send(body);

            try (RawConnection next = origin.accept()) {
                assertThat(next.headers())
                        .contains(
                                "X-Server-From: b\n",
                                "X-PeerURLs: " + b.frontends().get(0) + "\n")
                        .doesNotContain("evil", "v3.", ": beef\n", "X-Server-From: c");
            }
        }
    }

    @Test
    void shouldReencodeAmbiguousMessage() {
        // The field tag exceeds 32 bits, so Java decodes the sender as member b and Go decodes it as member c.
        byte[] ambiguous = ByteString.copyFrom(MESSAGE)
                .concat(ByteString.fromHex("180c98808080100b"))
                .toByteArray();
        try (RawConnection client = RawConnection.to(frontend)) {
            client.send(headers("Content-Length: " + ambiguous.length)).send(ambiguous);

            try (RawConnection next = origin.accept()) {
                assertThat(next.headers()).contains("Content-Length: " + MESSAGE.length + "\n");
                assertThat(next.bytes(MESSAGE.length)).isEqualTo(MESSAGE);
            }
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"200 OK", "204 No Content", "204 No Content\nX-Etcd-Cluster-ID: beef"})
    void shouldRespond502WhenNonMemberAcceptsMessage(String response) {
        assertThat(responseTo(response, "")).startsWith("HTTP/1.1 502 ");

        awaitCounts(1, 1, Map.of());
        assertThat(counts().inDoubtSum()).isOne();
    }

    @ParameterizedTest
    @ValueSource(strings = {"Content-Length: 0", "Accept: */*"})
    void shouldRespond400WhenSnapshotBodyIsEmpty(String header) {
        try (RawConnection client = RawConnection.to(frontend)) {
            client.send(headers(header).replace("/raft", "/raft/snapshot"));

            assertThat(client.headers()).startsWith("HTTP/1.1 400 ");
        }
    }
}
