package dev.rafthttp.internal.client;

import static dev.rafthttp.internal.client.ScriptedPeer.POST;
import static dev.rafthttp.internal.client.Transports.REMOTE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import dev.rafthttp.SnapshotProgress;
import dev.rafthttp.SnapshotStatus;
import dev.rafthttp.internal.snapshot.send.SnapshotRateLimiter;
import dev.rafthttp.raftpb.Message;
import java.io.IOException;
import java.io.OutputStream;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Tests a posted MsgSnap that would take minutes at its rate limit, so no test can pass by waiting for its end. */
class PacedPostTest {
    private static final int BYTES = 8 << 20;
    private static final Message SNAPSHOT = snapshot();

    private final Reports reports = new Reports();
    private final List<ByteString> received = new CopyOnWriteArrayList<>();
    private final ScriptedPeer peer = ScriptedPeer.accepting().on(POST, (headers, in, out) -> {
        received.add(ByteString.copyFrom(headers.readBody(in)));
        out.write(
                ReceivedHeaders.ascii("HTTP/1.1 204 No Content\r\nX-Etcd-Cluster-ID: c1\r\nConnection: close\r\n\r\n"));
    });
    private final PeerManagers managers = new PeerManagers();
    private final PeerManager transport =
            managers.started(Transports.config().snapshotRate(SnapshotRateLimiter.MIN_RATE), reports, peer.url());

    PacedPostTest() throws IOException {}

    private static Message snapshot() {
        byte[] data = new byte[BYTES];
        new Random(1).nextBytes(data);
        Message.Builder message = Transports.snapshot(1).toBuilder();
        message.getSnapshotBuilder().setData(ByteString.copyFrom(data));
        return message.build();
    }

    @AfterEach
    void close() {
        managers.close();
        peer.close();
    }

    @Test
    void shouldShareLimitUntilItIsLifted() {
        transport.send(SNAPSHOT);
        transport.send(SNAPSHOT);
        awaitPaced(2);
        assertThat(received).isEmpty();

        transport.setSnapshotRate(0);

        await().untilAsserted(() ->
                assertThat(reports.snapshots()).containsExactly(SnapshotStatus.FINISH, SnapshotStatus.FINISH));
        assertThat(received).hasSize(2).allMatch(SNAPSHOT.toByteString()::equals);
    }

    @Test
    void shouldFailWhenPeerRejectsBeforeEndOfBody() {
        peer.on(POST, (headers, in, out) -> {
            out.write(ReceivedHeaders.ascii(
                    "HTTP/1.1 412 Precondition Failed\r\nX-Etcd-Cluster-ID: c1\r\nContent-Length: 0\r\n\r\n"));
            in.transferTo(OutputStream.nullOutputStream());
        });

        transport.send(SNAPSHOT);

        assertFailed();
    }

    @Test
    void shouldFailWhenPeerIsRemoved() {
        transport.send(SNAPSHOT);
        awaitPaced(1);

        transport.removePeer(REMOTE);

        assertFailed();
    }

    private void awaitPaced(int posts) {
        await().untilAsserted(() -> assertThat(Transports.peer(transport).snapshots())
                .extracting(SnapshotProgress::bytes)
                .hasSize(posts)
                .allMatch(bytes -> bytes > 8_000 && bytes < BYTES / 8));
    }

    private void assertFailed() {
        await().untilAsserted(() -> assertThat(reports.snapshots()).containsExactly(SnapshotStatus.FAILURE));
    }
}
