package dev.rafthttp.internal.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.rafthttp.internal.protocol.Protocol;
import java.lang.ref.Reference;
import java.lang.ref.WeakReference;
import java.nio.ByteBuffer;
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

            Reference<byte[]> body = post(http, peer);

            await("garbage collection of the body").until(() -> {
                System.gc();
                return body.refersTo(null);
            });
        } finally {
            http.stop();
        }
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
