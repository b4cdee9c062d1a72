package dev.rafthttp.internal.tls;

import dev.rafthttp.internal.certificate.CertificateNames;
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
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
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
 * outbound connections, the host name. {@link IssuerRules} adds the checks that etcd performs. Thread-safe.
 */
final class PeerTrust extends X509ExtendedTrustManager {
    /**
     * The authentication type that the JDK passes for TLS 1.3, where the certificate does not depend on the key
     * exchange.
     */
    private static final String ANY_KEY_EXCHANGE = "UNKNOWN";

    /**
     * The JDK's trust manager for each trust anchor in use. Given all anchors, it would choose among those that share a
     * name and a key by chance, and validate another path than the one that was checked here.
     */
    private final Map<X509Certificate, X509ExtendedTrustManager> validators;

    private final Issuers issuers;
    private final AllowedPeers allowed;
    private final Supplier<RevokedCertificates> revoked;
    private final CertificateCheck identity;

    private interface Validation {
        void run(X509ExtendedTrustManager jdk, X509Certificate[] path) throws CertificateException;
    }

    private PeerTrust(
            Map<X509Certificate, X509ExtendedTrustManager> validators,
            Issuers issuers,
            AllowedPeers allowed,
            Supplier<RevokedCertificates> revoked,
            CertificateCheck identity) {
        this.validators = validators;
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
        List<X509Certificate> cas =
                trusted.isEmpty() ? List.of(validatorOf(null).getAcceptedIssuers()) : trusted;
        return new PeerTrust(new ConcurrentHashMap<>(), new Issuers(cas), allowed, revoked, any -> Optional.empty());
    }

    /** @param anchor the only trusted certificate, or null for the JVM's defaults */
    private static X509ExtendedTrustManager validatorOf(@Nullable X509Certificate anchor) {
        try {
            TrustManagerFactory factory = TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
            factory.init(anchor == null ? null : storeOf(anchor));
            return (X509ExtendedTrustManager) factory.getTrustManagers()[0];
        } catch (GeneralSecurityException | IOException e) {
            throw new IllegalStateException("cannot create trust manager", e);
        }
    }

    private static KeyStore storeOf(X509Certificate anchor) throws GeneralSecurityException, IOException {
        KeyStore store = KeyStore.getInstance("JKS");
        store.load(null, null);
        store.setCertificateEntry("ca", anchor);
        return store;
    }

    /** Returns a copy that also checks the certificate's identity. */
    PeerTrust expecting(CertificateCheck check) {
        return new PeerTrust(validators, issuers, allowed, revoked, check);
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
    private void check(X509Certificate[] presented, boolean isServer, Validation validation)
            throws CertificateException {
        List<X509Certificate> chain = issuers.withoutUntrustedCas(List.of(presented));
        // The JDK tries no other path if an ordered chain contains an expired CA, and reorders only short chains.
        CertificateException ofBestPath = null;
        for (List<X509Certificate> path : paths(chain, isServer)) {
            try {
                checkPath(path, isServer, validation);
            } catch (CertificateException e) {
                ofBestPath = Objects.requireNonNullElse(ofBestPath, e);
                continue;
            }
            checkValidated(chain);
            return;
        }
        throw ofBestPath == null ? untrusted(chain) : ofBestPath;
    }

    private void checkPath(List<X509Certificate> path, boolean isServer, Validation validation)
            throws CertificateException {
        // The JDK skips this check for a leaf that is itself trusted.
        if (!Certificates.allowsAuthentication(path.get(0), isServer)) {
            throw failedValidation(path, "its extended key usage lacks " + Certificates.usageName(isServer), null);
        }
        // Check this first, because open connections tolerate an expiry, which must not hide a violation.
        List<X509Certificate> toRoot = checkIssuers(path, isServer);
        // The JDK does not check the validity period of the anchor.
        for (X509Certificate each : path) {
            checkValidity(each);
        }
        X509ExtendedTrustManager jdk = validators.computeIfAbsent(path.get(path.size() - 1), PeerTrust::validatorOf);
        try {
            validation.run(jdk, path.toArray(X509Certificate[]::new));
            if (toRoot.size() > path.size()) {
                validateBelowAnchor(toRoot);
            }
        } catch (CertificateException e) {
            throw failedValidation(path, String.valueOf(e.getMessage()), e);
        } catch (RuntimeException e) {
            throw jdkFailed(path, e);
        }
    }

    /** Returns the paths to a trusted CA, best first. They violate the {@link IssuerRules} only if all paths do. */
    List<List<X509Certificate>> paths(List<X509Certificate> chain, boolean isServer) {
        List<List<X509Certificate>> allowedPaths = issuers.paths(chain, path -> IssuerRules.allowLast(path, isServer));
        return allowedPaths.isEmpty() ? issuers.paths(chain, any -> true) : allowedPaths;
    }

    /** Checks what the CAs of a path require of its leaf. Returns the path, {@linkplain Issuers#extendToRoot extended}. */
    List<X509Certificate> checkIssuers(List<X509Certificate> path, boolean isServer) throws CertificateException {
        if (path.size() == 1) {
            return path;
        }
        IssuerRules.check(path, isServer);
        List<X509Certificate> toRoot = issuers.extendToRoot(path);
        try {
            IssuerRules.checkRoot(toRoot);
            NameConstraints.checkIntermediates(toRoot);
        } catch (RuntimeException e) {
            throw jdkFailed(path, e);
        }
        return toRoot;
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
     * Extends the JDK's validation to a leaf whose key usage lacks digitalSignature. Go ignores that extension, and
     * widely copied OpenSSL configurations set only keyEncipherment.
     *
     * @param dialing the engine that may require a host name, if this is an outbound handshake
     */
    private static Validation ignoringKeyUsage(@Nullable SSLEngine dialing, Validation strict) {
        return (jdk, path) -> {
            X509Certificate leaf = path[0];
            boolean[] usage = leaf.getKeyUsage();
            if (usage == null || usage[0] || path.length == 1) {
                strict.run(jdk, path);
                return;
            }
            validateBelowAnchor(List.of(path));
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

    /** Explains a chain that leads to no trusted CA. */
    private CertificateException untrusted(List<X509Certificate> chain) {
        List<X509Certificate> prefix = issuers.pathOrPrefix(chain);
        X500Principal issuer = prefix.get(prefix.size() - 1).getIssuerX500Principal();
        boolean isNameTrusted = !issuers.named(issuer).isEmpty();
        return new CertificateException("certificate for " + CertificateNames.describe(chain.get(0))
                + " was issued by CA \"" + CertificateNames.shortened(issuer.getName()) + "\", which "
                + (isNameTrusted ? "has the name of a trusted CA but a different key" : "is not trusted"));
    }

    private static void checkValidity(X509Certificate certificate) throws CertificateException {
        try {
            certificate.checkValidity();
        } catch (CertificateExpiredException | CertificateNotYetValidException e) {
            throw new CertificateException(Certificates.validity(certificate), e);
        }
    }

    /** Java 17 and 25 throw unchecked exceptions for some name constraints, for example on a URI without a host. */
    private static CertificateException jdkFailed(List<X509Certificate> path, RuntimeException failure) {
        return failedValidation(path, "the JDK cannot process its names or the name constraints of its CAs", failure);
    }

    private static CertificateException failedValidation(
            List<X509Certificate> path, String reason, @Nullable Exception cause) {
        return new CertificateException(
                "certificate for " + CertificateNames.describe(path.get(0)) + " failed validation: " + reason, cause);
    }

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String authType, SSLEngine engine)
            throws CertificateException {
        check(chain, false, ignoringKeyUsage(null, (jdk, path) -> jdk.checkClientTrusted(path, authType, engine)));
    }

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String authType, Socket socket)
            throws CertificateException {
        check(chain, false, (jdk, path) -> jdk.checkClientTrusted(path, authType, socket));
    }

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String authType) throws CertificateException {
        check(chain, false, ignoringKeyUsage(null, (jdk, path) -> jdk.checkClientTrusted(path, authType)));
    }

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String authType, SSLEngine engine)
            throws CertificateException {
        check(chain, true, ignoringKeyUsage(engine, (jdk, path) -> jdk.checkServerTrusted(path, authType, engine)));
    }

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String authType, Socket socket)
            throws CertificateException {
        check(chain, true, (jdk, path) -> jdk.checkServerTrusted(path, authType, socket));
    }

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String authType) throws CertificateException {
        check(chain, true, ignoringKeyUsage(null, (jdk, path) -> jdk.checkServerTrusted(path, authType)));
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
