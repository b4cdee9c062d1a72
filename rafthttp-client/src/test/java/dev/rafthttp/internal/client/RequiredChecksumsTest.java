package dev.rafthttp.internal.client;

import static dev.rafthttp.internal.client.ScriptedPeer.BATCH_MESSAGE;
import static dev.rafthttp.internal.client.ScriptedPeer.STREAM_MESSAGE;
import static dev.rafthttp.internal.client.Transports.REMOTE;
import static dev.rafthttp.internal.client.Transports.config;
import static dev.rafthttp.internal.client.Transports.lane;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.rafthttp.Checksums;
import dev.rafthttp.Dialect;
import dev.rafthttp.Lane;
import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Tests that a member with {@link Checksums#ON} never sends data without checksums. */
class RequiredChecksumsTest extends DialFixture {
    RequiredChecksumsTest() throws IOException {
        super(OUTAGE_LOG);
    }

    @Test
    void shouldRejectPeerWithEtcdDialect() {
        manager = managers.create(config().checksums(Checksums.ON), reports);

        assertThatThrownBy(() -> manager.addPeer(REMOTE, List.of(peer.url()), Dialect.ETCD))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessage("cannot add peer b2: checksums are required, but etcd's dialect does not support them");
        assertThat(manager.registry().all()).isEmpty();
    }

    @Test
    void shouldCloseStreamAcceptedWithoutChecksums() {
        peer.acceptStream(Lane.MSGAPP).acceptStream(Lane.MESSAGE);

        assertNotAttached();
    }

    @Test
    void shouldCloseBatchStreamAcceptedWithoutChecksums() {
        peer.respond(STREAM_MESSAGE, "HTTP/1.1 411 Length Required\r\nContent-Length: 0\r\n\r\n");
        peer.respond(
                BATCH_MESSAGE, "HTTP/1.1 204 No Content\r\nX-Etcd-Cluster-ID: c1\r\nX-Rafthttp-Ack: 0 0 0\r\n\r\n");

        assertNotAttached();

        assertThat(peer.requests(BATCH_MESSAGE))
                .allMatch(headers -> headers.fields().contains("X-Rafthttp-Position: first"));
    }

    private void assertNotAttached() {
        start(config().checksums(Checksums.ON), peer.url());

        await().untilAsserted(() ->
                assertThat(log.texts()).anyMatch(line -> line.contains("accepted the stream without them")));
        assertThat(lane(manager, Lane.MESSAGE).attached()).isFalse();
    }
}
