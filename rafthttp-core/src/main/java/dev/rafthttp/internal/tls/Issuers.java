package dev.rafthttp.internal.tls;

import java.security.GeneralSecurityException;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.PriorityQueue;
import java.util.Queue;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import javax.security.auth.x500.X500Principal;

/**
 * A set of trusted CAs, which finds the issuers of a certificate. As in Go, the certificates that follow the leaf in a
 * chain are only candidates: they may be in any order, repeated, expired or unrelated. Immutable.
 *
 * <p>This class only orders certificates, and the JDK validates them. Its {@code CertPathBuilder} cannot do the
 * ordering: it tries every path through CAs that sign each other, so a peer could occupy a thread indefinitely.
 */
final class Issuers {
    static final Issuers NONE = new Issuers(List.of());

    /**
     * How many paths may pass through one CA. One is too few, because the CAs above it may forbid that path but not
     * another. Without a limit, CAs that sign each other would make the search exponential.
     */
    private static final int MAX_PATHS_PER_CA = 4;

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

    /**
     * Returns the paths from the leaf to a trusted CA, beginning with the one that stays valid for longest. A CA may
     * have several certificates with different constraints.
     *
     * @param isAllowed tests a path that has just been extended by one CA
     */
    List<List<X509Certificate>> paths(List<X509Certificate> chain, Predicate<List<X509Certificate>> isAllowed) {
        return longestPaths(chain, isAllowed).stream().filter(this::isTrusted).toList();
    }

    /** Returns the best path to a trusted CA. If there is none, returns the best path within the chain itself. */
    List<X509Certificate> pathOrPrefix(List<X509Certificate> chain) {
        List<List<X509Certificate>> all = longestPaths(chain, any -> true);
        return all.stream().filter(this::isTrusted).findFirst().orElse(all.get(0));
    }

    /** Returns whether a path ends with a trusted certificate. */
    boolean isTrusted(List<X509Certificate> path) {
        return contains(path.get(path.size() - 1));
    }

    /** Returns the paths that have reached a trusted CA or have no further issuer, best first. */
    private List<List<X509Certificate>> longestPaths(
            List<X509Certificate> chain, Predicate<List<X509Certificate>> isAllowed) {
        Instant now = Instant.now();
        Queue<List<X509Certificate>> paths =
                new PriorityQueue<>(Comparator.<List<X509Certificate>, Instant>comparing(path -> validUntil(path, now))
                        .reversed()
                        .thenComparingInt(List::size));
        paths.add(chain.subList(0, 1));
        Map<X509Certificate, Integer> pathCounts = new HashMap<>();
        List<List<X509Certificate>> ended = new ArrayList<>();
        while (!paths.isEmpty()) {
            List<X509Certificate> path = paths.remove();
            List<List<X509Certificate>> longer = isTrusted(path)
                    ? List.of()
                    : issuersOf(path.get(path.size() - 1), chain, path).stream()
                            .filter(ca -> pathCounts.getOrDefault(ca, 0) < MAX_PATHS_PER_CA)
                            .map(ca ->
                                    Stream.concat(path.stream(), Stream.of(ca)).toList())
                            .filter(isAllowed)
                            .toList();
            longer.forEach(each -> pathCounts.merge(each.get(path.size()), 1, Integer::sum));
            paths.addAll(longer);
            if (longer.isEmpty()) {
                ended.add(path);
            }
        }
        return ended;
    }

    /**
     * Continues a path from a trusted intermediate CA through its trusted issuers. An issuer outside its validity
     * period is left out, so that the intermediate remains a trust anchor, as it is in Go.
     */
    List<X509Certificate> extendToRoot(List<X509Certificate> path) {
        Instant now = Instant.now();
        List<X509Certificate> extended = new ArrayList<>(path);
        for (int i = path.size() - 1; i < extended.size() && !isSelfIssued(extended.get(i)); i++) {
            issuersOf(extended.get(i), List.of(), extended).stream()
                    .filter(ca -> validUntil(ca, now).isAfter(now))
                    .max(Comparator.comparing(ca -> validUntil(ca, now)))
                    .ifPresent(extended::add);
        }
        return extended;
    }

    static boolean isSelfIssued(X509Certificate certificate) {
        return certificate.getSubjectX500Principal().equals(certificate.getIssuerX500Principal());
    }

    private static Instant validUntil(X509Certificate ca, Instant now) {
        return now.isBefore(ca.getNotBefore().toInstant())
                ? Instant.MIN
                : ca.getNotAfter().toInstant();
    }

    /** Ignores the leaf, which all paths share. */
    private static Instant validUntil(List<X509Certificate> path, Instant now) {
        return path.stream()
                .skip(1)
                .map(ca -> validUntil(ca, now))
                .min(Comparator.naturalOrder())
                .orElse(Instant.MAX);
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
