package dev.rafthttp.internal.tls;

import dev.rafthttp.internal.util.CertificateNames;
import dev.rafthttp.tls.AllowedPeers;
import java.io.IOException;
import java.net.Socket;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.CertPath;
import java.security.cert.CertPathValidator;
import java.security.cert.CertPathValidatorException;
import java.security.cert.CertPathValidatorException.BasicReason;
import java.security.cert.CertificateException;
import java.security.cert.CertificateExpiredException;
import java.security.cert.CertificateFactory;
import java.security.cert.CertificateNotYetValidException;
import java.security.cert.PKIXParameters;
import java.security.cert.TrustAnchor;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;
import javax.net.ssl.KeyManager;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.TrustManager;
import javax.net.ssl.TrustManagerFactory;
import javax.net.ssl.X509ExtendedTrustManager;
import javax.security.auth.x500.X500Principal;
import org.jspecify.annotations.Nullable;

/**
 * The trust manager for peers. Accepts a certificate if a trusted CA issued it, no certificate in its path is revoked,
 * it is on the allowlist, and it has the expected identity. The JDK's trust manager validates the chain and, for
 * outbound connections, the host name. Thread-safe.
 */
final class PeerTrust extends X509ExtendedTrustManager {
    /**
     * The authentication type that the JDK passes for TLS 1.3, where the certificate does not depend on the key
     * exchange.
     */
    private static final String ANY_KEY_EXCHANGE = "UNKNOWN";

    private static final int KEY_CERT_SIGN = 5;

    private final X509ExtendedTrustManager validator;
    private final Issuers issuers;
    private final AllowedPeers allowed;
    private final Supplier<RevokedCertificates> revoked;
    private final CertificateCheck identity;

    private interface Validation {
        void run(X509Certificate[] path) throws CertificateException;
    }

    private PeerTrust(
            X509ExtendedTrustManager validator,
            Issuers issuers,
            AllowedPeers allowed,
            Supplier<RevokedCertificates> revoked,
            CertificateCheck identity) {
        this.validator = validator;
        this.issuers = issuers;
        this.allowed = allowed;
        this.revoked = revoked;
        this.identity = identity;
    }

    /** @param trusted the trusted CAs; empty for the JVM's defaults */
    static PeerTrust of(List<X509Certificate> trusted, AllowedPeers allowed, RevokedCertificates revoked) {
        return of(trusted, allowed, () -> revoked);
    }

    /**
     * @param revoked returns the current CRLs. An open connection retains its trust manager, and must not keep replaced
     *     CRLs in memory
     */
    static PeerTrust of(List<X509Certificate> trusted, AllowedPeers allowed, Supplier<RevokedCertificates> revoked) {
        try {
            TrustManagerFactory factory = TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
            factory.init(trusted.isEmpty() ? null : storeOf(trusted));
            var validator = (X509ExtendedTrustManager) factory.getTrustManagers()[0];
            Issuers issuers = new Issuers(List.of(validator.getAcceptedIssuers()));
            return new PeerTrust(validator, issuers, allowed, revoked, any -> Optional.empty());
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
        return new PeerTrust(validator, issuers, allowed, revoked, check);
    }

    Issuers issuers() {
        return issuers;
    }

    RevokedCertificates revoked() {
        return revoked.get();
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
                checkValidated(issuers.withoutUntrustedCas(List.of(chain)));
            }
            return Optional.empty();
        } catch (CertificateException e) {
            return Optional.of(String.valueOf(e.getMessage()));
        }
    }

    /** @param presented the chain that the peer presented, leaf first */
    private void check(X509Certificate[] presented, Validation validation) throws CertificateException {
        List<X509Certificate> chain = issuers.withoutUntrustedCas(List.of(presented));
        // The JDK tries no other path if an ordered chain contains an expired CA, and reorders only short chains.
        List<X509Certificate> path = issuers.path(chain).orElse(chain.subList(0, 1));
        List<X509Certificate> toRoot = path;
        if (path.size() > 1) {
            toRoot = issuers.extendToRoot(path);
            // Check this first, because open connections tolerate an expiry, which must not hide a violation.
            checkAnchorConstraints(toRoot);
            NameConstraints.checkIntermediates(toRoot);
        }
        try {
            // The JDK's trust manager stops at the first trusted certificate, and does not check that one.
            validation.run(path.toArray(X509Certificate[]::new));
            path.get(path.size() - 1).checkValidity();
            if (toRoot.size() > path.size()) {
                validateBelowAnchor(toRoot);
            }
        } catch (CertificateException e) {
            throw explained(chain, e);
        }
        checkValidated(chain);
    }

    /** Applies the constraints of a path's trust anchor, which Go enforces and the JDK ignores. */
    private static void checkAnchorConstraints(List<X509Certificate> path) throws CertificateException {
        X509Certificate leaf = path.get(0);
        X509Certificate anchor = path.get(path.size() - 1);
        // RFC 5280, section 6.1: self-issued intermediates do not count toward the path length.
        long intermediates = path.subList(1, path.size() - 1).stream()
                .filter(ca -> !Issuers.isSelfIssued(ca))
                .count();
        String violation;
        if (!mayIssue(anchor)) {
            violation = "which is trusted but is not a CA";
        } else if (anchor.getVersion() >= 3 && intermediates > anchor.getBasicConstraints()) {
            violation = "whose path length constraint it violates";
        } else if (!NameConstraints.permit(anchor, leaf)) {
            violation = "whose name constraints it violates";
        } else {
            return;
        }
        throw new CertificateException("certificate for " + CertificateNames.describe(leaf) + " was issued by "
                + CertificateNames.describe(anchor) + ", " + violation);
    }

    static void validateBelowAnchor(List<X509Certificate> path) throws CertificateException {
        try {
            PKIXParameters parameters = new PKIXParameters(Set.of(new TrustAnchor(path.get(path.size() - 1), null)));
            parameters.setRevocationEnabled(false);
            CertPath belowAnchor =
                    CertificateFactory.getInstance("X.509").generateCertPath(path.subList(0, path.size() - 1));
            CertPathValidator.getInstance("PKIX").validate(belowAnchor, parameters);
        } catch (GeneralSecurityException e) {
            throw new CertificateException(e.getMessage(), e);
        }
    }

    /**
     * PKIX does not check a trust anchor, but the trusted CA file may contain a member's own certificate. As in Go, a
     * version 1 certificate may issue others, because it cannot state whether it is a CA.
     */
    private static boolean mayIssue(X509Certificate anchor) {
        boolean[] usage = anchor.getKeyUsage();
        return anchor.getVersion() < 3
                || (anchor.getBasicConstraints() >= 0 && (usage == null || usage[KEY_CERT_SIGN]));
    }

    /**
     * Extends the JDK's validation to a leaf whose key usage lacks digitalSignature. Go ignores that extension, and
     * widely copied OpenSSL configurations set only keyEncipherment.
     *
     * @param dialing the engine that may require a host name, if this is an outbound handshake
     */
    private static Validation ignoringKeyUsage(boolean isServer, @Nullable SSLEngine dialing, Validation jdk) {
        return path -> {
            X509Certificate leaf = path[0];
            boolean[] usage = leaf.getKeyUsage();
            if (usage == null || usage[0] || path.length == 1) {
                jdk.run(path);
                return;
            }
            validateBelowAnchor(List.of(path));
            if (!Certificates.allowsAuthentication(leaf, isServer)) {
                throw new CertificateException(
                        "its extended key usage lacks " + (isServer ? "serverAuth" : "clientAuth"));
            }
            if (dialing != null) {
                String hostCheck = dialing.getSSLParameters().getEndpointIdentificationAlgorithm();
                if (hostCheck != null
                        && !hostCheck.isEmpty()
                        && !CertificateNames.isForHost(leaf, dialing.getPeerHost())) {
                    throw new CertificateException("No name matching " + dialing.getPeerHost() + " found");
                }
            }
        };
    }

    private void checkValidated(List<X509Certificate> chain) throws CertificateException {
        RevokedCertificates crls = revoked();
        // Check all issuers, because a trusted intermediate CA may itself be revoked.
        for (X509Certificate each : crls.isEmpty() ? List.<X509Certificate>of() : issuers.all(chain)) {
            String revocation = crls.rejection(each).orElse(null);
            if (revocation != null) {
                // On outbound connections, this cause makes the JDK send the certificate_revoked alert.
                throw new CertificateException(
                        revocation, new CertPathValidatorException(revocation, null, null, -1, BasicReason.REVOKED));
            }
        }
        String rejection = allowed.rejectionReason(chain.get(0))
                .or(() -> identity.rejection(chain.get(0)))
                .orElse(null);
        if (rejection != null) {
            throw new PeerNotAllowedException(rejection);
        }
    }

    /**
     * Returns an exception with a more helpful message. The JDK's message is usually just "path building failed", and
     * identifies neither the certificate nor its validity period.
     */
    private CertificateException explained(List<X509Certificate> chain, CertificateException failure) {
        String own = "certificate for " + CertificateNames.describe(chain.get(0));
        List<X509Certificate> path = issuers.pathOrPrefix(chain);
        if (!issuers.contains(path.get(path.size() - 1))) {
            X500Principal issuer = path.get(path.size() - 1).getIssuerX500Principal();
            boolean isNameTrusted = !issuers.named(issuer).isEmpty();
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
        check(chain, ignoringKeyUsage(false, null, path -> validator.checkClientTrusted(path, authType, engine)));
    }

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String authType, Socket socket)
            throws CertificateException {
        check(chain, path -> validator.checkClientTrusted(path, authType, socket));
    }

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String authType) throws CertificateException {
        check(chain, ignoringKeyUsage(false, null, path -> validator.checkClientTrusted(path, authType)));
    }

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String authType, SSLEngine engine)
            throws CertificateException {
        check(chain, ignoringKeyUsage(true, engine, path -> validator.checkServerTrusted(path, authType, engine)));
    }

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String authType, Socket socket)
            throws CertificateException {
        check(chain, path -> validator.checkServerTrusted(path, authType, socket));
    }

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String authType) throws CertificateException {
        check(chain, ignoringKeyUsage(true, null, path -> validator.checkServerTrusted(path, authType)));
    }

    /**
     * Returns no CAs, which lets a client present any certificate. A server would list them in its handshake, where a
     * large bundle does not fit.
     */
    @Override
    public X509Certificate[] getAcceptedIssuers() {
        return new X509Certificate[0];
    }
}
