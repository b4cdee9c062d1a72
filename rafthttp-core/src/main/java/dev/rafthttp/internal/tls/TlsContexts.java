package dev.rafthttp.internal.tls;

import dev.rafthttp.internal.util.SystemScheduler;
import dev.rafthttp.tls.PeerTls;
import java.io.Closeable;
import java.io.IOException;
import java.util.function.Consumer;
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

    /**
     * Reads the files now, and checks them for changes at least every 2 s on a daemon thread. Invalid changes are
     * logged and ignored.
     *
     * @param listener receives the first context before this method returns, and later ones on the daemon thread
     * @return a handle that stops the thread
     * @throws IOException if any file is invalid. The message lists each file and its problem
     */
    public static Closeable watch(PeerTls files, Consumer<SSLContext> listener) throws IOException {
        SystemScheduler thread = new SystemScheduler("tls-reload");
        try {
            TlsReloader reloader = new TlsReloader(files, thread, Runnable::run);
            reloader.follow(listener);
            reloader.start();
            return thread::close;
        } catch (IOException | RuntimeException e) {
            thread.close();
            throw e;
        }
    }
}
