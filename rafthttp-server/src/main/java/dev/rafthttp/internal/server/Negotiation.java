package dev.rafthttp.internal.server;

import dev.rafthttp.Checksums;
import dev.rafthttp.Dialect;
import dev.rafthttp.internal.config.TransportConfig;
import dev.rafthttp.internal.peer.Peer;
import dev.rafthttp.internal.protocol.Extensions;
import dev.rafthttp.internal.protocol.Protocol;
import dev.rafthttp.internal.protocol.RejectedException;
import dev.rafthttp.internal.protocol.RejectionReason;
import jakarta.servlet.http.HttpServletResponse;
import org.eclipse.jetty.server.Request;

/** The receiver's side of the negotiation of extensions. See "Negotiation" in docs/reference/protocol.md. */
final class Negotiation {
    private Negotiation() {}

    /** Selects the extensions to use from those that the request offers. */
    static Extensions select(TransportConfig config, Request request) {
        return Extensions.pick(
                config,
                request.getConnectionMetaData().isSecure(),
                token -> request.getHeaders().contains(Protocol.EXTENSIONS, token));
    }

    /** Rejects a stream or post that lacks required checksums. Peers that use etcd's dialect are exempt. */
    static void checkChecksums(TransportConfig config, Peer peer, boolean hasChecksums) throws RejectedException {
        if (!hasChecksums && config.checksums() == Checksums.ON && peer.dialect() == Dialect.PUSH) {
            throw new RejectedException(
                    RejectionReason.CHECKSUMS_REQUIRED, "request does not include the required checksums");
        }
    }

    /** Adds the negotiated extensions and this member's limits to the response that opens a stream. */
    static void announce(Peer peer, Extensions extensions, HttpServletResponse response) {
        extensions.header().ifPresent(tokens -> response.setHeader(Protocol.EXTENSIONS, tokens));
        peer.streams().ownLimits().writeTo(response::setHeader, extensions);
    }
}
