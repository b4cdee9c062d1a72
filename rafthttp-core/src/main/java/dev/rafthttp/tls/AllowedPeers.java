package dev.rafthttp.tls;

import dev.rafthttp.internal.certificate.CertificateNames;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.Optional;

/**
 * Restricts which certificates from the trusted CA are accepted. Corresponds to etcd's {@code AllowedCNs} and {@code
 * AllowedHostnames}. At least one list must be empty. If both are empty, every certificate from the CA is accepted.
 *
 * @param commonNames the allowed CNs, compared case-sensitively
 * @param hostnames the allowed host names or IP addresses. At least one must match a subject alternative name in the
 *     certificate. A subject alternative name may have the wildcard {@code *} as its first label. The CN is ignored
 */
public record AllowedPeers(List<String> commonNames, List<String> hostnames) {
    /** Allows every certificate from the trusted CA. */
    public static final AllowedPeers ANY = new AllowedPeers(List.of(), List.of());

    /**
     * Validates the lists.
     *
     * @throws IllegalArgumentException if both lists have entries, or if an entry is empty
     */
    public AllowedPeers {
        commonNames = List.copyOf(commonNames);
        hostnames = List.copyOf(hostnames);
        if (!commonNames.isEmpty() && !hostnames.isEmpty()) {
            throw new IllegalArgumentException(
                    "allowed CNs " + commonNames + " and allowed host names " + hostnames + " are mutually exclusive");
        }
        if (commonNames.contains("") || hostnames.contains("")) {
            throw new IllegalArgumentException("allowed CNs and host names must not be empty strings (CNs: "
                    + commonNames + ", host names: " + hostnames + ")");
        }
    }

    /** Allows certificates with one of the given CNs. Equivalent to etcd's {@code --peer-cert-allowed-cn}. */
    public static AllowedPeers ofCommonNames(String... commonNames) {
        return new AllowedPeers(List.of(commonNames), List.of());
    }

    /** Allows certificates for one of the given hosts. Equivalent to etcd's {@code --peer-cert-allowed-hostname}. */
    public static AllowedPeers ofHostnames(String... hostnames) {
        return new AllowedPeers(List.of(), List.of(hostnames));
    }

    /** Returns whether every certificate from the trusted CA is allowed. */
    public boolean isAny() {
        return commonNames.isEmpty() && hostnames.isEmpty();
    }

    /** Returns the reason for rejecting a certificate from the trusted CA, or empty if it is allowed. */
    public Optional<String> rejectionReason(X509Certificate certificate) {
        if (!commonNames.isEmpty()) {
            Optional<String> name = CertificateNames.commonName(certificate);
            return name.filter(commonNames::contains).isPresent()
                    ? Optional.empty()
                    : rejectionReason(certificate, "CNs", commonNames);
        }
        boolean isAllowed =
                hostnames.isEmpty() || hostnames.stream().anyMatch(host -> CertificateNames.cover(certificate, host));
        return isAllowed ? Optional.empty() : rejectionReason(certificate, "host names", hostnames);
    }

    private static Optional<String> rejectionReason(X509Certificate certificate, String kind, List<String> list) {
        return Optional.of("certificate for " + CertificateNames.describe(certificate) + " does not match the allowed "
                + kind + " " + CertificateNames.shortened(list.toString()));
    }
}
