package dev.rafthttp.internal.client;

import static dev.rafthttp.internal.client.ScriptedPeer.BATCH_MESSAGE;
import static dev.rafthttp.internal.client.ScriptedPeer.STREAM_MESSAGE;
import static dev.rafthttp.internal.client.Transports.config;
import static dev.rafthttp.internal.client.Transports.heartbeat;
import static dev.rafthttp.internal.client.Transports.lane;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.rafthttp.Lane;
import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the fallback to batches when a proxy rejects a stream. */
class HttpBatchesTest extends DialFixture {
    private static final String LENGTH_REQUIRED = "HTTP/1.1 411 Length Required\r\nContent-Length: 0\r\n\r\n";

    HttpBatchesTest() throws IOException {
        super(OUTAGE_LOG);
        peer.acceptStream(Lane.MSGAPP).respond(STREAM_MESSAGE, LENGTH_REQUIRED);
    }

    private static String accepted(String ack) {
        return "HTTP/1.1 204 No Content\r\nX-Etcd-Cluster-ID: c1\r\nX-Rafthttp-Ack: " + ack + "\r\n\r\n";
    }

    @Test
    void shouldSendStreamIdAndOffsetWithEachBatch() {
        peer.respond(BATCH_MESSAGE, accepted("0 0 0"));

        start(config(), peer.url());

        await().until(() -> peer.requests(BATCH_MESSAGE).size() >= 3);
        List<ReceivedHeaders> requests = peer.requests(BATCH_MESSAGE);
        assertThat(requests.get(0).fields())
                .contains("X-Rafthttp-Position: first", "X-Rafthttp-Offset: 0", "Content-Length: 0", "X-Raft-To: b2");
        assertThat(requests.get(2).all("X-Rafthttp-Offset"))
                .isEqualTo(requests.get(1).all("Content-Length"));
        assertThat(requests.get(2).all("X-Rafthttp-Position")).isEmpty();
        assertThat(requests.get(2).all("X-Rafthttp-Stream"))
                .hasSize(1)
                .isEqualTo(requests.get(0).all("X-Rafthttp-Stream"));
        assertThat(lane(manager, Lane.MESSAGE).batched()).isTrue();
        assertThat(lane(manager, Lane.MSGAPP).batched()).isFalse();
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "1 2", "-1 0 0", "99999999999999999999 0 0"})
    void shouldNotAttachWhenAcknowledgementIsMalformed(String ack) {
        peer.respond(BATCH_MESSAGE, accepted(ack));

        start(config(), peer.url());

        await().until(() -> peer.requests(BATCH_MESSAGE).size() >= 3);
        assertThat(peer.requests(BATCH_MESSAGE))
                .allMatch(headers -> headers.fields().contains("X-Rafthttp-Position: first"));
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "X-Etcd-Cluster-ID: c1\r\n"})
    void shouldRetryStreamsWhenPeerDoesNotSupportBatches(String header) {
        String notFound = "HTTP/1.1 404 Not Found\r\n" + header + "Content-Length: 0\r\n\r\n";
        peer.respond(BATCH_MESSAGE, notFound);
        start(config(), peer.url());
        await().until(() -> !peer.requests(BATCH_MESSAGE).isEmpty());

        ScriptedStream stream = peer.acceptStream(Lane.MESSAGE).awaitStream(Lane.MESSAGE);
        await().until(() -> lane(manager, Lane.MESSAGE).attached());
        manager.send(heartbeat(1));

        await().until(() -> stream.messages().equals(List.of(heartbeat(1))));
        assertThat(log.texts()).anyMatch(line -> line.contains("responded with 411"));
    }
}
