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

/** Serves a member's keys and status over HTTP, on a separate port from peer traffic. */
public final class KvServer implements AutoCloseable {
    /** The URL path prefix for keys. */
    public static final String KEYS_PATH = "/kv/";

    /** The maximum value size, well below the message size limit. */
    static final int MAX_VALUE_BYTES = 1 << 20;

    /**
     * The thread pool size, which allows for one acceptor, one selector, and a few request threads. Requests do not
     * occupy a thread while they wait for Raft.
     */
    private static final int THREADS = 6;

    private final Server server;
    private final ServerConnector connector;
    private final Handler.Wrapper handler = new Handler.Wrapper(true, new StateHandler.Waiting());
    private final MemberId member;
    private final URI url;

    /**
     * Creates a server that is healthy but not ready until {@link #serve} is called.
     *
     * @param url the URL to listen on
     */
    public KvServer(MemberId member, URI url) {
        this.member = member;
        this.url = url;
        QueuedThreadPool threads = new QueuedThreadPool(THREADS);
        threads.setName("kv-" + member);
        threads.setDaemon(true);
        server = new Server(threads);
        connector = new ServerConnector(server, 1, 1);
        connector.setHost(url.getHost());
        connector.setPort(url.getPort());
        server.addConnector(connector);
        server.setHandler(handler);
    }

    /**
     * Serves a node's keys and status.
     *
     * @param name the member's name
     * @param kvUrls the client URL of each member
     */
    public void serve(KvNode node, String name, Map<MemberId, URI> kvUrls) {
        Handler keysAndState = new Handler.Sequence(new KvHandler(node, kvUrls), new StateHandler(node, name));
        keysAndState.setServer(server);
        try {
            keysAndState.start();
        } catch (Exception failure) {
            throw new IllegalStateException("failed to start the HTTP handlers for member " + member, failure);
        }
        handler.setHandler(keysAndState);
    }

    private void bind() {
        try {
            connector.open();
        } catch (IOException e) {
            Throwable reason = e.getCause() == null ? e : e.getCause();
            throw new FatalException("cannot listen for client requests on " + url + ": " + reason.getMessage(), e);
        }
    }

    /**
     * Binds the port, and starts handling requests.
     *
     * @throws FatalException if the port cannot be bound
     */
    public void start() {
        bind();
        try {
            server.start();
        } catch (Exception failure) {
            throw new IllegalStateException("failed to start the HTTP server for member " + member, failure);
        }
    }

    @Override
    public void close() {
        try {
            server.stop();
            // Jetty does not close a connector that was bound but never started.
            connector.close();
        } catch (Exception failure) {
            throw new IllegalStateException("failed to stop the HTTP server for member " + member, failure);
        }
    }
}
