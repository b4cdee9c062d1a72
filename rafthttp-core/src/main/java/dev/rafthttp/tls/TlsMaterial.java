package dev.rafthttp.tls;

import java.security.GeneralSecurityException;
import java.security.cert.CertificateException;
import java.security.cert.CertificateExpiredException;
import java.security.cert.X509Certificate;
import java.util.Optional;
import javax.net.ssl.KeyManager;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManager;
import javax.net.ssl.X509TrustManager;

/** What the files of peer TLS held at one moment. Immutable. */
public final class TlsMaterial {
    /** The JDK's own value for TLS 1.3, where the certificate does not depend on the exchange of keys. */
    private static final String ANY_KEY_EXCHANGE = "UNKNOWN";

    private final String fingerprint;
    private final X509Certificate certificate;
    private final KeyManager[] keyManagers;
    private final TrustManager[] trustManagers;

    TlsMaterial(
            String fingerprint, X509Certificate certificate, KeyManager[] keyManagers, TrustManager[] trustManagers) {
        this.fingerprint = fingerprint;
        this.certificate = certificate;
        this.keyManagers = keyManagers;
        this.trustManagers = trustManagers;
    }

    /**
     * Reads the files and checks that they can be used together. Takes milliseconds, and blocks for that.
     *
     * @throws TlsFilesException naming every file that cannot be used, and why
     */
    public static TlsMaterial load(PeerTls tls) throws TlsFilesException {
        return new TlsLoader(tls).load();
    }

    /**
     * A new context. It does not resume sessions of older contexts, so it does not trust a peer only because an older
     * one did.
     */
    public SSLContext newContext() {
        try {
            SSLContext context = SSLContext.getInstance("TLS");
            context.init(keyManagers, trustManagers, null);
            return context;
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException("this JVM has no TLS", e);
        }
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
        for (TrustManager each : trustManagers) {
            if (each instanceof X509TrustManager trust) {
                try {
                    if (isDialled) {
                        trust.checkServerTrusted(chain, ANY_KEY_EXCHANGE);
                    } else {
                        trust.checkClientTrusted(chain, ANY_KEY_EXCHANGE);
                    }
                } catch (CertificateException e) {
                    if (!isExpiry(e)) {
                        return Optional.of(String.valueOf(e.getMessage()));
                    }
                    // The JDK looks no further. The certificate may also be revoked, or no longer allowed.
                    return trust instanceof PeerTrust peers ? peers.refusal(chain) : Optional.empty();
                }
            }
        }
        return Optional.empty();
    }

    private static boolean isExpiry(Throwable refusal) {
        for (Throwable cause = refusal; cause != null; cause = cause.getCause()) {
            if (cause instanceof CertificateExpiredException) {
                return true;
            }
        }
        return false;
    }

    /** This member's certificate. */
    public X509Certificate certificate() {
        return certificate;
    }

    /** Whether the files still hold the same bytes. Blocks while it reads them. */
    public boolean isStillIn(PeerTls tls) {
        return TlsLoader.fingerprint(tls).filter(fingerprint::equals).isPresent();
    }
}
