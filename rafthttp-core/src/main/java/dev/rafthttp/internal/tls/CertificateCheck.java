package dev.rafthttp.internal.tls;

import java.security.cert.X509Certificate;
import java.util.Optional;

/** Checks during the handshake that a trusted certificate identifies the dialed server. Must not block. */
@FunctionalInterface
public interface CertificateCheck {
    /** Returns the reason for rejecting the certificate, or empty to accept it. */
    Optional<String> rejection(X509Certificate certificate);
}
