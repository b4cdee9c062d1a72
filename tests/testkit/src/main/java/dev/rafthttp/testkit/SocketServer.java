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

/** A thread-per-connection loopback server for scripted peers and proxies. Thread-safe. */
public final class SocketServer implements AutoCloseable {
    /** A connection handler. */
    @FunctionalInterface
    public interface Handler {
        /**
         * Serves a connection. The socket remains open if this method returns normally, and is closed if it throws. A
         * checked exception is treated as a normal disconnect. An unchecked exception causes {@link SocketServer#close}
         * to fail.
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

    /** Wraps a bound socket and assumes ownership of it. */
    public SocketServer(ServerSocket listener) {
        this.listener = listener;
    }

    /** Binds a loopback port. Port 0 selects a free one. */
    public static SocketServer bind(int port) {
        try {
            return new SocketServer(new ServerSocket(port, 64, InetAddress.getLoopbackAddress()));
        } catch (IOException e) {
            throw new UncheckedIOException("cannot bind port " + port, e);
        }
    }

    /** Starts accepting connections. */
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

    /**
     * Serves a socket on a new thread. The socket is closed when the server is closed. Proxies use this method for
     * their upstream connections.
     */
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
            // Ignore the failure if the server is closed, because close() interrupts the handlers.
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

    /** Returns the connections that have not been closed locally. */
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

    /** Closes all sockets and interrupts the handlers. Throws if any handler failed. */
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
