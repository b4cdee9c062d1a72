package dev.rafthttp.testkit;

import java.io.FilterOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.InterruptedIOException;
import java.io.OutputStream;
import java.net.Socket;
import java.net.URI;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.IntPredicate;

/**
 * A loopback proxy that counts bytes and injects network faults: it drops its connections, discards or damages data, or
 * stalls without closing them. {@link HttpProxy} and {@link TunnelProxy} add their protocols to it. Thread-safe.
 */
public final class TcpProxy implements AutoCloseable {
    /** Writes larger than this are assumed to contain entry data rather than only headers. */
    private static final int MAX_HEADER_BYTES = 4 << 10;

    private final SocketServer server;
    private final AtomicLong bytes = new AtomicLong();
    private final AtomicBoolean flipsBit = new AtomicBoolean();
    private boolean silent;
    private volatile IntPredicate filter = size -> true;
    private volatile Runnable beforeResponse = () -> {};
    private volatile boolean resets;

    /** Selects the server for a new connection. */
    interface Router {
        URI targetOf(Socket client) throws IOException;
    }

    /** Forwards what a client sends, or responds in the server's place. Responses are always forwarded unchanged. */
    interface Requests {
        void forward(InputStream fromClient, OutputStream toServer, OutputStream toClient) throws IOException;
    }

    public TcpProxy(URI target) {
        this(0, target);
    }

    public TcpProxy(int port, URI target) {
        this(SocketServer.bind(port), client -> target, (in, toServer, toClient) -> copy(in, toServer));
    }

    TcpProxy(SocketServer server, Router router, Requests requests) {
        this.server = server;
        server.start(client -> connect(client, router.targetOf(client), requests));
    }

    public URI url() {
        return server.url();
    }

    /** Returns the number of bytes forwarded in both directions. */
    public long bytes() {
        return bytes.get();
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

    /** Passes the size of each write to the server to the filter, and discards the data if it returns false. */
    public void filter(IntPredicate filter) {
        this.filter = filter;
    }

    /** Sets whether to flip a bit in the next large write to the server. */
    public void flipBit(boolean flips) {
        flipsBit.set(flips);
    }

    /** Runs the task, which may block, before each piece of a response is forwarded. */
    public void beforeResponse(Runnable task) {
        beforeResponse = task;
    }

    /** Makes all later connections end with a TCP reset. */
    public void resetOnClose() {
        resets = true;
    }

    private void connect(Socket client, URI target, Requests requests) throws IOException {
        client.setSoLinger(resets, 0);
        Socket upstream = new Socket(target.getHost(), target.getPort());
        upstream.setSoLinger(resets, 0);
        server.fork(upstream, responses -> {
            try {
                copy(upstream.getInputStream(), toClient(client));
            } finally {
                disconnect(client, upstream);
            }
        });
        try {
            requests.forward(client.getInputStream(), toServer(upstream), client.getOutputStream());
        } finally {
            disconnect(client, upstream);
        }
    }

    private void disconnect(Socket client, Socket upstream) throws IOException {
        try (client;
                upstream) {
            awaitEndOfSilence();
        }
    }

    private OutputStream toServer(Socket upstream) throws IOException {
        return new FilterOutputStream(upstream.getOutputStream()) {
            @Override
            public void write(byte[] data, int offset, int length) throws IOException {
                awaitEndOfSilence();
                if (length > MAX_HEADER_BYTES && flipsBit.getAndSet(false)) {
                    data[offset + length / 2] ^= 1;
                }
                if (filter.test(length)) {
                    bytes.addAndGet(length);
                    out.write(data, offset, length);
                }
            }
        };
    }

    private OutputStream toClient(Socket client) throws IOException {
        return new FilterOutputStream(client.getOutputStream()) {
            @Override
            public void write(byte[] data, int offset, int length) throws IOException {
                awaitEndOfSilence();
                beforeResponse.run();
                bytes.addAndGet(length);
                out.write(data, offset, length);
            }
        };
    }

    /** Copies in larger pieces than {@link InputStream#transferTo}, whose size depends on the JDK. */
    static void copy(InputStream in, OutputStream out) throws IOException {
        byte[] buffer = new byte[64 << 10];
        for (int length = in.read(buffer); length >= 0; length = in.read(buffer)) {
            out.write(buffer, 0, length);
        }
    }

    private synchronized void awaitEndOfSilence() throws InterruptedIOException {
        try {
            while (silent) {
                wait();
            }
        } catch (InterruptedException closed) {
            Thread.currentThread().interrupt();
            throw new InterruptedIOException("the proxy is closed");
        }
    }

    @Override
    public void close() {
        server.close();
    }
}
