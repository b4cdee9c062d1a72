package dev.rafthttp.transport;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import dev.rafthttp.ClusterId;
import dev.rafthttp.Dialect;
import dev.rafthttp.Envelope;
import dev.rafthttp.Lane;
import dev.rafthttp.MemberId;
import dev.rafthttp.PeerStatus;
import dev.rafthttp.SnapshotSource;
import dev.rafthttp.SnapshotStatus;
import dev.rafthttp.fixture.RecordingCallback;
import dev.rafthttp.fixture.RecordingCallback.SnapshotReport;
import dev.rafthttp.fixture.TestCa;
import dev.rafthttp.fixture.TestMessages;
import dev.rafthttp.internal.health.OutageLog;
import dev.rafthttp.internal.tls.TlsMaterial;
import dev.rafthttp.testkit.FreeUrls;
import dev.rafthttp.testkit.LogLines;
import dev.rafthttp.testkit.SocketServer;
import dev.rafthttp.testkit.TunnelProxy;
import dev.rafthttp.tls.PeerTls;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

/** Tests that a member with mutual TLS never connects to an http URL. */
class PlainPeerUrlTest {
    private static final MemberId LOCAL = new MemberId(TestMessages.LOCAL);
    private static final MemberId PEER = new MemberId(TestMessages.REMOTE);
    private static final String REASON = "mutual TLS requires an https URL";

    private final RecordingCallback raft = new RecordingCallback();
    private final SocketServer plain = SocketServer.bind(0);
    private PeerTls tls;

    @BeforeEach
    void setUp(@TempDir Path directory) {
        tls = new TestCa("ca").mutual(directory, "member", "127.0.0.1");
        plain.start(socket -> {});
    }

    @AfterEach
    void close() {
        plain.close();
    }

    private static JettyRaftTransport.Builder member(MemberId id, Dialect dialect) {
        return JettyRaftTransport.builder(id, new ClusterId(1)).peerDialect(dialect);
    }

    private static PeerStatus peerOf(JettyRaftTransport transport) {
        return transport.status().peers().get(0);
    }

    @ParameterizedTest
    @CsvSource({"PUSH, files", "ETCD, files", "PUSH, context", "ETCD, context"})
    void shouldSendNothingAndSayWhyWhenPeerHasOnlyHttpUrl(Dialect dialect, String source) throws Exception {
        JettyRaftTransport.Builder builder = member(LOCAL, dialect)
                .listen("127.0.0.1", 0)
                .snapshotTimeout(Duration.ofMillis(200))
                .peer(PEER, plain.url().toString());
        if (source.equals("files")) {
            builder.tls(tls);
        } else {
            builder.sslContext(TlsMaterial.load(tls).newContext(), true);
        }
        try (LogLines log = LogLines.of(OutageLog.class);
                JettyRaftTransport transport = builder.build(raft)) {
            transport.start();

            transport.send(List.of(TestMessages.heartbeat(1), TestMessages.app(1), TestMessages.snapshot(1)));
            await().until(() -> raft.snapshots().size() == 1);
            transport.sendSnapshot(
                    Envelope.of(TestMessages.snapshot(2)), SnapshotSource.of(ByteString.copyFromUtf8("data")));

            await().untilAsserted(() -> {
                assertThat(raft.snapshots()).hasSize(2).containsOnly(new SnapshotReport(PEER, SnapshotStatus.FAILURE));
                assertThat(raft.unreachable()).contains(PEER);
                assertThat(peerOf(transport).probe())
                        .hasValueSatisfying(probe -> assertThat(probe.healthy()).isFalse());
                assertThat(peerOf(transport).lanes().get(Lane.MESSAGE).lastFailure())
                        .hasValueSatisfying(
                                failure -> assertThat(failure.reason()).contains(REASON));
                assertThat(log.warnings())
                        .anySatisfy(
                                line -> assertThat(line).contains(plain.url().toString(), REASON));
            });
            assertThat(plain.connections()).isEmpty();
        }
    }

    @ParameterizedTest
    @EnumSource
    void shouldUseHttpsUrlWhenHttpUrlIsListedFirst(Dialect dialect) {
        RecordingCallback receiver = new RecordingCallback();
        URI peerUrl = URI.create("https://" + FreeUrls.next().getAuthority());
        try (JettyRaftTransport transport =
                        member(LOCAL, dialect).listen("127.0.0.1", 0).tls(tls).build(raft);
                JettyRaftTransport peer = member(PEER, dialect)
                        .listen("127.0.0.1", peerUrl.getPort())
                        .tls(tls)
                        .build(receiver)) {
            transport.start();
            peer.start();
            transport.setPeers(Map.of(PEER, List.of(plain.url(), peerUrl)));

            // A snapshot is posted to the picked URL, and would fail if that were the first one.
            transport.send(TestMessages.snapshot(1));

            await().until(() -> !raft.snapshots().isEmpty());
            assertThat(raft.snapshots()).containsExactly(new SnapshotReport(PEER, SnapshotStatus.FINISH));
            assertThat(receiver.processed()).containsExactly(TestMessages.snapshot(1));
            assertThat(plain.connections()).isEmpty();
        }
    }

    @Test
    void shouldOpenTunnelOnlyToHttpsUrlWhenForwardProxyIsSet() {
        try (TunnelProxy proxy = new TunnelProxy();
                JettyRaftTransport peer = member(PEER, Dialect.PUSH)
                        .listen("127.0.0.1", 0)
                        .tls(tls)
                        .build(new RecordingCallback());
                JettyRaftTransport transport = member(LOCAL, Dialect.PUSH)
                        .listen("127.0.0.1", 0)
                        .tls(tls)
                        .forwardProxy(proxy.url())
                        .peer(PEER, plain.url().toString())
                        .build(raft)) {
            peer.start();
            transport.start();
            await().until(() ->
                    peerOf(transport).lanes().get(Lane.MESSAGE).lastFailure().isPresent());

            transport.updatePeer(PEER, peer.urls());

            await().until(() -> peerOf(transport).lanes().get(Lane.MESSAGE).attached());
            assertThat(proxy.targets()).containsExactly(peer.urls().get(0).getAuthority());
        }
    }

    @Test
    void shouldDialHttpUrlWhenClientsAreNotAuthenticated() {
        try (JettyRaftTransport transport = member(LOCAL, Dialect.PUSH)
                .listen("127.0.0.1", 0)
                .tls(tls.toBuilder().allowUnauthenticatedClients().build())
                .peer(PEER, plain.url().toString())
                .build(raft)) {
            transport.start();

            await().untilAsserted(() -> assertThat(plain.connections()).isNotEmpty());
        }
    }
}
