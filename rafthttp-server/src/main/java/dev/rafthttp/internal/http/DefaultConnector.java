package dev.rafthttp.internal.http;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.UnknownHostException;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.ReentrantLock;
import org.eclipse.jetty.server.HttpConfiguration;
import org.eclipse.jetty.server.HttpConnectionFactory;
import org.eclipse.jetty.server.Server;
import org.eclipse.jetty.server.ServerConnector;

/**
 * Jetty's TCP connector with one selector. It accepts on a separate thread, because only then does Jetty pause after a
 * failure, such as running out of file descriptors.
 */
final class DefaultConnector extends ServerConnector {
    /** With Java's default backlog of 50, a burst of connections would wait a second for retransmitted SYNs. */
    private static final int BACKLOG = 1024;

    private final Lock accepting = new ReentrantLock();

    private DefaultConnector(Server server, HttpConfiguration http) {
        super(server, 1, 1, new HttpConnectionFactory(http));
    }

    static DefaultConnector bind(Server server, HttpConfiguration http, InetSocketAddress address) throws IOException {
        if (address.isUnresolved()) {
            throw new UnknownHostException("unknown host");
        }
        DefaultConnector connector = new DefaultConnector(server, http);
        connector.setHost(address.getAddress().getHostAddress());
        connector.setPort(address.getPort());
        connector.setAcceptQueueSize(BACKLOG);
        try {
            connector.open();
        } catch (IOException e) {
            // Jetty's message names only the address, and the cause names the reason.
            throw e.getCause() instanceof IOException cause ? cause : e;
        }
        return connector;
    }

    @Override
    protected void doStart() throws Exception {
        MalformedRequestGuard.addTo(this);
        super.doStart();
    }

    @Override
    public void accept(int acceptor) throws IOException {
        accepting.lock();
        try {
            super.accept(acceptor);
        } finally {
            accepting.unlock();
        }
    }

    /** Also waits for a blocked {@link #accept} to fail, because the operating system keeps the port until then. */
    @Override
    @SuppressWarnings("LockNotBeforeTry")
    public void close() {
        super.close();
        accepting.lock();
        accepting.unlock();
    }
}
