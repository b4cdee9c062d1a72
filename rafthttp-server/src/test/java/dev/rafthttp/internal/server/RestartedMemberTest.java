package dev.rafthttp.internal.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.rafthttp.Lane;
import dev.rafthttp.StreamType;
import dev.rafthttp.internal.protocol.Protocol;
import dev.rafthttp.internal.server.DialingPeer.Request;
import dev.rafthttp.raftpb.MessageType;
import dev.rafthttp.testkit.FreeUrls;
import dev.rafthttp.testkit.RawConnection;
import dev.rafthttp.transport.fixture.TestMember;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URI;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Tests that a restarted member can reopen its stream while an unauthenticated client is using its ID. */
class RestartedMemberTest {
    @Test
    void shouldReassignLaneToProcessAtMemberUrl() throws Exception {
        URI url = FreeUrls.next();
        Request stream = Request.stream(StreamType.MESSAGE).without("Expect").with(Protocol.INCARNATION, "another");
        byte[] alive = new Frames(StreamType.MESSAGE).linkHeartbeats(1);
        try (TestMember one = new TestMember(1, builder -> builder);
                DialingPeer other = new DialingPeer(one.url())) {
            one.transport().addPeer(ReceivingMember.PEER, List.of(url));
            other.send(stream.bytes());
            assertThat(other.readHeaders().status()).isEqualTo(200);
            other.sendChunk(alive);
            assertThat(other.readAck()).isZero();

            try (TestMember two = TestMember.unstarted(ReceivingMember.PEER)) {
                two.start(two.builder().listen("127.0.0.1", url.getPort()));
                two.addPeer(one, one.url());

                await().until(() -> isClosed(other, alive));
                await().until(() -> two.isAttached(one.id(), Lane.MESSAGE));
                try (DialingPeer again = new DialingPeer(one.url())) {
                    again.send(stream.bytes());
                    assertThat(again.readHeaders().status()).isEqualTo(503);
                }
                two.transport().send(Frames.message(MessageType.MsgHeartbeat, 1));
                await().until(() -> one.received.size() == 1);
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
