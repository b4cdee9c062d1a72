package dev.rafthttp.internal.tls;

import dev.rafthttp.tls.AllowedPeers;
import java.util.List;
import javax.net.ssl.SSLContext;

/** The CAs that the JVM trusts by default. They are loaded when this class is first used. */
public final class JvmTrust {
    private static final PeerTrust TRUST = PeerTrust.of(List.of(), AllowedPeers.ANY, RevokedCertificates.NONE);

    private JvmTrust() {}

    /** A new context that trusts these CAs, and whose handshakes also fail if the check rejects the server. */
    public static SSLContext newContext(CertificateCheck check) {
        return TRUST.expecting(check).newContext();
    }
}
