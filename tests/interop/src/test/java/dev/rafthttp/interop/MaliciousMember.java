package dev.rafthttp.interop;

import dev.rafthttp.testkit.SocketServer;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.OutputStream;
import java.net.Socket;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.util.concurrent.atomic.AtomicInteger;

/** Impersonates a member and responds to msgapp stream requests with malformed data. Uses one thread per connection. */
final class MaliciousMember implements AutoCloseable {
    private final SocketServer server;
    private final String version;
    private final String cluster;
    private final byte[] stream;
    private final AtomicInteger served = new AtomicInteger();

    /**
     * Starts listening.
     *
     * @param url the peer URL of the impersonated member
     * @param version the server version to report
     * @param cluster the cluster ID
     * @param stream the response body for msgapp streams
     */
    MaliciousMember(URI url, String version, String cluster, byte[] stream) {
        this.version = version;
        this.cluster = cluster;
        this.stream = stream.clone();
        server = SocketServer.bind(url.getPort());
        server.start(this::respond);
    }

    /** Returns the number of msgapp stream requests served. */
    int served() {
        return served.get();
    }

    private void respond(Socket connection) throws IOException {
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
            // Keep the connection open until the client closes it.
        }
    }

    @Override
    public void close() {
        server.close();
    }
}
