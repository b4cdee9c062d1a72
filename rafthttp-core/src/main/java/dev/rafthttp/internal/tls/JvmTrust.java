package dev.rafthttp.internal.tls;

import dev.rafthttp.tls.AllowedPeers;
import java.util.List;
import javax.net.ssl.SSLContext;

/** The JVM's default trusted CAs, loaded on first use. */
public final class JvmTrust {
    private static final PeerTrust TRUST = PeerTrust.of(List.of(), AllowedPeers.ANY, RevokedCertificates.NONE);

    private JvmTrust() {}

    /** Returns a new context that trusts these CAs and applies {@code check} to the server certificate. */
    public static SSLContext newContext(CertificateCheck check) {
        return TRUST.expecting(check).newContext();
    }
}
