package dev.rafthttp.internal.tls;

import java.security.GeneralSecurityException;
import java.security.cert.CertPathBuilder;
import java.security.cert.CertStore;
import java.security.cert.CollectionCertStoreParameters;
import java.security.cert.PKIXBuilderParameters;
import java.security.cert.PKIXCertPathBuilderResult;
import java.security.cert.TrustAnchor;
import java.security.cert.X509CertSelector;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import javax.security.auth.x500.X500Principal;

/**
 * A set of trusted CAs, which finds the issuers of a certificate. As in Go, the certificates that follow the leaf in a
 * chain are only candidates: they may be in any order, repeated, expired or unrelated. Immutable.
 *
 * <p>The JDK builds the path for a handshake. It returns nothing for an expired chain and stops at the first trusted CA,
 * so expiry and revocation checks need the other methods.
 */
final class Issuers {
    static final Issuers NONE = new Issuers(List.of());

    private static final int KEY_CERT_SIGN = 5;

    private final Map<X500Principal, List<X509Certificate>> bySubject;

    Issuers(Collection<X509Certificate> trusted) {
        bySubject = trusted.stream().collect(Collectors.groupingBy(X509Certificate::getSubjectX500Principal));
    }

    List<X509Certificate> named(X500Principal subject) {
        return bySubject.getOrDefault(subject, List.of());
    }

    boolean contains(X509Certificate certificate) {
        return named(certificate.getSubjectX500Principal()).contains(certificate);
    }

    /**
     * Returns the leaf, followed by the chain's CAs that a trusted CA issued, directly or indirectly. Apply this to a
     * peer's chain before any other method. They verify signatures with the chain's keys, and a forged key can make
     * one verification take minutes.
     */
    List<X509Certificate> withoutUntrustedCas(List<X509Certificate> chain) {
        List<X509Certificate> kept = new ArrayList<>(chain.subList(0, 1));
        List<X509Certificate> unverified = new ArrayList<>(chain.subList(1, chain.size()));
        unverified.removeIf(candidate -> candidate.getBasicConstraints() < 0);
        Queue<X509Certificate> verified = unverified.stream()
                .flatMap(candidate -> named(candidate.getIssuerX500Principal()).stream())
                .distinct()
                .collect(Collectors.toCollection(ArrayDeque::new));
        while (!verified.isEmpty()) {
            X509Certificate ca = verified.remove();
            List<X509Certificate> issued = unverified.stream()
                    .filter(each -> each.getIssuerX500Principal().equals(ca.getSubjectX500Principal()))
                    .filter(each -> isSigned(each, ca))
                    .toList();
            unverified.removeAll(issued);
            verified.addAll(issued);
            kept.addAll(issued);
        }
        return kept;
    }

    /** Returns the leaf, followed by all its direct and indirect issuers in the chain and among the trusted CAs. */
    List<X509Certificate> all(List<X509Certificate> chain) {
        List<X509Certificate> all = new ArrayList<>(chain.subList(0, 1));
        for (int i = 0; i < all.size(); i++) {
            all.addAll(issuersOf(all.get(i), chain, all));
        }
        return all;
    }

    /** Returns a path from the leaf to a trusted CA that the JDK has validated, or only the leaf if there is none. */
    List<X509Certificate> validPathOrLeaf(List<X509Certificate> chain) {
        List<X509Certificate> candidates = all(chain);
        Set<TrustAnchor> anchors = candidates.stream()
                .filter(ca -> contains(ca) && mayIssue(ca))
                .map(ca -> new TrustAnchor(ca, null))
                .collect(Collectors.toSet());
        if (anchors.isEmpty() || contains(chain.get(0))) {
            return chain.subList(0, 1);
        }
        try {
            X509CertSelector leaf = new X509CertSelector();
            leaf.setCertificate(chain.get(0));
            PKIXBuilderParameters parameters = new PKIXBuilderParameters(anchors, leaf);
            parameters.addCertStore(CertStore.getInstance("Collection", new CollectionCertStoreParameters(candidates)));
            parameters.setMaxPathLength(candidates.size());
            // The JDK's revocation check rejects an issuer without a current CRL.
            parameters.setRevocationEnabled(false);
            var built = (PKIXCertPathBuilderResult)
                    CertPathBuilder.getInstance("PKIX").build(parameters);
            List<X509Certificate> path = new ArrayList<>();
            built.getCertPath().getCertificates().forEach(each -> path.add((X509Certificate) each));
            path.add(built.getTrustAnchor().getTrustedCert());
            return path;
        } catch (GeneralSecurityException noValidPath) {
            return chain.subList(0, 1);
        }
    }

    /** PKIX does not check a trust anchor, but the trusted CA file may contain a member's own certificate. */
    private static boolean mayIssue(X509Certificate anchor) {
        boolean[] usage = anchor.getKeyUsage();
        return anchor.getVersion() < 3
                || (anchor.getBasicConstraints() >= 0 && (usage == null || usage[KEY_CERT_SIGN]));
    }

    /** Returns whether signatures link the leaf to a trusted CA. Validates nothing else. */
    boolean reachesTrustedCa(List<X509Certificate> chain) {
        return all(chain).stream().anyMatch(this::contains);
    }

    /** Returns the leaf and, at each level up to a trusted CA, the issuer that expires last. Checks only signatures. */
    List<X509Certificate> latestIssuers(List<X509Certificate> chain) {
        List<X509Certificate> candidates = reachesTrustedCa(chain) ? withoutUntrustedCas(chain) : chain;
        Comparator<X509Certificate> byExpiry = Comparator.comparing(
                ca -> Instant.now().isBefore(ca.getNotBefore().toInstant())
                        ? Instant.MIN
                        : ca.getNotAfter().toInstant());
        List<X509Certificate> path = new ArrayList<>(chain.subList(0, 1));
        for (int i = 0; i < path.size() && !contains(path.get(i)); i++) {
            issuersOf(path.get(i), candidates, path).stream()
                    .max(byExpiry.thenComparing(this::contains))
                    .ifPresent(path::add);
        }
        return path;
    }

    private List<X509Certificate> issuersOf(
            X509Certificate certificate, List<X509Certificate> chain, Collection<X509Certificate> excluded) {
        X500Principal name = certificate.getIssuerX500Principal();
        return Stream.concat(chain.stream(), named(name).stream())
                .filter(ca -> ca.getSubjectX500Principal().equals(name) && !excluded.contains(ca))
                .distinct()
                .filter(ca -> isSigned(certificate, ca))
                .toList();
    }

    private static boolean isSigned(X509Certificate certificate, X509Certificate ca) {
        try {
            certificate.verify(ca.getPublicKey());
            return true;
        } catch (GeneralSecurityException differentKey) {
            return false;
        }
    }
}
