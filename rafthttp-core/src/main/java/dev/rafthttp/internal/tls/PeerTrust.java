package dev.rafthttp.internal.tls;

import dev.rafthttp.internal.util.CertificateNames;
import dev.rafthttp.tls.AllowedPeers;
import java.io.IOException;
import java.net.Socket;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.CertPathValidatorException;
import java.security.cert.CertPathValidatorException.BasicReason;
import java.security.cert.CertificateException;
import java.security.cert.CertificateExpiredException;
import java.security.cert.CertificateNotYetValidException;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import javax.net.ssl.KeyManager;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.TrustManager;
import javax.net.ssl.TrustManagerFactory;
import javax.net.ssl.X509ExtendedTrustManager;
import javax.security.auth.x500.X500Principal;

/**
 * The trust manager for peers. Accepts a certificate if a trusted CA issued it, no certificate in its path is revoked,
 * it is on the allowlist, and it has the expected identity. The JDK's trust manager validates the chain and, for
 * outbound connections, the host name. Immutable.
 */
final class PeerTrust extends X509ExtendedTrustManager {
    /**
     * The authentication type that the JDK passes for TLS 1.3, where the certificate does not depend on the key
     * exchange.
     */
    private static final String ANY_KEY_EXCHANGE = "UNKNOWN";

    private final X509ExtendedTrustManager validator;
    private final AllowedPeers allowed;
    private final RevokedCertificates revoked;
    private final CertificateCheck identity;

    private interface Validation {
        void run() throws CertificateException;
    }

    private PeerTrust(
            X509ExtendedTrustManager validator,
            AllowedPeers allowed,
            RevokedCertificates revoked,
            CertificateCheck identity) {
        this.validator = validator;
        this.allowed = allowed;
        this.revoked = revoked;
        this.identity = identity;
    }

    /** @param trusted the trusted CAs; empty for the JVM's defaults */
    static PeerTrust of(List<X509Certificate> trusted, AllowedPeers allowed, RevokedCertificates revoked) {
        try {
            TrustManagerFactory factory = TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
            factory.init(trusted.isEmpty() ? null : storeOf(trusted));
            return new PeerTrust(
                    (X509ExtendedTrustManager) factory.getTrustManagers()[0],
                    allowed,
                    revoked,
                    any -> Optional.empty());
        } catch (GeneralSecurityException | IOException e) {
            throw new IllegalStateException("cannot create trust manager", e);
        }
    }

    private static KeyStore storeOf(List<X509Certificate> trusted) throws GeneralSecurityException, IOException {
        KeyStore store = KeyStore.getInstance("JKS");
        store.load(null, null);
        for (X509Certificate each : trusted) {
            store.setCertificateEntry("ca" + store.size(), each);
        }
        return store;
    }

    /** Returns a copy that also checks the certificate's identity. */
    PeerTrust expecting(CertificateCheck check) {
        return new PeerTrust(validator, allowed, revoked, check);
    }

    /** Returns a new context with an empty session cache. */
    SSLContext newContext(KeyManager... own) {
        try {
            SSLContext context = SSLContext.getInstance("TLS");
            context.init(own, new TrustManager[] {this}, null);
            return context;
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException("cannot create TLS context", e);
        }
    }

    /** Revalidates a certificate chain. Returns the reason for rejection, or empty if it is trusted. */
    Optional<String> rejection(X509Certificate[] chain, boolean isDialed, boolean mayHaveExpired) {
        try {
            try {
                if (isDialed) {
                    checkServerTrusted(chain, ANY_KEY_EXCHANGE);
                } else {
                    checkClientTrusted(chain, ANY_KEY_EXCHANGE);
                }
            } catch (CertificateException e) {
                if (!mayHaveExpired || !(e.getCause() instanceof CertificateExpiredException)) {
                    throw e;
                }
                checkValidated(chain);
            }
            return Optional.empty();
        } catch (CertificateException e) {
            return Optional.of(String.valueOf(e.getMessage()));
        }
    }

    /** @param chain the chain that the peer presented, leaf first */
    private void check(X509Certificate[] chain, Validation validation) throws CertificateException {
        try {
            validation.run();
        } catch (CertificateException e) {
            throw explained(chain, e);
        }
        checkValidated(chain);
    }

    private void checkValidated(X509Certificate[] chain) throws CertificateException {
        for (X509Certificate each : revoked.isEmpty() ? List.<X509Certificate>of() : pathOf(chain)) {
            String revocation = revoked.rejection(each).orElse(null);
            if (revocation != null) {
                // On outbound connections, this cause makes the JDK send the certificate_revoked alert.
                throw new CertificateException(
                        revocation, new CertPathValidatorException(revocation, null, null, -1, BasicReason.REVOKED));
            }
        }
        String rejection = allowed.rejectionReason(chain[0])
                .or(() -> identity.rejection(chain[0]))
                .orElse(null);
        if (rejection != null) {
            throw new PeerNotAllowedException(rejection);
        }
    }

    /**
     * Returns the leaf certificate and all of its issuers, taken from both the presented chain and the trusted CAs. The
     * presented chain cannot be used as is, because it may omit trusted CAs or contain unrelated certificates, and the
     * JDK stops validating at the first trusted CA.
     */
    private List<X509Certificate> pathOf(X509Certificate[] chain) {
        List<X509Certificate> known = new ArrayList<>(List.of(chain));
        known.addAll(List.of(getAcceptedIssuers()));
        List<X509Certificate> all = new ArrayList<>(List.of(chain[0]));
        for (int i = 0; i < all.size(); i++) {
            for (X509Certificate ca : known) {
                if (!all.contains(ca) && isIssuedBy(all.get(i), ca)) {
                    all.add(ca);
                }
            }
        }
        return all;
    }

    private static boolean isIssuedBy(X509Certificate certificate, X509Certificate ca) {
        if (!certificate.getIssuerX500Principal().equals(ca.getSubjectX500Principal())) {
            return false;
        }
        try {
            certificate.verify(ca.getPublicKey());
            return true;
        } catch (GeneralSecurityException differentKey) {
            return false;
        }
    }

    /**
     * Returns an exception with a more helpful message. The JDK's message is usually just "path building failed", and
     * identifies neither the certificate nor its validity period.
     */
    private CertificateException explained(X509Certificate[] chain, CertificateException failure) {
        String own = "certificate for " + CertificateNames.describe(chain[0]);
        List<X509Certificate> trusted = List.of(getAcceptedIssuers());
        List<X509Certificate> path = pathOf(chain);
        if (path.stream().noneMatch(trusted::contains)) {
            X500Principal issuer = path.get(path.size() - 1).getIssuerX500Principal();
            boolean isNameTrusted =
                    trusted.stream().anyMatch(ca -> ca.getSubjectX500Principal().equals(issuer));
            return new CertificateException(
                    own + " was issued by CA \"" + CertificateNames.shortened(issuer.getName()) + "\", which "
                            + (isNameTrusted ? "has the name of a trusted CA but a different key" : "is not trusted"),
                    failure);
        }
        for (X509Certificate each : path) {
            try {
                each.checkValidity();
            } catch (CertificateExpiredException | CertificateNotYetValidException e) {
                return new CertificateException(Certificates.validity(each), e);
            }
        }
        return new CertificateException(own + " failed validation: " + failure.getMessage(), failure);
    }

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String authType, SSLEngine engine)
            throws CertificateException {
        check(chain, () -> validator.checkClientTrusted(chain, authType, engine));
    }

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String authType, Socket socket)
            throws CertificateException {
        check(chain, () -> validator.checkClientTrusted(chain, authType, socket));
    }

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String authType) throws CertificateException {
        check(chain, () -> validator.checkClientTrusted(chain, authType));
    }

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String authType, SSLEngine engine)
            throws CertificateException {
        check(chain, () -> validator.checkServerTrusted(chain, authType, engine));
    }

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String authType, Socket socket)
            throws CertificateException {
        check(chain, () -> validator.checkServerTrusted(chain, authType, socket));
    }

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String authType) throws CertificateException {
        check(chain, () -> validator.checkServerTrusted(chain, authType));
    }

    @Override
    public X509Certificate[] getAcceptedIssuers() {
        return validator.getAcceptedIssuers();
    }
}
