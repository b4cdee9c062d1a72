package dev.rafthttp.internal.tls;

import dev.rafthttp.TlsStatus;
import dev.rafthttp.TlsStatus.Kind;
import dev.rafthttp.TlsStatus.Problem;
import dev.rafthttp.internal.certificate.CertificateNames;
import dev.rafthttp.tls.PeerTls;
import java.nio.file.Path;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/** Finds the reasons why peers reject this member's own certificates, now or soon. Immutable. */
final class CertificateHealth {
    /**
     * An expiry is reported in the last quarter of a certificate's lifetime, but no earlier than this. Issuers such as
     * cert-manager renew when a third is left, so a working renewal is never reported.
     */
    private static final Duration MAX_NOTICE = Duration.ofDays(30);

    private final PeerTls tls;
    private final PeerTrust trust;
    private final Set<Link> links = new LinkedHashSet<>();
    private final Set<Problem> defects = new LinkedHashSet<>();

    /**
     * A certificate on the path from one of this member's certificates to its root.
     *
     * @param leafFile the file of the member's certificate
     * @param file the file that contains {@code certificate}
     */
    private record Link(Path leafFile, Path file, X509Certificate certificate) {
        Problem problem(Kind kind, String text) {
            return new Problem(
                    kind, file, "Certificate " + CertificateNames.describe(certificate) + " in " + file + " " + text);
        }
    }

    CertificateHealth(PeerTls tls, TlsUsage usage, TlsMaterial material) {
        this.tls = tls;
        this.trust = material.trust();
        if (usage.listens()) {
            material.server().ifPresent(own -> inspect(own, true, usage.serverNames()));
        }
        if (!usage.listens() || tls.clientCertAuth() || tls.clientCertificate().isPresent()) {
            material.client().ifPresent(own -> inspect(own, false, usage.clientNames()));
        }
    }

    private void inspect(Credential own, boolean isServer, CertificateCheck names) {
        List<X509Certificate> path = trust.paths(own.chain(), isServer).stream()
                .findFirst()
                .orElseGet(() -> trust.issuers().pathOrPrefix(own.chain()));
        for (X509Certificate each : path) {
            Path file = own.chain().contains(each)
                    ? own.file()
                    : tls.trustedCaFile().orElse(own.file());
            Link link = new Link(own.file(), file, each);
            links.add(link);
            // Go applies a CA's extended key usage to the certificates that it issues.
            if (!Certificates.allowsAuthentication(each, isServer)) {
                defects.add(link.problem(
                        Kind.CERTIFICATE_UNUSABLE,
                        isServer
                                ? "does not allow server authentication; reissue it with the extended key usage"
                                        + " serverAuth"
                                : "does not allow client authentication; reissue it with the extended key usage"
                                        + " clientAuth, or configure a separate client certificate"));
            }
            if (trust.revoked().rejection(each).isPresent()) {
                defects.add(link.problem(
                        Kind.CERTIFICATE_UNUSABLE,
                        "is revoked by " + tls.crlFile().orElseThrow() + "; replace it"));
            }
        }
        Link leaf = new Link(own.file(), own.file(), own.certificate());
        try {
            // An extended key usage has been reported above, with its remedy.
            if (path.stream().allMatch(each -> Certificates.allowsAuthentication(each, isServer))) {
                trust.checkIssuers(path, isServer);
            }
        } catch (CertificateException e) {
            defects.add(leaf.problem(Kind.CERTIFICATE_UNUSABLE, "cannot be validated: " + e.getMessage()));
        }
        names.rejection(own.certificate())
                .ifPresent(reason -> defects.add(leaf.problem(Kind.CERTIFICATE_UNTRUSTED, reason)));
        if (tls.clientCertAuth() && !trust.issuers().isTrusted(path)) {
            defects.add(leaf.problem(
                    Kind.CERTIFICATE_UNTRUSTED,
                    "was not issued by a CA in " + tls.trustedCaFile().orElseThrow()
                            + "; append its intermediate CAs to it, or add its CA to every member's trusted CA file"));
        }
        if (tls.allowedPeers().rejectionReason(own.certificate()).isPresent()) {
            defects.add(leaf.problem(
                    Kind.CERTIFICATE_UNTRUSTED,
                    "has none of the allowed peer names; reissue it, or allow its name on every member"));
        }
    }

    /** Returns the status at the given time. Does not block. */
    TlsStatus status(Instant now, List<TlsValidationError> reloadErrors) {
        Map<Path, Instant> expiry = new HashMap<>();
        Set<Problem> problems = new LinkedHashSet<>(defects);
        for (Link link : links) {
            expiry.merge(link.leafFile, link.certificate.getNotAfter().toInstant(), (a, b) -> a.isBefore(b) ? a : b);
            validity(link, now).ifPresent(problems::add);
        }
        for (TlsValidationError error : reloadErrors) {
            problems.add(new Problem(
                    Kind.TLS_RELOAD_FAILED,
                    error.path(),
                    "The " + error + ". Its previous version stays in use until you correct it"));
        }
        return new TlsStatus(expiry, new ArrayList<>(problems));
    }

    private static Optional<Problem> validity(Link link, Instant now) {
        Instant begin = link.certificate.getNotBefore().toInstant();
        Instant end = link.certificate.getNotAfter().toInstant();
        if (now.isAfter(end)) {
            return Optional.of(link.problem(
                    Kind.CERTIFICATE_EXPIRED, "expired at " + end + ", so peers reject new connections; renew it"));
        }
        if (now.isBefore(begin)) {
            return Optional.of(link.problem(
                    Kind.CERTIFICATE_UNUSABLE,
                    "is not valid before " + begin + "; check the clocks of this host and the CA"));
        }
        Duration left = Duration.between(now, end);
        return left.compareTo(MAX_NOTICE) < 0
                        && left.compareTo(Duration.between(begin, end).dividedBy(4)) < 0
                ? Optional.of(link.problem(Kind.CERTIFICATE_EXPIRING, "expires at " + end + "; renew it"))
                : Optional.empty();
    }
}
