package dev.rafthttp.system.clients;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.UnsafeByteOperations;
import dev.rafthttp.ClusterId;
import dev.rafthttp.Envelope;
import dev.rafthttp.MemberId;
import dev.rafthttp.SnapshotStatus;
import dev.rafthttp.fixture.RecordingCallback;
import dev.rafthttp.fixture.RecordingCallback.SnapshotReport;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.raftpb.MessageType;
import dev.rafthttp.sidecarclient.SidecarClient;
import dev.rafthttp.testkit.ChildProcess;
import dev.rafthttp.testkit.Command;
import dev.rafthttp.testkit.FreeUrls;
import dev.rafthttp.testkit.GeneratedData;
import dev.rafthttp.testkit.Jvm;
import dev.rafthttp.testkit.LogLines;
import dev.rafthttp.testkit.SidecarLauncher;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/** Tests the Java client against real sidecar processes. */
@Tag("nodes")
class JavaClientIT {
    private static final Duration TIMEOUT = Duration.ofMinutes(3);
    private static final MemberId A = new MemberId(0xa);
    private static final MemberId B = new MemberId(0xb);
    private static final MemberId UNKNOWN = new MemberId(0xc);

    private final Map<MemberId, List<URI>> peers = Map.of(A, List.of(FreeUrls.next()), B, List.of(FreeUrls.next()));
    private final RecordingCallback raftA = new RecordingCallback();
    private final RecordingCallback raftB = new RecordingCallback();

    @TempDir(cleanup = CleanupMode.ON_SUCCESS)
    private Path directory;

    @Test
    void shouldDeliverSnapshotLargerThanSidecarHeap() {
        byte[] data = new byte[256 << 20];
        new Random(63).nextBytes(data);
        Message.Builder builder = Message.newBuilder()
                .setType(MessageType.MsgSnap)
                .setFrom(A.value())
                .setTo(B.value())
                .setTerm(7);
        builder.getSnapshotBuilder()
                .setData(UnsafeByteOperations.unsafeWrap(data))
                .getMetadataBuilder()
                .setTerm(7)
                .setIndex(9);
        Message snapshot = builder.build();
        URI nodeA = FreeUrls.next();
        URI nodeB = URI.create("unix:" + directory.resolve("b.sock"));

        try (ChildProcess sidecarA = sidecar(A, nodeA);
                ChildProcess sidecarB = sidecar(B, nodeB);
                SidecarClient a = started(client(nodeA, A), raftA);
                SidecarClient b = started(client(nodeB, B), raftB)) {
            awaitDelivery(a);
            assertThat(b.isConnected()).isTrue();

            a.send(snapshot);

            await().atMost(TIMEOUT).until(() -> !raftA.snapshots().isEmpty());
            // Send a second snapshot as a barrier. A duplicate result for the first snapshot would arrive before this
            // one's result.
            a.send(builder.setTo(UNKNOWN.value()).clearSnapshot().build());
            await().atMost(TIMEOUT).until(() -> raftA.snapshots().size() > 1);
            assertThat(raftA.snapshots())
                    .containsExactly(
                            new SnapshotReport(B, SnapshotStatus.FINISH),
                            new SnapshotReport(UNKNOWN, SnapshotStatus.FAILURE));
            // Compare manually, because AssertJ would print 256 MiB on failure.
            boolean isUnchanged = raftB.processed().stream()
                    .filter(message -> message.getType() == MessageType.MsgSnap)
                    .toList()
                    .equals(List.of(snapshot));
            assertThat(isUnchanged).as("the snapshot is unchanged").isTrue();
            assertThat(sidecarA.output() + sidecarB.output()).doesNotContain("OutOfMemory");
        }
    }

    @Test
    void shouldConnectOnlyWithTokenAndMatchingSelfSignedCertificate() throws Exception {
        Path certificate = directory.resolve("cert.pem");
        Path key = directory.resolve("key.pem");
        Command.of(
                        "openssl",
                        "req",
                        "-x509",
                        "-newkey",
                        "rsa:2048",
                        "-nodes",
                        "-subj",
                        "/CN=sidecar",
                        "-addext",
                        "subjectAltName=IP:127.0.0.1",
                        "-keyout",
                        key,
                        "-out",
                        certificate)
                .check();
        Path token = Files.writeString(directory.resolve("token"), "secret\n");
        int port = FreeUrls.next().getPort();
        URI node = URI.create("https://127.0.0.1:" + port);

        try (ChildProcess sidecar = sidecar(
                        A,
                        node,
                        "--node-cert-file=" + certificate,
                        "--node-key-file=" + key,
                        "--node-token-file=" + token);
                SidecarClient valid =
                        started(client(node, A).trustedCaFile(certificate).tokenFile(token), raftA)) {
            assertThat(valid.awaitConnected(TIMEOUT)).as(sidecar::output).isTrue();
            assertThat(valid.forgetPeer(B)).succeedsWithin(TIMEOUT);

            assertRejected(client(node, A).trustedCaFile(certificate).token(() -> "wrong"), "401");
            assertRejected(client(node, A).tokenFile(token), "PKIX");
            assertRejected(
                    client(URI.create("https://localhost:" + port), A)
                            .trustedCaFile(certificate)
                            .tokenFile(token),
                    "No name matching localhost");
        }
    }

    @Test
    void shouldFailPendingCallsWhenSidecarFreezesDuringSnapshot() throws Exception {
        URI node = FreeUrls.next();
        GeneratedData endless = new GeneratedData(1, Long.MAX_VALUE);
        Message snapshot = Message.newBuilder()
                .setType(MessageType.MsgSnap)
                .setFrom(A.value())
                .setTo(B.value())
                .build();
        URI nodeB = FreeUrls.next();
        CompletableFuture<Void> change;
        try (ChildProcess sidecar = sidecar(A, node);
                ChildProcess sidecarB = sidecar(B, nodeB);
                SidecarClient a = started(client(node, A), raftA);
                SidecarClient b = started(client(nodeB, B), raftB)) {
            assertThat(b.awaitConnected(TIMEOUT)).as(sidecarB::output).isTrue();
            awaitDelivery(a); // No data is read for a peer that is down.
            CompletableFuture<Void> sent = a.sendSnapshot(Envelope.of(snapshot), endless, -1);
            await().atMost(TIMEOUT).pollInterval(Duration.ofMillis(5)).until(() -> endless.position() > 1 << 20);

            sidecar.suspend();
            change = a.forgetPeer(B);

            assertThat(sent).failsWithin(TIMEOUT).withThrowableThat().withMessageContaining("no data from the sidecar");
            assertThat(raftA.snapshots()).containsExactly(new SnapshotReport(B, SnapshotStatus.FAILURE));
            assertThat(endless.isClosed()).isTrue();
            sidecar.kill();
        }
        assertThatThrownBy(change::join).hasCauseInstanceOf(IllegalStateException.class);
    }

    private void assertRejected(SidecarClient.Builder builder, String cause) {
        try (LogLines log = LogLines.of(SidecarClient.class);
                SidecarClient client = started(builder, raftA)) {
            await().atMost(TIMEOUT)
                    .untilAsserted(() -> assertThat(log.warnings()).anyMatch(line -> line.contains(cause)));
            assertThat(client.isConnected()).isFalse();
        }
    }

    private void awaitDelivery(SidecarClient a) {
        await().atMost(TIMEOUT).until(() -> {
            a.send(Message.newBuilder()
                    .setType(MessageType.MsgHeartbeat)
                    .setFrom(A.value())
                    .setTo(B.value())
                    .build());
            return !raftB.processed().isEmpty();
        });
    }

    private ChildProcess sidecar(MemberId member, URI node, String... options) {
        return SidecarLauncher.member(member.toString(), "1")
                .peer(member.toString(), peers.get(member).get(0))
                .listenNode(node)
                .snapshotDir(directory.resolve("snapshots-" + member))
                .options(options)
                .fromClassPath("-Xmx128m", Jvm.C2)
                .start(directory.resolve(member + ".log"));
    }

    private static SidecarClient.Builder client(URI node, MemberId member) {
        return SidecarClient.builder(node, member, new ClusterId(1));
    }

    private SidecarClient started(SidecarClient.Builder builder, RecordingCallback raft) {
        SidecarClient client = builder.build(raft);
        client.setPeers(peers);
        client.start();
        return client;
    }
}
