package dev.rafthttp.admin.config;

import dev.rafthttp.AccessLimits;
import dev.rafthttp.TlsStatus;
import dev.rafthttp.internal.memory.MemoryBudget;
import dev.rafthttp.internal.tls.TlsReloader;
import dev.rafthttp.internal.tls.TlsUsage;
import dev.rafthttp.tls.PeerTls;
import java.net.URI;
import java.util.List;
import java.util.Optional;
import javax.net.ssl.SSLContext;

/**
 * Settings for the HTTP API.
 *
 * @param listen an http, https or unix URL
 * @param token the required bearer token, or empty to disable authentication
 * @param tls the TLS files, if the URL is https
 * @param tlsContext the alternative to those files
 * @param socketMode the permissions of a Unix socket, from 0 to 0777
 * @param metricsUrls http URLs that serve only the metrics and the health checks, to anyone
 */
public record ApiSettings(
        ApiHost host,
        URI listen,
        Optional<TokenFile> token,
        Optional<PeerTls> tls,
        Optional<SSLContext> tlsContext,
        int socketMode,
        List<URI> metricsUrls) {
    /** The default mode of a Unix socket, 0600. */
    public static final int OWNER_ONLY = 0b110_000_000;

    /**
     * Maximum number of concurrent connections: the lowest of 1,024, one eighth of the file descriptor limit, and one
     * for each 256 KiB of heap. Each connection may use 64 KiB outside the memory budget.
     */
    public static final int MAX_CONNECTIONS =
            (int) Math.min(AccessLimits.DEFAULT.unauthenticatedConnections(), MemoryBudget.HEAP_BYTES >> 18);

    /** Enough for all readers and a few browsers. */
    private static final int MAX_APPLICATION_CONNECTIONS = 64;

    /** Maximum number of concurrent readers per streaming endpoint (tap and events). */
    public static final int MAX_READERS = 8;

    /** Maximum number of peers or members that can be added through the API. */
    public static final int MAX_PEERS = 256;

    /** Creates a program's settings with the default mode for a Unix socket, and without a metrics port. */
    public ApiSettings(URI listen, Optional<TokenFile> token, Optional<PeerTls> tls) {
        this(ApiHost.PROGRAM, listen, token, tls, Optional.empty(), OWNER_ONLY, List.of());
    }

    /**
     * Returns {@link #MAX_CONNECTIONS}, or less in an application, whose connections have no limit on header fields.
     */
    public int maxConnections() {
        return host == ApiHost.PROGRAM ? MAX_CONNECTIONS : Math.min(MAX_CONNECTIONS, MAX_APPLICATION_CONNECTIONS);
    }

    /** Returns settings without authentication or TLS. */
    public static ApiSettings plain(URI listen) {
        return new ApiSettings(listen, Optional.empty(), Optional.empty());
    }

    /** Returns the state that the API's certificate would have after a start. Reads the files. */
    public TlsStatus inspectTls() {
        return tls.map(files -> TlsReloader.inspect(files, TlsUsage.SERVER)).orElse(TlsStatus.NONE);
    }
}
