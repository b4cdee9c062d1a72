package dev.rafthttp.internal.peer.dial;

import dev.rafthttp.internal.peer.dial.Connector.Certificates;
import java.net.URI;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The properties of a dialed stream that can be changed only by reopening it.
 *
 * @param peerNames the names that the peer's certificate is checked against
 * @param certificates null without TLS
 * @param isBatched whether the stream is sent as {@linkplain BatchSender batches}
 */
record ConnectionSpec(
        URI url, List<String> peerNames, @Nullable Certificates certificates, boolean isBatched) {
    ConnectionSpec batched() {
        return new ConnectionSpec(url, peerNames, certificates, true);
    }
}
