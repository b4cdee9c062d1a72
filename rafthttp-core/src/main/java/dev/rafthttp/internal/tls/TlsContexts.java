package dev.rafthttp.internal.tls;

import dev.rafthttp.internal.util.SystemScheduler;
import dev.rafthttp.tls.PeerTls;
import java.io.Closeable;
import java.io.IOException;
import java.util.function.Consumer;
import javax.net.ssl.SSLContext;

/**
 * Turns PEM files into {@link SSLContext}s, for a server or client of your own, such as one that hosts the transport's
 * servlets. A context has the certificate, the trusted CAs, the revocation lists and the allowed names. Protocol
 * versions and client authentication are settings of your server or client.
 */
public final class TlsContexts {
    private TlsContexts() {}

    /**
     * Reads the files once. Blocks.
     *
     * @throws IOException naming each file that cannot be used, and why
     */
    public static SSLContext load(PeerTls files) throws IOException {
        return TlsMaterial.load(files).newContext();
    }

    /**
     * Reads the files now, and checks them for changes at least every 2 s on a daemon thread. Changed files that cannot
     * be used are logged, and produce no context.
     *
     * @param listener receives the first context before this method returns, and each later one on that thread
     * @return stops the thread
     * @throws IOException naming each file that cannot be used now, and why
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
