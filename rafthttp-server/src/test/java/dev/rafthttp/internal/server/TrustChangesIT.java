package dev.rafthttp.internal.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.rafthttp.ClusterId;
import dev.rafthttp.Dialect;
import dev.rafthttp.MemberId;
import dev.rafthttp.StreamType;
import dev.rafthttp.fixture.RecordingCallback;
import dev.rafthttp.fixture.TestCa;
import dev.rafthttp.internal.protocol.Protocol;
import dev.rafthttp.internal.server.DialingPeer.Request;
import dev.rafthttp.internal.tls.TlsMaterial;
import dev.rafthttp.raftpb.MessageType;
import dev.rafthttp.spi.FileSnapshotStore;
import dev.rafthttp.testkit.LogLines;
import dev.rafthttp.testkit.RawConnection;
import dev.rafthttp.tls.PeerTls;
import dev.rafthttp.transport.JettyRaftTransport;
import java.io.EOFException;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.SocketException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLSocket;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests clients that lose their authorization as member 2 while connected. */
class TrustChangesIT {
    private static final MemberId PEER = ReceivingMember.PEER;
    private static final List<URI> NEW_URLS = List.of(URI.create("https://127.0.0.1:1"));
    private static final byte[] VOTE = Frames.message(MessageType.MsgVote, 7).toByteArray();

    private final LogLines handshakes = LogLines.named("dev.rafthttp.internal.http.HandshakeFailureLog");
    private final TestCa ca = new TestCa("ca");
    private final RecordingCallback raft = new RecordingCallback();
    private JettyRaftTransport transport;
    private PeerTls old;

    @TempDir
    private Path directory;

    enum Change {
        MOVED,
        ADDED_AGAIN_AT_ANOTHER_HOST,
        REMOVED_FROM_TRANSPORT,
        REMOVED_FROM_CLUSTER
    }

    private void start(Dialect dialect) throws IOException {
        old = ca.mutual(directory, "old", "localhost");
        transport = JettyRaftTransport.builder(ReceivingMember.ID, new ClusterId(0xcafe))
                .tls(ca.mutual(directory, "one", "127.0.0.1"))
                .streamTimeout(Duration.ofMinutes(1))
                .listen("127.0.0.1", 0)
                .snapshotReceiver(new FileSnapshotStore(directory.resolve("snapshots")))
                .build(raft);
        transport.start();
        transport.addPeer(PEER, List.of(URI.create("https://localhost:1")), dialect);
    }

    @AfterEach
    void close() {
        transport.close();
        handshakes.close();
    }

    private void apply(Change change) {
        switch (change) {
            case MOVED -> transport.updatePeer(PEER, NEW_URLS);
            case ADDED_AGAIN_AT_ANOTHER_HOST -> {
                transport.removePeer(PEER);
                transport.addPeer(PEER, NEW_URLS);
            }
            case REMOVED_FROM_TRANSPORT -> transport.removePeer(PEER);
            case REMOVED_FROM_CLUSTER -> raft.remove(PEER);
        }
    }

    private DialingPeer send(PeerTls as, Request request) throws IOException {
        DialingPeer peer = new DialingPeer(
                TlsMaterial.load(as).newContext().getSocketFactory().createSocket(), url());
        peer.send(request.bytes());
        return peer;
    }

    private URI url() {
        return transport.urls().get(0);
    }

    @ParameterizedTest
    @EnumSource
    void shouldReplaceStreamWhenMemberMoves(Dialect dialect) throws Exception {
        start(dialect);
        Request stream = dialect == Dialect.PUSH
                ? Request.stream(StreamType.MESSAGE).without("Expect")
                : Request.pull(StreamType.MESSAGE);
        try (DialingPeer before = send(old, stream.with(Protocol.INCARNATION, "old"))) {
            assertThat(before.readHeaders().status()).isEqualTo(200);

            apply(Change.MOVED);

            assertThat(before.isAborted()).isTrue();
            try (DialingPeer again = send(old, stream);
                    DialingPeer moved =
                            send(ca.mutual(directory, "new", "127.0.0.1"), stream.with(Protocol.INCARNATION, "new"))) {
                assertThat(again.readHeaders().status()).isEqualTo(412);
                assertThat(moved.readHeaders().status()).isEqualTo(200);
            }
        }
    }

    @ParameterizedTest
    @CsvSource({
        "MOVED, 412",
        "ADDED_AGAIN_AT_ANOTHER_HOST, 412",
        "REMOVED_FROM_TRANSPORT, 404",
        "REMOVED_FROM_CLUSTER, 403"
    })
    void shouldRejectPostWhenMembershipChangesMidBody(Change change, int status) throws Exception {
        start(Dialect.PUSH);
        try (DialingPeer peer = send(old, Request.post(VOTE.length).with("Expect", "100-continue"))) {
            assertThat(peer.readHeaders().status()).isEqualTo(100);

            apply(change);
            peer.send(VOTE);

            assertThat(peer.readResponse().status()).isEqualTo(status);
        }
        assertThat(raft.processed()).isEmpty();
    }

    @ParameterizedTest
    @EnumSource
    void shouldRejectSnapshotWhenMembershipChangesMidBody(Change change) throws Exception {
        start(Dialect.PUSH);
        try (DialingPeer peer = send(old, SnapshotPosts.chunked())) {
            peer.sendChunk(SnapshotPosts.body(SnapshotPosts.MESSAGE, new byte[100]));
            await().until(() -> !transport.status().peers().get(0).snapshots().isEmpty());

            apply(change);
            peer.endBody();

            assertThat(peer.readResponse().status()).isBetween(400, 499);
        }
        assertThat(raft.processed()).isEmpty();
    }

    @Test
    void shouldRejectBatchesAndEchoWhenCertificateNoLongerMatches() throws Exception {
        start(Dialect.PUSH);
        try (DialingPeer peer = send(old, Request.firstBatch())) {
            assertThat(peer.readResponse().status()).isEqualTo(204);
        }

        apply(Change.MOVED);

        for (Request request :
                List.of(Request.batch(0, 0), Request.firstBatch(), Request.stream(Protocol.PUSH_MESSAGE_PATH))) {
            try (DialingPeer peer = send(old, request)) {
                assertThat(peer.readResponse().body()).startsWith("certificate belongs to another member");
            }
        }
    }

    private SSLContext validBetween(Instant from, Instant until) throws IOException {
        TestCa.Issued issued = ca.issueValid("client", "127.0.0.1", from, until);
        Path both = Files.writeString(directory.resolve("client.pem"), issued.certificatePem() + issued.keyPem());
        return TlsMaterial.load(PeerTls.mutual(both, both, directory.resolve("one-ca.pem")))
                .newContext();
    }

    /** @param sessionCreated the session's creation time, which resumption preserves; 0 if the handshake failed */
    private record Outcome(long sessionCreated, boolean hasResponse) {}

    private Outcome probe(SSLContext as, String protocol) throws IOException {
        SSLSocket socket = (SSLSocket) as.getSocketFactory().createSocket();
        socket.setEnabledProtocols(new String[] {protocol});
        long created = 0;
        try (DialingPeer peer = new DialingPeer(socket, url())) {
            socket.startHandshake();
            created = socket.getSession().getCreationTime();
            peer.send(new Request("GET", Protocol.PROBING_PATH)
                    .without(Protocol.SERVER_FROM)
                    .bytes());
            assertThat(peer.readResponse().status()).isEqualTo(200);
            return new Outcome(created, true);
        } catch (SSLException | SocketException | EOFException rejected) {
            return new Outcome(created, false);
        } catch (UncheckedIOException e) {
            RawConnection.requireDisconnect(e);
            return new Outcome(created, false);
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"TLSv1.2", "TLSv1.3"})
    void shouldRejectResumedSessionWithExpiredCertificate(String protocol) throws Exception {
        start(Dialect.PUSH);
        Instant until;
        SSLContext client;
        Outcome first;
        // Retry with a longer validity period, because on a busy machine the certificate may expire before its first
        // use.
        int seconds = 2;
        do {
            until = Instant.now().plusSeconds(seconds++).truncatedTo(ChronoUnit.SECONDS);
            client = validBetween(Instant.EPOCH, until);
            first = probe(client, protocol);
        } while (!first.hasResponse() && Instant.now().isAfter(until));
        assertThat(first.hasResponse()).isTrue();
        await().until(Instant::now, until.plusMillis(1)::isBefore);

        assertThat(probe(client, protocol)).isEqualTo(new Outcome(first.sessionCreated(), false));
        await().untilAsserted(() -> assertThat(handshakes.warnings())
                .anySatisfy(line -> assertThat(line).contains("CN=client", " expired at ")));
    }

    @ParameterizedTest
    @CsvSource({
        "2001-01-01T00:00:00Z, 2002-01-01T00:00:00Z, client certificate has expired, expired at 2002-01-01T00:00:00Z",
        "2101-01-01T00:00:00Z, 2102-01-01T00:00:00Z, client certificate is not yet valid, is not valid before"
                + " 2101-01-01T00:00:00Z"
    })
    void shouldLogDatesWhenCertificateIsOutsideValidityPeriod(Instant from, Instant until, String reason, String date)
            throws Exception {
        start(Dialect.PUSH);

        assertThat(probe(validBetween(from, until), "TLSv1.3").hasResponse()).isFalse();

        await().untilAsserted(() -> assertThat(handshakes.warnings())
                .singleElement()
                .asString()
                .contains(reason, "CN=client", date, "current time: "));
    }
}
