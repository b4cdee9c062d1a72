package dev.rafthttp.internal.tls;

import java.security.cert.CertificateException;

/**
 * The trusted CA issued a peer's certificate, but the certificate is not on the list of allowed ones, or not
 * that of the member that was dialled. Ends the handshake. The message names the certificate and what was expected.
 */
public final class PeerNotAllowedException extends CertificateException {
    private static final long serialVersionUID = 1;

    PeerNotAllowedException(String message) {
        super(message);
    }
}
