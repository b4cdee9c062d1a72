package dev.rafthttp.internal.config;

import dev.rafthttp.AccessLimits;
import dev.rafthttp.Checksums;
import dev.rafthttp.ClusterId;
import dev.rafthttp.Dialect;
import dev.rafthttp.MemberId;
import dev.rafthttp.RemotePolicy;
import dev.rafthttp.ServerVersion;
import dev.rafthttp.internal.memory.MemoryBudget;
import dev.rafthttp.spi.Compression;
import dev.rafthttp.tls.MemberBinding;
import dev.rafthttp.tls.PeerTls;
import java.net.URI;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Executor;
import java.util.concurrent.ScheduledExecutorService;
import javax.net.ssl.SSLContext;

/**
 * The effective settings of a transport. {@code JettyRaftTransport.Builder} documents and validates them. Immutable.
 */
public record TransportConfig(
        MemberId memberId,
        ClusterId clusterId,
        List<URI> peerUrls,
        ServerVersion serverVersion,
        Dialect peerDialect,
        Optional<RemotePolicy> remotePolicy,
        boolean groups,
        boolean unknownTypes,
        Duration heartbeatCoalescing,
        Timers timers,
        Capacities capacities,
        int maxMessageBytes,
        MemoryBudget memory,
        AccessLimits access,
        long snapshotRate,
        Optional<PeerTls> tls,
        Optional<TlsContext> tlsContext,
        boolean isListenerPlain,
        Optional<URI> forwardProxy,
        Checksums checksums,
        Optional<Compression> compression,
        Optional<Executor> executor,
        Optional<ScheduledExecutorService> scheduler,
        Optional<Executor> callbackExecutor) {

    /** An application-provided TLS context, whether it requires client certificates, and how it binds them. */
    public record TlsContext(SSLContext context, boolean clientCertAuth, MemberBinding binding) {}

    /** Returns whether this member has TLS settings, for listening or for dialing. */
    public boolean hasTls() {
        return tls.isPresent() || tlsContext.isPresent();
    }

    /** Returns whether peers must present a client certificate. */
    public boolean requiresCertificates() {
        return tls.map(PeerTls::clientCertAuth).orElse(false)
                || tlsContext.map(TlsContext::clientCertAuth).orElse(false);
    }
}
