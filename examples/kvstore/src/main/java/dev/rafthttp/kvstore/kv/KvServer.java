package dev.rafthttp.kvstore.kv;

import dev.rafthttp.MemberId;
import dev.rafthttp.kvstore.command.FatalException;
import java.io.IOException;
import java.net.URI;
import java.util.Map;
import org.eclipse.jetty.server.Handler;
import org.eclipse.jetty.server.Server;
import org.eclipse.jetty.server.ServerConnector;
import org.eclipse.jetty.util.thread.QueuedThreadPool;

/** Serves one member's keys and state over HTTP on a port of its own, apart from the peers' traffic. */
public final class KvServer implements AutoCloseable {
    /** The path of all keys. A key is appended to it. */
    public static final String KEYS_PATH = "/kv/";

    /** The largest value. It is much smaller than the largest message. */
    static final int MAX_VALUE_BYTES = 1 << 20;

    /** An acceptor, a selector, and a few threads for requests. A request that waits for Raft holds no thread. */
    private static final int THREADS = 6;

    private final Server server;
    private final ServerConnector connector;
    private final MemberId member;
    private final URI url;

    /**
     * @param name the member's name
     * @param url the URL at which to serve the member's keys
     * @param kvUrls the URLs at which clients reach the keys of each member
     */
    public KvServer(KvNode node, String name, URI url, Map<MemberId, URI> kvUrls) {
        member = node.id();
        this.url = url;
        QueuedThreadPool threads = new QueuedThreadPool(THREADS);
        threads.setName("kv-" + member);
        threads.setDaemon(true);
        server = new Server(threads);
        connector = new ServerConnector(server, 1, 1);
        connector.setHost(url.getHost());
        connector.setPort(url.getPort());
        server.addConnector(connector);
        server.setHandler(new Handler.Sequence(new KvHandler(node, kvUrls), new StateHandler(node, name)));
    }

    /**
     * Binds the port, without handling requests.
     *
     * @throws FatalException if the port cannot be bound
     */
    public void bind() {
        try {
            connector.open();
        } catch (IOException taken) {
            Throwable reason = taken.getCause() == null ? taken : taken.getCause();
            throw new FatalException("cannot serve keys at " + url + ": " + reason.getMessage(), taken);
        }
    }

    /**
     * Begins to handle requests. Binds the port, unless that has been done.
     *
     * @throws FatalException if the port cannot be bound
     */
    public void start() {
        bind();
        try {
            server.start();
        } catch (Exception failure) {
            throw new IllegalStateException("member " + member + " cannot serve its keys", failure);
        }
    }

    @Override
    public void close() {
        try {
            server.stop();
            // Jetty does not close a connector that was bound and never started.
            connector.close();
        } catch (Exception failure) {
            throw new IllegalStateException("member " + member + " cannot stop serving its keys", failure);
        }
    }
}
