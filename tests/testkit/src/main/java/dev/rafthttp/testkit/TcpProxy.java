package dev.rafthttp.testkit;

import java.io.IOException;
import java.io.InputStream;
import java.net.Socket;
import java.net.URI;
import java.time.Duration;
import java.util.concurrent.TimeUnit;

/** A loopback TCP proxy that can drop its connections, add latency, or stall without closing them. */
public final class TcpProxy implements AutoCloseable {
    private final SocketServer server = SocketServer.bind(0);
    private final URI target;
    private boolean silent;
    private volatile Duration delay = Duration.ZERO;

    public TcpProxy(URI target) {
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

    /** Suspends or resumes forwarding in both directions. Connections stay open. */
    public synchronized void silent(boolean silent) {
        this.silent = silent;
        notifyAll();
    }

    /** Sets the one-way delay. */
    public void delay(Duration time) {
        delay = time;
    }

    private void connect(Socket client) throws IOException, InterruptedException {
        Socket upstream = new Socket(target.getHost(), target.getPort());
        server.fork(upstream, from -> forward(from, client));
        forward(client, upstream);
    }

    private void forward(Socket from, Socket to) throws IOException, InterruptedException {
        byte[] buffer = new byte[64 << 10];
        try (from;
                to) {
            InputStream in = from.getInputStream();
            for (int n = in.read(buffer); n >= 0; n = in.read(buffer)) {
                awaitEndOfSilence();
                TimeUnit.NANOSECONDS.sleep(delay.toNanos());
                to.getOutputStream().write(buffer, 0, n);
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
