package dev.rafthttp.admin.http;

import dev.rafthttp.internal.server.connector.ServerTls;
import dev.rafthttp.internal.tls.TlsFilesException;
import dev.rafthttp.internal.tls.TlsReloader;
import dev.rafthttp.internal.util.SystemScheduler;
import dev.rafthttp.tls.PeerTls;
import java.util.concurrent.Executor;
import org.eclipse.jetty.server.AbstractConnector;

/** The TLS of an {@link ApiServer}, whose files are read again when they change. Used by the thread that owns the server. */
final class ApiTls implements AutoCloseable {
    private final SystemScheduler scheduler = new SystemScheduler("api-tls");
    private final TlsReloader files;
    private final ServerTls tls;

    /**
     * Reads the files.
     *
     * @param executor reads them again; must be running from {@link #start} to {@link #close}
     * @throws TlsFilesException if they cannot be used
     */
    ApiTls(PeerTls tls, Executor executor) throws TlsFilesException {
        try {
            files = new TlsReloader(tls, scheduler, executor);
        } catch (TlsFilesException e) {
            scheduler.close();
            throw e;
        }
        this.tls = new ServerTls(files, scheduler::nanoTime);
    }

    void addTo(AbstractConnector connector) {
        tls.addTo(connector);
    }

    /** Begins to look for changed files. */
    void start() {
        files.start();
    }

    @Override
    public void close() {
        files.close();
        scheduler.close();
    }
}
