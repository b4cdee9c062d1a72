package dev.rafthttp.internal.tls;

import com.google.protobuf.ByteString;
import dev.rafthttp.tls.PeerTls;
import java.io.IOException;
import java.nio.file.Path;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import javax.net.ssl.KeyManager;
import javax.net.ssl.SSLContext;

/** An immutable snapshot of the TLS files. */
public final class TlsMaterial {
    private final Map<Path, ByteString> contents;
    private final Optional<X509Certificate> certificate;
    private final KeyManager[] own;
    private final PeerTrust trust;

    TlsMaterial(
            Map<Path, ByteString> contents,
            Optional<X509Certificate> certificate,
            List<KeyManager> own,
            PeerTrust trust) {
        this.contents = contents;
        this.certificate = certificate;
        this.own = own.toArray(KeyManager[]::new);
        this.trust = trust;
    }

    /**
     * Reads the files and checks that they are consistent. Blocks for a few milliseconds.
     *
     * @throws TlsFilesException if any file is invalid
     */
    public static TlsMaterial load(PeerTls tls) throws TlsFilesException {
        return new TlsLoader(tls).load();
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

    /** Returns this member's certificate. Call only if {@link #hasCertificate} returns true. */
    public X509Certificate certificate() {
        return certificate.orElseThrow();
    }

    /** Returns whether this member has a certificate. It has none if TLS is used only to verify dialed peers. */
    public boolean hasCertificate() {
        return certificate.isPresent();
    }

    /** Returns why this member's certificate is outside its validity period, or empty if it is valid. */
    public Optional<String> invalidity() {
        try {
            if (hasCertificate()) {
                certificate().checkValidity();
            }
            return Optional.empty();
        } catch (CertificateException e) {
            return Optional.of(Certificates.validity(certificate()));
        }
    }

    /** Returns whether the files are unchanged. Blocks while reading them. */
    public boolean isCurrent() {
        try {
            for (Map.Entry<Path, ByteString> file : contents.entrySet()) {
                if (!file.getValue().equals(ByteString.copyFrom(TlsLoader.content(file.getKey())))) {
                    return false;
                }
            }
            return true;
        } catch (IOException | InvalidPemException reportedByNextLoad) {
            return false;
        }
    }
}
