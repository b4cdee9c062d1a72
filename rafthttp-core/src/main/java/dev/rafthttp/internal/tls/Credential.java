package dev.rafthttp.internal.tls;

import java.nio.file.Path;
import java.security.PrivateKey;
import java.security.cert.X509Certificate;
import java.util.List;

/**
 * One of this member's certificates, with its private key.
 *
 * @param file the certificate file
 * @param chain the certificate, followed by its issuers in that file
 */
record Credential(Path file, List<X509Certificate> chain, PrivateKey key) {
    X509Certificate certificate() {
        return chain.get(0);
    }

    /** Omits the key. */
    @Override
    public String toString() {
        return file.toString();
    }
}
