package dev.rafthttp.admin.config;

import dev.rafthttp.AccessLimits;
import dev.rafthttp.internal.memory.MemoryBudget;
import dev.rafthttp.tls.PeerTls;
import java.net.URI;
import java.util.List;
import java.util.Optional;

/**
 * Settings for the HTTP API of a sidecar or relay.
 *
 * @param listen an http, https or unix URL
 * @param token the required bearer token, or empty to disable authentication
 * @param tls the TLS settings, present if the URL is https
 * @param socketMode the permissions of a Unix socket, from 0 to 0777
 * @param metricsUrls http URLs that serve only the metrics and the health checks, to anyone
 */
public record ApiSettings(
        URI listen, Optional<TokenFile> token, Optional<PeerTls> tls, int socketMode, List<URI> metricsUrls) {
    /** The default mode of a Unix socket, 0600. */
    public static final int OWNER_ONLY = 0b110_000_000;

    /**
     * Maximum number of concurrent connections: the lowest of 1,024, one eighth of the file descriptor limit, and one
     * for each 256 KiB of heap. Each connection may use 64 KiB outside the memory budget.
     */
    public static final int MAX_CONNECTIONS =
            (int) Math.min(AccessLimits.DEFAULT.unauthenticatedConnections(), MemoryBudget.HEAP_BYTES >> 18);

    /** Maximum number of concurrent readers per streaming endpoint (tap and events). */
    public static final int MAX_READERS = 8;

    /** Maximum number of peers or members that can be added through the API. */
    public static final int MAX_PEERS = 256;

    /** Creates settings with the default mode for a Unix socket, and without a metrics port. */
    public ApiSettings(URI listen, Optional<TokenFile> token, Optional<PeerTls> tls) {
        this(listen, token, tls, OWNER_ONLY, List.of());
    }

    /** Returns settings without authentication or TLS. */
    public static ApiSettings plain(URI listen) {
        return new ApiSettings(listen, Optional.empty(), Optional.empty());
    }
}
