package dev.rafthttp.resilience;

import static dev.rafthttp.fixture.TestCa.certFile;
import static dev.rafthttp.fixture.TestCa.keyFile;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import dev.rafthttp.ClusterId;
import dev.rafthttp.Dialect;
import dev.rafthttp.Envelope;
import dev.rafthttp.Lane;
import dev.rafthttp.MemberId;
import dev.rafthttp.PeerStatus.ProbeStatus;
import dev.rafthttp.RaftCallback;
import dev.rafthttp.SnapshotSource;
import dev.rafthttp.fixture.RecordingCallback;
import dev.rafthttp.fixture.TestCa;
import dev.rafthttp.fixture.TestReceiver;
import dev.rafthttp.internal.tls.TlsMaterial;
import dev.rafthttp.raftpb.Entry;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.raftpb.MessageType;
import dev.rafthttp.spi.FileSnapshotStore;
import dev.rafthttp.spi.SnapshotReceiver;
import dev.rafthttp.testkit.GeneratedData;
import dev.rafthttp.testkit.LogLines;
import dev.rafthttp.tls.AllowedPeers;
import dev.rafthttp.tls.PeerTls;
import dev.rafthttp.transport.JettyRaftTransport;
import dev.rafthttp.transport.fixture.TestMember;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.zip.CRC32C;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Tests members that connect with mutual TLS. */
class PeerTlsIT {
    private static final Duration TIMEOUT = Duration.ofSeconds(30);

    private final LogLines handshakes = LogLines.named("dev.rafthttp.internal.http.HandshakeFailureLog");
    private final LogLines dials = LogLines.named("dev.rafthttp.internal.health.OutageLog");
    private final TestCa ca = new TestCa("ca");
    private final Map<Lane, Queue<Message>> received = new ConcurrentHashMap<>();
    private final List<TestMember> members = new ArrayList<>();

    @TempDir
    private Path directory;

    @AfterEach
    void close() {
        members.forEach(TestMember::close);
        handshakes.close();
        dials.close();
    }

    private TestMember member(long id, PeerTls tls) {
        TestMember member = new TestMember(
                id,
                (lane, message) -> received.computeIfAbsent(lane, any -> new ConcurrentLinkedQueue<>())
                        .add(message),
                config -> config.tls(tls)
                        // This timeout also applies to probes, including their TLS handshake.
                        .unreachableTimeout(Duration.ofSeconds(10))
                        // A long timeout keeps streams open on a busy machine.
                        .streamTimeout(TIMEOUT));
        members.add(member);
        return member;
    }

    private static boolean areAttached(TestMember from, TestMember to) {
        return from.isAttached(to.id(), Lane.MSGAPP) && from.isAttached(to.id(), Lane.MESSAGE);
    }

    private int countOf(Lane lane) {
        return received.getOrDefault(lane, new ConcurrentLinkedQueue<>()).size();
    }

    @ParameterizedTest
    @EnumSource
    void shouldDeliverOnAllLanesOverMutualTls(Dialect dialect) {
        TestMember one = member(1, ca.mutual(directory, "one", "127.0.0.1"));
        TestMember two = member(2, ca.mutual(directory, "two", "127.0.0.1"));
        one.transport().addPeer(two.id(), List.of(two.url()), dialect);
        two.transport().addPeer(one.id(), List.of(one.url()), dialect);
        one.transport().send(TestMember.message(MessageType.MsgSnap, 1, 2, 7));
        await().atMost(TIMEOUT).until(() -> areAttached(one, two));

        for (int i = 0; i < 1000; i++) {
            one.transport().send(large(i));
            one.transport().send(TestMember.message(MessageType.MsgHeartbeat, 1, 2, i));
        }

        await().atMost(TIMEOUT).until(() -> countOf(Lane.MSGAPP) == 1000 && countOf(Lane.MESSAGE) == 1000);
        assertThat(received.get(Lane.MSGAPP)).extracting(Message::getIndex).isSorted();
        await().atMost(TIMEOUT).until(() -> countOf(Lane.PIPELINE) == 1);
        await().atMost(TIMEOUT)
                .until(() -> one.statusOf(two.id())
                        .probe()
                        .filter(ProbeStatus::healthy)
                        .isPresent());
        assertThat(two.url().getScheme()).isEqualTo("https");
    }

    /** Returns a MsgApp. Every hundredth one spans multiple TLS records. */
    private static Message large(int index) {
        return TestMember.message(MessageType.MsgApp, 1, 2, index).toBuilder()
                .addEntries(Entry.newBuilder()
                        .setIndex(index + 1)
                        .setTerm(1)
                        .setData(ByteString.copyFrom(new byte[index % 100 == 0 ? 300_000 : 10])))
                .build();
    }

    @Test
    void shouldTransferSnapshotOverTls() throws Exception {
        CRC32C checksum = new CRC32C();
        AtomicLong bytes = new AtomicLong();
        GeneratedData snapshotData = new GeneratedData(1, 10 << 20);
        SnapshotReceiver receiver = new TestReceiver(directory, (snapshot, data) -> {
            checksum.update(Files.readAllBytes(data));
            bytes.set(Files.size(data));
            return RaftCallback.ACCEPTED;
        });
        try (JettyRaftTransport from = transport(
                        1,
                        ca.mutual(directory, "one", "127.0.0.1"),
                        new FileSnapshotStore(directory.resolve("sender")));
                JettyRaftTransport to = transport(2, ca.mutual(directory, "two", "127.0.0.1"), receiver)) {
            to.addPeer(new MemberId(1), from.urls());
            from.addPeer(new MemberId(2), to.urls());

            from.sendSnapshot(
                            Envelope.of(TestMember.message(MessageType.MsgSnap, 1, 2, 7)),
                            SnapshotSource.of(ByteString.readFrom(snapshotData)))
                    .toCompletableFuture()
                    .get(TIMEOUT.toSeconds(), TimeUnit.SECONDS);

            assertThat(bytes).hasValue(10 << 20);
            assertThat(checksum.getValue()).isEqualTo(snapshotData.checksum());
        }
    }

    private static JettyRaftTransport transport(long id, PeerTls tls, SnapshotReceiver receiver) {
        JettyRaftTransport transport = JettyRaftTransport.builder(new MemberId(id), new ClusterId(0xcafe))
                .tls(tls)
                .unreachableTimeout(TIMEOUT)
                .listen("127.0.0.1", 0)
                .snapshotReceiver(receiver)
                .build(new RecordingCallback());
        transport.start();
        return transport;
    }

    @Test
    void shouldLogIssuerOfUntrustedCertificate() {
        TestMember one = member(1, ca.mutual(directory, "one", "127.0.0.1"));
        TestMember two = member(2, ca.mutual(directory, "two", "127.0.0.1"));
        TestCa other = new TestCa("other");
        PeerTls untrusted = other.mutual(directory, "unauthenticated client", "127.0.0.1");
        // Member 3 trusts the others, but they do not trust its CA.
        TestMember three =
                member(3, PeerTls.mutual(certFile(untrusted), keyFile(untrusted), directory.resolve("one-ca.pem")));
        one.transport().addPeer(three.id(), List.of(three.url()));
        three.transport().addPeer(one.id(), List.of(one.url()));

        awaitLine(handshakes, "client certificate is not trusted (certificate for \"CN=unauthenticated client\"");
        awaitLine(handshakes, "was issued by CA \"CN=other\", which is not trusted");
        awaitLine(dials, "cannot be reached at " + one.url() + ": SSL");
        awaitLine(dials, "cannot be reached at " + three.url() + ": SSLHandshakeException");
        assertThat(areAttached(three, one)).isFalse();
        assertThat(countOf(Lane.MESSAGE)).isZero();
        assertThat(two.transport().activePeers()).isZero();
    }

    @Test
    void shouldRejectServerCertificateForAnotherHost() {
        TestMember one = member(1, ca.mutual(directory, "one", "127.0.0.1"));
        TestMember two = member(2, ca.mutual(directory, "two", "192.0.2.1", "two.example.org"));
        one.transport().addPeer(two.id(), List.of(two.url()));

        awaitLine(dials, "No subject alternative names matching IP address 127.0.0.1 found");
        awaitLine(handshakes, ": client ");
    }

    @Test
    void shouldLogMismatchBetweenTlsAndPlaintext() {
        TestMember one = member(1, ca.mutual(directory, "one", "127.0.0.1"));
        TestMember plain = new TestMember(5, (lane, message) -> {});
        members.add(plain);
        one.transport()
                .addPeer(
                        plain.id(),
                        List.of(URI.create("https://127.0.0.1:" + plain.url().getPort())));
        plain.transport()
                .addPeer(
                        one.id(),
                        List.of(URI.create("http://127.0.0.1:" + one.url().getPort())));

        awaitLine(handshakes, "client sent plaintext; check that its URL uses https");
        awaitLine(dials, "SSL");
        awaitLine(dials, "did not respond with HTTP; if that port uses TLS");
    }

    @Test
    void shouldNotRequireClientCertificateWhenDisabled() {
        PeerTls files = ca.mutual(directory, "one", "127.0.0.1");
        TestMember one =
                member(1, files.toBuilder().allowUnauthenticatedClients().build());
        PeerTls untrusted = new TestCa("other").mutual(directory, "unauthenticated client", "127.0.0.1");
        TestMember two =
                member(2, PeerTls.mutual(certFile(untrusted), keyFile(untrusted), directory.resolve("one-ca.pem")));
        one.transport().addPeer(two.id(), List.of(two.url()));
        two.transport().addPeer(one.id(), List.of(one.url()));

        await().atMost(TIMEOUT).until(() -> areAttached(two, one));
    }

    @Test
    void shouldRejectDisallowedPeerAndKeepAllowedPeer() {
        TestMember one = member(
                1,
                ca.mutual(directory, "one", "127.0.0.1").toBuilder()
                        .allowedPeers(AllowedPeers.ofCommonNames("one", "two"))
                        .build());
        TestMember two = member(2, ca.mutual(directory, "two", "127.0.0.1"));
        TestMember three = member(3, ca.mutual(directory, "three", "127.0.0.1", "three.example.org"));
        one.transport().addPeer(two.id(), List.of(two.url()));
        two.transport().addPeer(one.id(), List.of(one.url()));
        await().atMost(TIMEOUT).until(() -> areAttached(one, two) && areAttached(two, one));
        await().atMost(TIMEOUT).until(() -> one.statusOf(two.id()).activeSince().isPresent());
        Instant since = one.statusOf(two.id()).activeSince().orElseThrow();
        one.transport().addPeer(three.id(), List.of(three.url()));
        three.transport().addPeer(one.id(), List.of(one.url()));

        // The rejecting member logs the reason for both its inbound and outbound connections. The rejected peer also
        // logs the failure.
        String reason = "certificate for \"CN=three\" (serial number ";
        awaitLine(handshakes, "client certificate is not allowed (" + reason);
        awaitLine(dials, "peer 3 cannot be reached at " + three.url() + ": SSLHandshakeException: " + reason);
        awaitLine(dials, "peer 1 ");
        awaitLine(handshakes, "SANs IP:127.0.0.1, DNS:three.example.org) does not match the allowed CNs [one, two]");
        for (int i = 0; i < 100; i++) {
            two.transport().send(TestMember.message(MessageType.MsgHeartbeat, 2, 1, i));
            three.transport().send(TestMember.message(MessageType.MsgHeartbeat, 3, 1, i));
        }
        await().atMost(TIMEOUT).until(() -> countOf(Lane.MESSAGE) >= 100);
        assertThat(received.get(Lane.MESSAGE))
                .hasSize(100)
                .extracting(Message::getFrom)
                .containsOnly(2L);
        assertThat(areAttached(one, two) && areAttached(two, one)).isTrue();
        assertThat(one.statusOf(two.id()).activeSince()).contains(since);
        assertThat(areAttached(three, one) || areAttached(one, three)).isFalse();
    }

    @Test
    void shouldRejectPeerWithRevokedCertificate() throws Exception {
        Path list = directory.resolve("revoked.pem");
        PeerTls revoked = ca.mutual(directory, "three", "127.0.0.1");
        Files.writeString(list, TestCa.pem(ca.revoke(TlsMaterial.load(revoked).certificate())));
        TestMember one = member(
                1,
                ca.mutual(directory, "one", "127.0.0.1").toBuilder().crl(list).build());
        TestMember two = member(2, ca.mutual(directory, "two", "127.0.0.1"));
        TestMember three = member(3, revoked);
        one.transport().addPeer(two.id(), List.of(two.url()));
        two.transport().addPeer(one.id(), List.of(one.url()));
        one.transport().addPeer(three.id(), List.of(three.url()));
        three.transport().addPeer(one.id(), List.of(one.url()));

        String reason = "certificate for \"CN=three\" (serial number ";
        awaitLine(handshakes, "client certificate is revoked (" + reason);
        awaitLine(dials, "cannot be reached at " + three.url() + ": SSLHandshakeException: " + reason);
        awaitLine(dials, "cannot be reached at " + one.url() + ": SSL");
        await().atMost(TIMEOUT).until(() -> areAttached(one, two) && areAttached(two, one));
        assertThat(areAttached(three, one) || areAttached(one, three)).isFalse();
    }

    /** @param text the expected text without the alert name, which only some JDKs prepend */
    private static void awaitLine(LogLines log, String text) {
        await().atMost(TIMEOUT)
                .untilAsserted(() -> assertThat(log.texts())
                        .extracting(line -> line.replaceAll("\\(certificate_[a-z]+\\) ", ""))
                        .anySatisfy(line -> assertThat(line).contains(text)));
    }
}
