package dev.rafthttp.admin.config;

import dev.rafthttp.AccessLimits;
import dev.rafthttp.sidecarclient.internal.TokenFile;
import dev.rafthttp.tls.PeerTls;
import java.net.URI;
import java.util.Optional;

/**
 * The HTTP API of a sidecar or relay.
 *
 * @param listen an http, https or unix URL
 * @param token the bearer token that requests must carry; empty if they need none
 * @param tls present if the URL is https
 */
public record ApiSettings(URI listen, Optional<TokenFile> token, Optional<PeerTls> tls) {
    /** Connections in use at a time: 1,024, or an eighth of the file descriptor limit. */
    public static final int MAX_CONNECTIONS = AccessLimits.DEFAULT.unauthenticatedConnections();

    /** Readers of the tap, and readers of events. */
    public static final int MAX_READERS = 8;

    /** Peers or members that can be added through the API. */
    public static final int MAX_PEERS = 256;

    /** An API without a token and without TLS. */
    public static ApiSettings plain(URI listen) {
        return new ApiSettings(listen, Optional.empty(), Optional.empty());
    }
}
