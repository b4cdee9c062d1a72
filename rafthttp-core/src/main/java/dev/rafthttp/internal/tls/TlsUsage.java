package dev.rafthttp.internal.tls;

import java.util.Optional;

/**
 * Describes what peers expect of this member's own certificates.
 *
 * @param listens whether the member accepts TLS connections
 * @param serverNames checks the names in the server certificate
 * @param clientNames checks the names in the client certificate
 */
public record TlsUsage(boolean listens, CertificateCheck serverNames, CertificateCheck clientNames) {
    /** A client whose names are not checked. */
    public static final TlsUsage CLIENT = new TlsUsage(false, any -> Optional.empty(), any -> Optional.empty());

    /** A server whose names are not checked. */
    public static final TlsUsage SERVER = new TlsUsage(true, any -> Optional.empty(), any -> Optional.empty());
}
