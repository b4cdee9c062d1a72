package dev.rafthttp.cli.sidecar;

import dev.rafthttp.internal.tls.TlsFilesException;
import dev.rafthttp.internal.tls.TlsMaterial;
import dev.rafthttp.tls.PeerTls;
import java.nio.ByteBuffer;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLException;

/** The {@link WarmUp} step in which the member performs a TLS handshake with itself, in memory. */
final class WarmUpHandshake {
    /** Room for the records of one flight. */
    private static final int BUFFER_BYTES = 128 << 10;

    /** A round moves one record in each direction, and a handshake has about ten. */
    private static final int MAX_ROUNDS = 100;

    private WarmUpHandshake() {}

    static void run(PeerTls tls) throws TlsFilesException, SSLException {
        TlsMaterial material = TlsMaterial.load(tls);
        if (!material.hasCertificate()) {
            return;
        }
        SSLContext context = material.newContext();
        SSLEngine client = context.createSSLEngine();
        client.setUseClientMode(true);
        SSLEngine server = context.createSSLEngine();
        server.setUseClientMode(false);
        server.setNeedClientAuth(tls.clientCertAuth());

        ByteBuffer toServer = ByteBuffer.allocate(BUFFER_BYTES);
        ByteBuffer toClient = ByteBuffer.allocate(BUFFER_BYTES);
        ByteBuffer plaintext = ByteBuffer.allocate(BUFFER_BYTES);
        for (int round = 0; plaintext.position() == 0; round++) {
            if (round == MAX_ROUNDS) {
                throw new SSLException("TLS handshake did not finish in " + MAX_ROUNDS + " rounds");
            }
            transfer(client, toServer, server, plaintext);
            transfer(server, toClient, client, plaintext);
        }
    }

    /** Moves a handshake record or, after the handshake, one byte of data. */
    private static void transfer(SSLEngine from, ByteBuffer records, SSLEngine to, ByteBuffer plaintext)
            throws SSLException {
        from.wrap(ByteBuffer.allocate(1), records);
        to.unwrap(records.flip(), plaintext);
        records.compact();
        for (Runnable task = to.getDelegatedTask(); task != null; task = to.getDelegatedTask()) {
            task.run();
        }
    }
}
