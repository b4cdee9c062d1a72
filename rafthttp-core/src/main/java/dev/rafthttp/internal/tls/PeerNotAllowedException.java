package dev.rafthttp.internal.tls;

import java.security.cert.CertificateException;

/**
 * Aborts the handshake if a certificate from a trusted CA is not on the allowlist, or does not identify the dialed
 * member.
 */
public final class PeerNotAllowedException extends CertificateException {
    private static final long serialVersionUID = 1;

    PeerNotAllowedException(String message) {
        super(message);
    }
}
