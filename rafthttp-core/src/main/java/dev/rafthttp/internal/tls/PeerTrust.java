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
 * Decides within the handshake whether a peer is trusted: a trusted CA issued its certificate, nothing on the way to that CA is
 * revoked, the certificate is allowed, and it is that of the one who is expected. The JDK's trust manager validates the chain, and
 * the host if the peer is dialled. A refusal names its reason. Immutable.
 */
final class PeerTrust extends X509ExtendedTrustManager {
    /** The JDK's own value for TLS 1.3, where the certificate does not depend on the key exchange. */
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

    /** @param trusted the CAs; none for those that the JVM trusts by default */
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
            throw new IllegalStateException("this JVM has no trust manager", e);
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

    /** A copy that also checks whose certificate it is. */
    PeerTrust expecting(CertificateCheck check) {
        return new PeerTrust(validator, allowed, revoked, check);
    }

    /** A new context, which resumes no session of another one. */
    SSLContext newContext(KeyManager... own) {
        try {
            SSLContext context = SSLContext.getInstance("TLS");
            context.init(own, new TrustManager[] {this}, null);
            return context;
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException("this JVM has no TLS", e);
        }
    }

    /** Why the peer of a connection is refused now, in words; empty if it is not. */
    Optional<String> refusal(X509Certificate[] chain, boolean isDialled, boolean mayHaveExpired) {
        try {
            try {
                if (isDialled) {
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

    /** @param chain as the peer has shown it; its own certificate is the first */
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
            String revocation = revoked.refusal(each).orElse(null);
            if (revocation != null) {
                // For this cause the JDK sends the alert certificate_revoked, if this member dials.
                throw new CertificateException(
                        revocation, new CertPathValidatorException(revocation, null, null, -1, BasicReason.REVOKED));
            }
        }
        String refusal = allowed.rejectionReason(chain[0])
                .or(() -> identity.refusal(chain[0]))
                .orElse(null);
        if (refusal != null) {
            throw new PeerNotAllowedException(refusal);
        }
    }

    /**
     * The peer's certificate, and all CAs above it that are shown or trusted. A peer need not show trusted ones, and the JDK stops
     * at the first. A peer may also show certificates that have nothing to do with its own.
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
        } catch (GeneralSecurityException anotherCaOfThisName) {
            return false;
        }
    }

    /** The JDK's messages name neither the certificate nor a date, and call most reasons "path building failed". */
    private CertificateException explained(X509Certificate[] chain, CertificateException failure) {
        String own = "the certificate of " + CertificateNames.describe(chain[0]);
        List<X509Certificate> trusted = List.of(getAcceptedIssuers());
        List<X509Certificate> path = pathOf(chain);
        if (path.stream().noneMatch(trusted::contains)) {
            X500Principal issuer = path.get(path.size() - 1).getIssuerX500Principal();
            boolean isNameTrusted =
                    trusted.stream().anyMatch(ca -> ca.getSubjectX500Principal().equals(issuer));
            return new CertificateException(
                    own + " comes from the CA \"" + CertificateNames.shortened(issuer.getName()) + "\", which "
                            + (isNameTrusted ? "has another key than the trusted CA of this name" : "is not trusted"),
                    failure);
        }
        for (X509Certificate each : path) {
            try {
                each.checkValidity();
            } catch (CertificateExpiredException | CertificateNotYetValidException e) {
                return new CertificateException(Certificates.validity(each), e);
            }
        }
        return new CertificateException(own + " is refused: " + failure.getMessage(), failure);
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
