package dev.rafthttp.internal.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.UnsafeByteOperations;
import dev.rafthttp.Lane;
import dev.rafthttp.fixture.TestConfig;
import dev.rafthttp.internal.protocol.Protocol;
import java.lang.ref.Reference;
import java.lang.ref.WeakReference;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;
import org.eclipse.jetty.client.HttpClient;
import org.eclipse.jetty.http.HttpStatus;
import org.junit.jupiter.api.Test;

class RequestBodiesIT {

    @Test
    void shouldNotRetainBodyInIdleConnection() throws Exception {
        HttpClient http = new HttpClient();
        try (ScriptedPeer peer = ScriptedPeer.listening()) {
            peer.on(ScriptedPeer.POST, (headers, in, out) -> {
                headers.readBody(in);
                out.write(ReceivedHeaders.ascii("HTTP/1.1 204 No Content\r\n\r\n"));
            });
            http.setIdleTimeout(0);
            http.start();

            awaitCollection(post(http, peer));
        } finally {
            http.stop();
        }
    }

    @Test
    void shouldNotRetainLargeMessageInIdleStream() throws Exception {
        TestConfig withoutHeartbeats = Transports.config().linkHeartbeatInterval(Duration.ofHours(1));
        try (ScriptedPeer peer = ScriptedPeer.accepting();
                PeerManagers managers = new PeerManagers()) {
            PeerManager transport = managers.started(withoutHeartbeats, new Reports(), peer.url());
            ScriptedStream stream = peer.awaitStream(Lane.MESSAGE);

            Reference<byte[]> data = sendEndingInData(transport);

            await("the write").until(() -> stream.bytes().length > 2 << 20);
            awaitCollection(data);
        }
    }

    private static Reference<byte[]> sendEndingInData(PeerManager transport) {
        byte[] data = new byte[3 << 20];
        transport.send(Transports.heartbeat(1).toBuilder()
                .setContext(UnsafeByteOperations.unsafeWrap(data))
                .build());
        return new WeakReference<>(data);
    }

    private static void awaitCollection(Reference<byte[]> array) {
        await("garbage collection").until(() -> {
            System.gc();
            return array.refersTo(null);
        });
    }

    private static Reference<byte[]> post(HttpClient http, ScriptedPeer peer) throws Exception {
        byte[] body = new byte[1 << 20];
        int status = http.POST(peer.url())
                .path(Protocol.PIPELINE_PATH)
                .body(RequestBodies.of(Protocol.PROTOBUF, List.of(ByteBuffer.wrap(body))))
                .send()
                .getStatus();
        assertThat(status).isEqualTo(HttpStatus.NO_CONTENT_204);
        return new WeakReference<>(body);
    }
}
