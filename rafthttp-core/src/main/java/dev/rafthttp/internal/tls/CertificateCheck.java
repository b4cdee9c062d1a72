package dev.rafthttp.internal.tls;

import java.security.cert.X509Certificate;
import java.util.Optional;

/** Decides within a handshake whether a trusted certificate is that of the server that was dialled. Must not block. */
@FunctionalInterface
public interface CertificateCheck {
    /** Why it is not, in words; empty if it is. */
    Optional<String> refusal(X509Certificate certificate);
}
