package dev.rafthttp.internal.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.rafthttp.ClusterId;
import dev.rafthttp.Lane;
import dev.rafthttp.MemberId;
import dev.rafthttp.StreamType;
import dev.rafthttp.fixture.RecordingCallback;
import dev.rafthttp.internal.protocol.Protocol;
import dev.rafthttp.internal.server.DialingPeer.Request;
import dev.rafthttp.raftpb.MessageType;
import dev.rafthttp.testkit.FreeUrls;
import dev.rafthttp.testkit.RawConnection;
import dev.rafthttp.testkit.Timeouts;
import dev.rafthttp.transport.JettyRaftTransport;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URI;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Tests that a restarted member can reopen its stream while an unauthenticated client is using its ID. */
class RestartedMemberTest {
    private static JettyRaftTransport started(MemberId id, RecordingCallback raft, int port) {
        JettyRaftTransport transport = JettyRaftTransport.builder(id, new ClusterId(0xcafe))
                .unreachableTimeout(Timeouts.LONG)
                .listen("127.0.0.1", port)
                .build(raft);
        transport.start();
        return transport;
    }

    @Test
    void shouldReassignLaneToProcessAtMemberUrl() throws Exception {
        URI url = FreeUrls.next();
        RecordingCallback raft = new RecordingCallback();
        Request stream = Request.stream(StreamType.MESSAGE).without("Expect").with(Protocol.INCARNATION, "another");
        byte[] alive = new Frames(StreamType.MESSAGE).linkHeartbeats(1);
        try (JettyRaftTransport one = started(ReceivingMember.ID, raft, 0);
                DialingPeer other = new DialingPeer(one.urls().get(0))) {
            one.addPeer(ReceivingMember.PEER, List.of(url));
            other.send(stream.bytes());
            assertThat(other.readHeaders().status()).isEqualTo(200);
            other.sendChunk(alive);
            assertThat(other.readAck()).isZero();

            try (JettyRaftTransport two = started(ReceivingMember.PEER, new RecordingCallback(), url.getPort())) {
                two.addPeer(ReceivingMember.ID, one.urls());

                await().until(() -> isClosed(other, alive));
                await().until(() ->
                        two.status().peers().get(0).lanes().get(Lane.MESSAGE).attached());
                try (DialingPeer again = new DialingPeer(one.urls().get(0))) {
                    again.send(stream.bytes());
                    assertThat(again.readHeaders().status()).isEqualTo(503);
                }
                two.send(Frames.message(MessageType.MsgHeartbeat, 1));
                await().until(() -> raft.processed().size() == 1);
            }
        }
    }

    private static boolean isClosed(DialingPeer peer, byte[] frame) throws IOException {
        try {
            peer.sendChunk(frame);
            return false;
        } catch (UncheckedIOException closed) {
            RawConnection.requireDisconnect(closed);
            return true;
        }
    }
}
