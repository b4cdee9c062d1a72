package dev.rafthttp.internal.tls;

import dev.rafthttp.tls.PeerTls;
import java.nio.file.Path;
import java.security.cert.X509Certificate;
import java.util.Optional;
import javax.net.ssl.KeyManager;
import javax.net.ssl.SSLContext;

/** A snapshot of the TLS files, except that the most recently loaded CRLs apply. Thread-safe. */
public final class TlsMaterial {
    private final Optional<Credential> server;
    private final Optional<Credential> client;
    private final KeyManager[] own;
    private final PeerTrust trust;

    /** @param client the same as {@code server}, unless the member has a separate client certificate */
    TlsMaterial(Optional<Credential> server, Optional<Credential> client, PeerTrust trust) {
        this.server = server;
        this.client = client;
        this.own = server.map(present -> new OwnCertificate(present, client.orElseThrow())).stream()
                .toArray(KeyManager[]::new);
        this.trust = trust;
    }

    /**
     * Reads the files and checks that they are consistent. Blocks.
     *
     * @throws TlsFilesException if any file is invalid
     */
    public static TlsMaterial load(PeerTls tls) throws TlsFilesException {
        return new TlsLoader(tls).material();
    }

    /** Reads a client's CA file like {@link #load}, and warns of what it skips, because no reloader will. */
    public static TlsMaterial trustOnly(Path caFile) throws TlsFilesException {
        TlsLoader loader = new TlsLoader(PeerTls.trustOnly(caFile));
        TlsReloader.logSkipped(loader);
        return loader.material();
    }

    /**
     * Returns a new context. Sessions from older contexts cannot be resumed in the new one, so every peer is validated
     * again.
     */
    public SSLContext newContext() {
        return trust.newContext(own);
    }

    /** Returns a new context that also applies {@code check} to the peer's certificate. */
    public SSLContext newContext(CertificateCheck check) {
        return trust.expecting(check).newContext(own);
    }

    /**
     * Revalidates the peer's certificate chain for an open connection. Returns the reason for rejection, or empty if
     * the chain is still trusted. Expiration is ignored, because a cluster that failed to renew its certificates in
     * time would otherwise lose all its connections.
     *
     * @param chain the chain that the peer presented
     * @param isDialed whether this member dialed the connection
     */
    public Optional<String> rejection(X509Certificate[] chain, boolean isDialed) {
        return trust.rejection(chain, isDialed, true);
    }

    /** Returns why a client with this chain would fail a full handshake now, or empty if it would succeed. */
    public Optional<String> handshakeRejectionReason(X509Certificate[] chain) {
        return trust.rejection(chain, false, false);
    }

    /** Returns this member's server certificate. Call only if {@link #hasCertificate} returns true. */
    public X509Certificate certificate() {
        return server.orElseThrow().certificate();
    }

    /** Returns the certificate that this member dials with. Call only if {@link #hasCertificate} returns true. */
    public X509Certificate clientCertificate() {
        return client.orElseThrow().certificate();
    }

    /** Returns whether this member has a certificate. It has none if TLS is used only to verify dialed peers. */
    public boolean hasCertificate() {
        return server.isPresent();
    }

    Optional<Credential> server() {
        return server;
    }

    Optional<Credential> client() {
        return client;
    }

    PeerTrust trust() {
        return trust;
    }
}
