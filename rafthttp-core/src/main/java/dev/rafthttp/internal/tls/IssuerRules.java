package dev.rafthttp.internal.tls;

import dev.rafthttp.internal.certificate.CertificateNames;
import java.io.IOException;
import java.security.AlgorithmParameters;
import java.security.GeneralSecurityException;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.security.spec.PSSParameterSpec;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * The rules that each CA of a path imposes on the certificates below it, as Go's {@code crypto/x509} applies them. The
 * JDK's validator is not enough: it ignores the trust anchor and the extended key usage of CAs, accepts SHA-1, and
 * loses name constraints when it merges those of several CAs. {@code GoChainsIT} compares the verdicts.
 */
final class IssuerRules {
    private static final int KEY_CERT_SIGN = 5;
    private static final String RSA_PSS = "1.2.840.113549.1.1.10";

    /** SHA-1 with RSA, ECDSA and DSA. RSA and DSA each have an older identifier too. */
    private static final Set<String> SHA1_SIGNATURES =
            Set.of("1.2.840.113549.1.1.5", "1.3.14.3.2.29", "1.2.840.10045.4.1", "1.2.840.10040.4.3", "1.3.14.3.2.27");

    private IssuerRules() {}

    /** Returns whether the last certificate of a path may issue the path below it. */
    static boolean allowLast(List<X509Certificate> path, boolean isServer) {
        return violation(path, isServer).isEmpty();
    }

    /**
     * Checks every CA of a path.
     *
     * @param path the leaf, followed by its issuers up to the first trusted one
     * @throws CertificateException for the first CA whose rules are violated
     */
    static void check(List<X509Certificate> path, boolean isServer) throws CertificateException {
        for (int length = 2; length <= path.size(); length++) {
            List<X509Certificate> upToCa = path.subList(0, length);
            Optional<String> violation = violation(upToCa, isServer);
            if (violation.isPresent()) {
                throw rejection(upToCa, violation.get());
            }
        }
    }

    /**
     * Applies to a root what the JDK applies to every CA but the root. This follows RFC 5280, which differs from Go for
     * some names and for self-issued CAs.
     *
     * @param path the leaf, followed by its issuers up to the root, which may lie above the first trusted CA
     */
    static void checkRoot(List<X509Certificate> path) throws CertificateException {
        X509Certificate root = path.get(path.size() - 1);
        long intermediates = path.subList(1, path.size() - 1).stream()
                .filter(ca -> !Issuers.isSelfIssued(ca))
                .count();
        Optional<String> violation = basicViolation(root, intermediates);
        if (violation.isPresent()) {
            throw rejection(path, violation.get());
        }
        if (!NameConstraints.jdkPermits(root, path.get(0))) {
            throw rejection(path, "whose name constraints it violates");
        }
    }

    /** Returns a relative clause about the path's last certificate, or empty if its rules are obeyed. */
    private static Optional<String> violation(List<X509Certificate> path, boolean isServer) {
        X509Certificate ca = path.get(path.size() - 1);
        List<X509Certificate> below = path.subList(0, path.size() - 1);
        X509Certificate issued = below.get(below.size() - 1);
        if (hasSha1Signature(issued)) {
            return Optional.of("which signed " + (below.size() == 1 ? "it" : CertificateNames.describe(issued))
                    + " with SHA-1; reissue that certificate with SHA-256");
        }
        if (!Certificates.allowsAuthentication(ca, isServer)) {
            return Optional.of("whose extended key usage lacks " + Certificates.usageName(isServer));
        }
        return basicViolation(ca, below.size() - 1)
                .or(() -> NameConstraints.forbiddenName(ca, below)
                        .map(name -> "whose name constraints do not permit " + name));
    }

    /** As in Go, a version 1 certificate may issue others, because it cannot state whether it is a CA. */
    private static Optional<String> basicViolation(X509Certificate ca, long intermediatesBelow) {
        if (ca.getVersion() < 3) {
            return Optional.empty();
        }
        boolean[] usage = ca.getKeyUsage();
        if (ca.getBasicConstraints() < 0 || (usage != null && !usage[KEY_CERT_SIGN])) {
            return Optional.of("which may not sign certificates");
        }
        return intermediatesBelow > ca.getBasicConstraints()
                ? Optional.of("whose path length constraint it violates")
                : Optional.empty();
    }

    private static boolean hasSha1Signature(X509Certificate certificate) {
        if (!certificate.getSigAlgOID().equals(RSA_PSS)) {
            return SHA1_SIGNATURES.contains(certificate.getSigAlgOID());
        }
        byte[] encoded = certificate.getSigAlgParams();
        if (encoded == null) {
            return true;
        }
        try {
            AlgorithmParameters parameters = AlgorithmParameters.getInstance("RSASSA-PSS");
            parameters.init(encoded);
            String digest = parameters.getParameterSpec(PSSParameterSpec.class).getDigestAlgorithm();
            return digest.equals("SHA-1") || digest.equals("SHA1");
        } catch (GeneralSecurityException | IOException e) {
            throw new IllegalStateException("cannot parse the parameters of a signature that has been verified", e);
        }
    }

    private static CertificateException rejection(List<X509Certificate> path, String violation) {
        return new CertificateException("certificate for " + CertificateNames.describe(path.get(0)) + " was issued "
                + (path.size() == 2 ? "by " : "below ") + CertificateNames.describe(path.get(path.size() - 1)) + ", "
                + violation);
    }
}
