package dev.rafthttp.testkit;

import java.io.IOException;
import java.io.InputStream;
import java.net.Socket;
import java.net.URI;
import java.util.function.IntPredicate;

/** A loopback TCP proxy that can drop its connections, discard data, or stall without closing them. */
public final class TcpProxy implements AutoCloseable {
    private final SocketServer server;
    private final URI target;
    private boolean silent;
    private volatile IntPredicate filter = bytes -> true;
    private volatile boolean resets;

    public TcpProxy(URI target) {
        this(0, target);
    }

    public TcpProxy(int port, URI target) {
        server = SocketServer.bind(port);
        this.target = target;
        server.start(this::connect);
    }

    public URI url() {
        return server.url();
    }

    /** Closes the current connections. New ones are still accepted. */
    public void cut() {
        server.closeConnections();
    }

    /** Suspends or resumes forwarding in both directions. Even the end of a connection is delayed. */
    public synchronized void silent(boolean silent) {
        this.silent = silent;
        notifyAll();
    }

    /** Passes the size of each read from a client to the filter, and discards the data if it returns false. */
    public void filter(IntPredicate filter) {
        this.filter = filter;
    }

    /** Makes all later connections end with a TCP reset. */
    public void resetOnClose() {
        resets = true;
    }

    private void connect(Socket client) throws IOException, InterruptedException {
        client.setSoLinger(resets, 0);
        Socket upstream = new Socket(target.getHost(), target.getPort());
        upstream.setSoLinger(resets, 0);
        server.fork(upstream, from -> forward(from, client, bytes -> true));
        forward(client, upstream, bytes -> filter.test(bytes));
    }

    private void forward(Socket from, Socket to, IntPredicate passes) throws IOException, InterruptedException {
        byte[] buffer = new byte[64 << 10];
        try {
            InputStream in = from.getInputStream();
            for (int n = in.read(buffer); n >= 0; n = in.read(buffer)) {
                awaitEndOfSilence();
                if (passes.test(n)) {
                    to.getOutputStream().write(buffer, 0, n);
                }
            }
        } finally {
            try (from;
                    to) {
                awaitEndOfSilence();
            }
        }
    }

    private synchronized void awaitEndOfSilence() throws InterruptedException {
        while (silent) {
            wait();
        }
    }

    @Override
    public void close() {
        server.close();
    }
}
