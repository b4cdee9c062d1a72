package dev.rafthttp.sidecar;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.sidecar.fixture.SidecarFixture;
import dev.rafthttp.sidecar.fixture.Sidecars;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class DrainTest extends SidecarFixture {
    /**
     * The message is several times larger than the socket buffers. When the sidecar closes, the queue is therefore
     * empty, but the message is still being written.
     */
    @Test
    void shouldDeliverInFlightMessageBeforeClosing() throws Exception {
        Sidecar a = start(Sidecars.withGrace(
                Sidecars.options(
                        Sidecars.A, peerA, Sidecars.B, peerB, nodeA, directory, Optional.empty(), Optional.empty()),
                TIMEOUT));
        b(Optional.empty());
        awaitStreams();
        Message large = Sidecars.message(1).toBuilder()
                .setContext(ByteString.copyFrom(new byte[32 << 20]))
                .build();
        assertThat(post(Sidecars.frame(large)).statusCode()).isEqualTo(200);

        a.close();

        await().untilAsserted(() ->
                assertThat(firstPeerOf(nodeB).get("received").getAsLong()).isOne());
    }
}
