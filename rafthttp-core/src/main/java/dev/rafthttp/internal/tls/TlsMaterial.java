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

/** What the files of peer TLS held at one moment. Immutable. */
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
     * Reads the files and checks that they can be used together. Takes milliseconds, and blocks for that.
     *
     * @throws TlsFilesException naming every file that cannot be used, and why
     */
    public static TlsMaterial load(PeerTls tls) throws TlsFilesException {
        return new TlsLoader(tls).load();
    }

    /** A new context. It does not resume sessions of older contexts, so it does not trust a peer only because an older one did. */
    public SSLContext newContext() {
        return trust.newContext(own);
    }

    /** A new context whose handshakes also fail if a check refuses the peer's certificate. */
    public SSLContext newContext(CertificateCheck check) {
        return trust.expecting(check).newContext(own);
    }

    /**
     * Why the peer of an open connection would be refused now, in words; empty if it would not. A certificate that has
     * expired meanwhile is not refused. Otherwise a cluster that forgot to renew its certificates would lose all its
     * connections.
     *
     * @param chain the certificates that the peer has shown
     * @param isDialled whether this member dialled
     */
    public Optional<String> refusal(X509Certificate[] chain, boolean isDialled) {
        return trust.refusal(chain, isDialled, true);
    }

    /** Why a client with these certificates would fail a full handshake now, in words; empty if it would not. */
    public Optional<String> refusalOfNewClient(X509Certificate[] chain) {
        return trust.refusal(chain, false, false);
    }

    /** This member's certificate, which it {@linkplain #hasCertificate must have}. */
    public X509Certificate certificate() {
        return certificate.orElseThrow();
    }

    /** False if TLS is used only to verify the peers that are dialled. */
    public boolean hasCertificate() {
        return certificate.isPresent();
    }

    /** Why peers refuse this member's certificate at this time, with its dates; empty if it is valid. */
    public Optional<String> invalidity() {
        try {
            if (hasCertificate()) {
                certificate().checkValidity();
            }
            return Optional.empty();
        } catch (CertificateException notNow) {
            return Optional.of(Certificates.validity(certificate()));
        }
    }

    /** Whether the files still hold the same bytes. Blocks while it reads them. */
    public boolean isCurrent() {
        try {
            for (Map.Entry<Path, ByteString> file : contents.entrySet()) {
                if (!file.getValue().equals(ByteString.copyFrom(TlsLoader.content(file.getKey())))) {
                    return false;
                }
            }
            return true;
        } catch (IOException | InvalidPemException reportedByTheNextLoad) {
            return false;
        }
    }
}
