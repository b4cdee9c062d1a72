package dev.rafthttp.testkit;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.URI;
import java.util.List;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.RejectedExecutionException;
import javax.net.ssl.SSLServerSocket;

/** The server of every scripted peer and proxy: a loopback socket, and a thread per connection. Thread-safe. */
public final class SocketServer implements AutoCloseable {
    /** Serves one connection. */
    @FunctionalInterface
    public interface Handler {
        /**
         * The connection stays open if this returns, and is closed if it throws. A checked exception is a normal end
         * of a connection; an unchecked one also fails {@link SocketServer#close}.
         */
        void serve(Socket socket) throws IOException, InterruptedException;
    }

    private final ServerSocket listener;
    private final Set<Socket> sockets = ConcurrentHashMap.newKeySet();
    private final Queue<Exception> failures = new ConcurrentLinkedQueue<>();
    private final ExecutorService threads = Executors.newCachedThreadPool(task -> {
        Thread thread = new Thread(task, "socket-server");
        thread.setDaemon(true);
        return thread;
    });

    /** Takes over a bound socket. */
    public SocketServer(ServerSocket listener) {
        this.listener = listener;
    }

    /** Binds a port of loopback, or any free one if it is 0. */
    public static SocketServer bind(int port) {
        try {
            return new SocketServer(new ServerSocket(port, 64, InetAddress.getLoopbackAddress()));
        } catch (IOException e) {
            throw new UncheckedIOException("cannot bind port " + port, e);
        }
    }

    /** Starts to accept connections. */
    public void start(Handler handler) {
        threads.execute(() -> {
            try {
                while (true) {
                    fork(listener.accept(), handler);
                }
            } catch (IOException e) {
                if (!listener.isClosed()) {
                    failures.add(e);
                }
            }
        });
    }

    /** Serves a connection on a new thread, and closes it with the server. Proxies use this for the other direction. */
    public void fork(Socket socket, Handler handler) {
        sockets.add(socket);
        try {
            threads.execute(() -> serve(socket, handler));
        } catch (RejectedExecutionException closed) {
            close(socket);
        }
    }

    private void serve(Socket socket, Handler handler) {
        try {
            socket.setTcpNoDelay(true);
            handler.serve(socket);
        } catch (IOException | InterruptedException ended) {
            close(socket);
        } catch (RuntimeException e) {
            // After close, this is the effect of the interrupt.
            if (!listener.isClosed()) {
                failures.add(e);
            }
            close(socket);
        }
    }

    public URI url() {
        String scheme = listener instanceof SSLServerSocket ? "https" : "http";
        return URI.create(scheme + "://127.0.0.1:" + listener.getLocalPort());
    }

    /** The connections that this end has not closed. */
    public List<Socket> connections() {
        sockets.removeIf(Socket::isClosed);
        return List.copyOf(sockets);
    }

    /** Closes the current connections. New ones are still accepted. */
    public void closeConnections() {
        connections().forEach(this::close);
    }

    private void close(AutoCloseable socket) {
        try {
            socket.close();
        } catch (Exception e) {
            failures.add(e);
        }
    }

    /** Closes everything and interrupts the handlers. Fails if one of them has failed. */
    @Override
    public void close() {
        close(listener);
        threads.shutdownNow();
        closeConnections();
        if (!failures.isEmpty()) {
            throw new AssertionError("the server at " + url() + " failed", failures.peek());
        }
    }
}
