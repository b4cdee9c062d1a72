package dev.rafthttp.internal.tls;

import dev.rafthttp.tls.PeerTls;
import java.io.IOException;
import javax.net.ssl.SSLContext;

/**
 * Creates {@link SSLContext}s from PEM files, for a custom server or client. A context contains the certificate, the
 * trusted CAs, the revocation lists and the allowed names. Protocol versions and client authentication must be
 * configured on the server or client.
 */
public final class TlsContexts {
    private TlsContexts() {}

    /**
     * Reads the files once. Blocks.
     *
     * @throws IOException if any file is invalid. The message lists each file and its problem
     */
    public static SSLContext load(PeerTls files) throws IOException {
        return TlsMaterial.load(files).newContext();
    }
}
