package dev.rafthttp.internal.server;

import dev.rafthttp.MemberId;
import dev.rafthttp.internal.config.TransportConfig;
import dev.rafthttp.internal.config.TransportConfig.TlsContext;
import dev.rafthttp.internal.error.PeerException;
import dev.rafthttp.internal.http.ClientTrust;
import dev.rafthttp.internal.peer.Peer;
import dev.rafthttp.internal.peer.PeerRegistry;
import dev.rafthttp.internal.protocol.RejectedException;
import dev.rafthttp.internal.protocol.Rejection;
import dev.rafthttp.internal.protocol.RejectionReason;
import dev.rafthttp.tls.MemberBinding;
import dev.rafthttp.tls.PeerTls;
import jakarta.servlet.http.HttpServletRequest;
import java.net.URI;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import org.eclipse.jetty.server.ConnectionMetaData;

/** Checks that a client's certificate is trusted, and belongs to the member that it claims to be. Thread-safe. */
final class CertificateGuard {
    private final PeerRegistry registry;
    private final ClientTrust trust;

    /** Maps client certificates to members. */
    private final MemberBinding binding;

    CertificateGuard(TransportConfig config, PeerRegistry registry, ClientTrust trust) {
        this.registry = registry;
        this.trust = trust;
        this.binding = config.tls()
                .filter(PeerTls::clientCertAuth)
                .map(PeerTls::binding)
                .or(() -> config.tlsContext().map(TlsContext::binding))
                .orElse(MemberBinding.NONE);
    }

    /** Returns whether a certificate proves a member ID. If not, any trusted client can claim any ID. */
    boolean identifiesMembers() {
        return !binding.templates().isEmpty();
    }

    void checkTrusted(HttpServletRequest request) throws RejectedException {
        Optional<String> untrusted = trust.rejectionReason(Exchanges.metaData(request));
        if (untrusted.isPresent()) {
            throw new RejectedException(RejectionReason.CERTIFICATE_NOT_TRUSTED, untrusted.get());
        }
    }

    /** Rejects a sender whose certificate does not match its member ID. */
    void checkMember(MemberId id, List<URI> urls, HttpServletRequest request) throws RejectedException {
        Optional<String> reason = mismatch(id, urls, ClientTrust.chainOf(Exchanges.metaData(request)));
        if (reason.isPresent()) {
            registry.find(id).ifPresent(peer -> peer.stats().impersonated());
            // Omit the expected names from the response, because on a relay they would reveal the next hops to the
            // client.
            throw new RejectedException(
                    Rejection.of(RejectionReason.CERTIFICATE_MISMATCH, reason.get(), "not valid for member " + id));
        }
    }

    /** Returns whether the client is trusted and, if the member is known, has that member's certificate. */
    boolean isAcceptableFor(MemberId id, HttpServletRequest request) {
        ConnectionMetaData connection = Exchanges.metaData(request);
        return trust.rejectionReason(connection).isEmpty()
                && registry.find(id)
                        .flatMap(peer -> mismatch(id, peer.urls().urls(), ClientTrust.chainOf(connection)))
                        .isEmpty();
    }

    /**
     * Closes an accepted stream as soon as its certificate is no longer trusted or no longer matches the peer.
     *
     * @param completed completes when the request ends
     */
    void closeWhenUntrusted(
            Peer peer, ConnectionMetaData connection, CompletionStage<Void> completed, Consumer<Throwable> close) {
        X509Certificate[] chain = ClientTrust.chainOf(connection);
        if (chain.length > 0) {
            completed.thenRun(peer.identity()
                    .watchCertificate(() -> trust.rejectionReason(connection)
                            .or(() -> mismatch(peer.id(), peer.urls().urls(), chain))
                            .ifPresent(reason -> close.accept(PeerException.canceled(reason)))));
        }
    }

    private Optional<String> mismatch(MemberId id, List<URI> urls, X509Certificate[] chain) {
        if (!identifiesMembers()) {
            return Optional.empty();
        }
        return chain.length == 0 ? Optional.of("no client certificate") : binding.rejectionReason(chain[0], id, urls);
    }
}
