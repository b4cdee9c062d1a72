package dev.rafthttp.interop;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Listens in the place of a member, and responds to whoever asks for its msgapp stream with bytes that no member sends. Each
 * connection has a thread.
 */
final class EvilMember implements AutoCloseable {
    private final ServerSocket server;
    private final String version;
    private final String cluster;
    private final byte[] stream;
    private final Queue<Socket> connections = new ConcurrentLinkedQueue<>();
    private final AtomicInteger served = new AtomicInteger();

    /**
     * @param url where the member's peers find it
     * @param version that it announces
     * @param cluster the cluster's ID
     * @param stream what it sends
     */
    EvilMember(URI url, String version, String cluster, byte[] stream) {
        this.version = version;
        this.cluster = cluster;
        this.stream = stream.clone();
        try {
            server = new ServerSocket(url.getPort(), 0, InetAddress.getByName(url.getHost()));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        start(this::accept);
    }

    private static void start(Runnable task) {
        Thread thread = new Thread(task, "evil-member");
        thread.setDaemon(true);
        thread.start();
    }

    /** How many stream requests it has responded to. */
    int served() {
        return served.get();
    }

    private void accept() {
        while (!server.isClosed()) {
            try {
                Socket connection = server.accept();
                connections.add(connection);
                start(() -> respond(connection));
            } catch (IOException closed) {
                return;
            }
        }
    }

    private void respond(Socket connection) {
        try {
            BufferedReader in =
                    new BufferedReader(new InputStreamReader(connection.getInputStream(), StandardCharsets.US_ASCII));
            String request = in.readLine();
            if (request == null || !request.startsWith("GET /raft/stream/")) {
                connection.close();
                return;
            }
            OutputStream out = connection.getOutputStream();
            out.write(("HTTP/1.1 200 OK\r\nX-Server-Version: " + version + "\r\nX-Etcd-Cluster-ID: " + cluster
                            + "\r\nConnection: close\r\n\r\n")
                    .getBytes(StandardCharsets.US_ASCII));
            if (request.startsWith("GET /raft/stream/msgapp")) {
                out.write(stream);
                served.incrementAndGet();
            }
            while (in.readLine() != null) {
                // Until the other end has had enough.
            }
        } catch (IOException gone) {
            // As it should be.
        }
    }

    @Override
    public void close() throws IOException {
        server.close();
        for (Socket each : connections) {
            each.close();
        }
    }
}
