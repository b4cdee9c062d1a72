package dev.rafthttp.resilience;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.rafthttp.Dialect;
import dev.rafthttp.Lane;
import dev.rafthttp.MemberId;
import dev.rafthttp.fixture.TestCa;
import dev.rafthttp.internal.protocol.Protocol;
import dev.rafthttp.internal.tls.TlsMaterial;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.raftpb.MessageType;
import dev.rafthttp.testkit.LogLines;
import dev.rafthttp.testkit.RawConnection;
import dev.rafthttp.tls.MemberBinding;
import dev.rafthttp.tls.PeerTls;
import dev.rafthttp.transport.fixture.TestMember;
import java.io.IOException;
import java.net.URI;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Tests a member with a trusted certificate that impersonates another member as a client or server. */
class MemberIdentityIT {
    private static final Duration TIMEOUT = Duration.ofSeconds(60);
    private static final String REJECTED = "HTTP/1.1 412 Precondition Failed";

    private final LogLines rejections = LogLines.named("dev.rafthttp.internal.server.Rejections");
    private final LogLines dials = LogLines.named("dev.rafthttp.internal.health.OutageLog");
    private final TestCa ca = new TestCa("ca");
    private final Queue<Message> received = new ConcurrentLinkedQueue<>();
    private final List<TestMember> members = new ArrayList<>();

    @TempDir
    private Path directory;

    @AfterEach
    void close() {
        members.forEach(TestMember::close);
        rejections.close();
        dials.close();
    }

    private TestMember member(long id, PeerTls tls) {
        TestMember member = new TestMember(
                id,
                (lane, message) -> received.add(message),
                config -> config.tls(tls).unreachableTimeout(Duration.ofSeconds(20)));
        members.add(member);
        return member;
    }

    private static boolean areAttached(TestMember from, TestMember to) {
        return from.isAttached(to.id(), Lane.MSGAPP) && from.isAttached(to.id(), Lane.MESSAGE);
    }

    private static URI at(String host, TestMember member) {
        return URI.create("https://" + host + ":" + member.url().getPort());
    }

    /** Sends a request and returns the status line, plus the body if the status is 412. */
    private static String exchange(TestMember member, PeerTls as, String headers, byte[] body) throws IOException {
        try (RawConnection connection =
                RawConnection.to(member.url(), TlsMaterial.load(as).newContext())) {
            String common =
                    "Host: any\r\n" + Protocol.CLUSTER_ID + ": cafe\r\n" + Protocol.SERVER_VERSION + ": 3.6.0\r\n"
                            + Protocol.RAFT_TO + ": 1\r\nConnection: close\r\n"
                            + (body.length == 0 ? "" : "Content-Length: " + body.length + "\r\n");
            String status = connection
                    .send(headers + common + "\n")
                    .send(body)
                    .headers()
                    .split("\n", 2)[0];
            return status.equals(REJECTED) ? status + "\n" + connection.line() : status;
        }
    }

    private static String from(String path, long sender) {
        return path + " HTTP/1.1\r\n" + Protocol.SERVER_FROM + ": " + sender + "\r\n";
    }

    @ParameterizedTest
    @EnumSource
    void shouldRejectRequestsImpersonatingAnotherMember(Dialect dialect) throws Exception {
        TestMember one = member(1, ca.mutual(directory, "one", "127.0.0.1"));
        TestMember two = member(2, ca.mutual(directory, "two", "localhost"));
        PeerTls three = ca.mutual(directory, "three", "127.0.0.1");
        one.transport().addPeer(two.id(), List.of(at("localhost", two)), dialect);
        two.transport().addPeer(one.id(), List.of(one.url()), dialect);
        await().atMost(TIMEOUT).until(() -> areAttached(one, two) && areAttached(two, one));
        await().atMost(TIMEOUT).until(() -> one.statusOf(two.id()).activeSince().isPresent());
        Instant since = one.statusOf(two.id()).activeSince().orElseThrow();
        byte[] heartbeat = TestMember.message(MessageType.MsgHeartbeat, 2, 1, 7).toByteArray();
        byte[] snapshot = TestMember.message(MessageType.MsgSnap, 2, 1, 7).toByteArray();
        byte[] posted = ByteBuffer.allocate(Long.BYTES + snapshot.length)
                .putLong(snapshot.length)
                .put(snapshot)
                .array();

        List<String> responses = List.of(
                exchange(one, three, from("GET " + Protocol.PULL_MSGAPP_PATH + "/2", 2), new byte[0]),
                exchange(one, three, from("GET " + Protocol.PULL_MESSAGE_PATH + "/2", 2), new byte[0]),
                exchange(one, three, from("POST " + Protocol.PUSH_MSGAPP_PATH, 2), new byte[0]),
                exchange(one, three, from("POST " + Protocol.PUSH_MESSAGE_PATH, 2), new byte[0]),
                exchange(one, three, from("POST " + Protocol.PIPELINE_PATH, 2), heartbeat),
                exchange(one, three, from("POST " + Protocol.SNAPSHOT_PATH, 2), posted));

        assertThat(responses)
                .allSatisfy(response -> assertThat(response)
                        .isEqualTo(REJECTED + "\ncertificate belongs to another member (not valid for member 2)"));
        // Requests without a sender header must be rejected. Otherwise the server would have to buffer the body before
        // it could check the certificate.
        assertThat(List.of(
                        exchange(one, three, "POST " + Protocol.PIPELINE_PATH + " HTTP/1.1\r\n", heartbeat),
                        exchange(one, three, "POST " + Protocol.SNAPSHOT_PATH + " HTTP/1.1\r\n", posted)))
                .containsOnly("HTTP/1.1 404 Not Found");
        assertThat(received).isEmpty();
        assertThat(rejections.warnings())
                .anySatisfy(line -> assertThat(line)
                        .contains("certificate for \"CN=three\" (serial number ")
                        .contains("SANs IP:127.0.0.1) does not match member 2 (expected name: localhost"));
        // The real member's streams are unaffected, and its posts are accepted.
        assertThat(areAttached(one, two) && areAttached(two, one)).isTrue();
        assertThat(one.statusOf(two.id()).activeSince()).contains(since);
        PeerTls own = PeerTls.mutual(
                directory.resolve("two.pem"), directory.resolve("two.key"), directory.resolve("two-ca.pem"));
        assertThat(exchange(one, own, from("POST " + Protocol.PIPELINE_PATH, 2), heartbeat))
                .isEqualTo("HTTP/1.1 204 No Content");
        assertThat(received).hasSize(1);
    }

    @Test
    void shouldVerifyAgainstNewHostAfterUrlChange() throws Exception {
        TestMember one = member(1, ca.mutual(directory, "one", "127.0.0.1"));
        PeerTls two = ca.mutual(directory, "two", "localhost");
        byte[] heartbeat = TestMember.message(MessageType.MsgHeartbeat, 2, 1, 7).toByteArray();
        one.transport().addPeer(new MemberId(2), List.of(URI.create("https://127.0.0.1:1")));

        assertThat(exchange(one, two, from("POST " + Protocol.PIPELINE_PATH, 2), heartbeat))
                .startsWith(REJECTED);

        one.transport().updatePeer(new MemberId(2), List.of(URI.create("https://localhost:1")));

        assertThat(exchange(one, two, from("POST " + Protocol.PIPELINE_PATH, 2), heartbeat))
                .isEqualTo("HTTP/1.1 204 No Content");
    }

    /** Writes TLS files like those of spiffe-helper. The certificate contains neither a common name nor a host name. */
    private PeerTls svid(long id) throws IOException {
        TestCa.Issued issued = ca.issueForUri("spiffe://example.org/member/" + id);
        Path own = Files.createDirectory(directory.resolve("m" + id));
        Files.writeString(own.resolve("svid.pem"), issued.certificatePem());
        Files.writeString(own.resolve("svid_key.pem"), issued.keyPem());
        Files.writeString(own.resolve("bundle.pem"), ca.pem());
        return PeerTls.mutual(own.resolve("svid.pem"), own.resolve("svid_key.pem"), own.resolve("bundle.pem"))
                .toBuilder()
                .binding(MemberBinding.byName("spiffe://example.org/member/{id}"))
                .build();
    }

    @ParameterizedTest
    @EnumSource
    void shouldVerifyDialedMemberBySpiffeId(Dialect dialect) throws Exception {
        TestMember one = member(1, svid(1));
        TestMember two = member(2, svid(2));
        TestMember three = member(3, svid(3));
        one.transport().addPeer(two.id(), List.of(two.url()), dialect);
        two.transport().addPeer(one.id(), List.of(one.url()), dialect);
        await().atMost(TIMEOUT).until(() -> areAttached(one, two) && areAttached(two, one));

        // Member 3 listens on the URL that member 1 has configured for member 4.
        one.transport().addPeer(new MemberId(4), List.of(three.url()), dialect);

        await().atMost(TIMEOUT)
                .untilAsserted(() -> assertThat(dials.texts())
                        .anySatisfy(line -> assertThat(line)
                                .contains("peer 4 cannot be reached at " + three.url())
                                .contains("SANs URI:spiffe://example.org/member/3) contains neither the host"
                                        + " 127.0.0.1 nor a"
                                        + " URI for member 4")));
        assertThat(Stream.of(Lane.MSGAPP, Lane.MESSAGE).noneMatch(lane -> one.isAttached(new MemberId(4), lane)))
                .isTrue();
    }
}
