package dev.rafthttp.conformance.member;

import dev.rafthttp.conformance.wire.BlockReader;
import dev.rafthttp.conformance.wire.FrameReader;
import dev.rafthttp.conformance.wire.Frames;
import dev.rafthttp.conformance.wire.Headers;
import dev.rafthttp.conformance.wire.HttpConnection;
import dev.rafthttp.conformance.wire.StreamKind;
import dev.rafthttp.testkit.SocketServer;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import java.util.stream.Stream;

/**
 * A conforming member that accepts connections from the implementation and passes received messages to a consumer. Uses
 * one thread per connection.
 */
public final class SimulatedMember implements AutoCloseable {
    /** The server version to report. All etcd releases accept this version and know which streams it supports. */
    static final String VERSION = "3.4.0";

    private static final String PULL = "/raft/stream/msgapp/";
    private static final String PULL_MESSAGE = "/raft/stream/message/";

    private final long id;
    private final long writer;
    private final String cluster;
    private final SocketServer server;
    private final BlockingQueue<PulledFeed> msgAppStreams = new LinkedBlockingQueue<>();
    private final BlockingQueue<PulledFeed> messageStreams = new LinkedBlockingQueue<>();
    private final Consumer<byte[]> arrivals;
    private final AtomicReference<Optional<String>> nextVersion = new AtomicReference<>(Optional.empty());

    private final ConcurrentLinkedQueue<HttpConnection> pushedMsgApps = new ConcurrentLinkedQueue<>();
    private final CompletableFuture<Boolean> hasBlocks = new CompletableFuture<>();
    private volatile boolean selectsBlocks;

    /**
     * @param id the ID of the simulated member
     * @param writer the ID of the member that sends to this one
     * @param arrivals receives each message, or an empty array for a link heartbeat; called on the connection's thread
     *     in arrival order
     */
    SimulatedMember(int port, long id, long writer, long cluster, Consumer<byte[]> arrivals) {
        this.id = id;
        this.writer = writer;
        this.arrivals = arrivals;
        this.cluster = Long.toHexString(cluster);
        this.server = SocketServer.bind(port);
        server.start(this::serve);
    }

    /**
     * Serves a connection until it is closed, either by the implementation or by a test case that has claimed the
     * stream.
     */
    private void serve(Socket socket) throws IOException, InterruptedException {
        try {
            HttpConnection connection = new HttpConnection(socket);
            while (respond(connection, connection.readHeaders())) {
                // Keep serving requests.
            }
        } catch (ArithmeticException | IllegalArgumentException e) {
            // The input is malformed. Any test case that is waiting for this message will fail.
            socket.close();
        }
    }

    /**
     * Handles one request. Returns false if the request opened a stream, in which case the connection cannot be reused.
     */
    private boolean respond(HttpConnection connection, Headers request) throws IOException, InterruptedException {
        String path = request.path();
        if (request.method().equals("GET")) {
            if (path.startsWith(PULL) || path.startsWith(PULL_MESSAGE)) {
                pulled(connection, path.startsWith(PULL) ? StreamKind.MSGAPP : StreamKind.MESSAGE, request);
                return false;
            }
            handleGet(connection, path);
            return true;
        }
        for (StreamKind kind : StreamKind.values()) {
            if (path.equals(kind.pushPath())) {
                pushed(connection, kind, request);
                return false;
            }
        }
        if (request.field("expect").equalsIgnoreCase("100-continue")) {
            connection.write("HTTP/1.1 100 Continue\r\n\r\n");
        }
        posted(path, connection.body(request));
        connection.write("HTTP/1.1 204 No Content\r\nX-Etcd-Cluster-ID: " + cluster + "\r\n\r\n");
        return true;
    }

    private void posted(String path, InputStream body) throws IOException {
        if (path.equals("/raft/snapshot")) {
            DataInputStream in = new DataInputStream(body);
            byte[] message = in.readNBytes(Math.toIntExact(in.readLong()));
            in.readAllBytes();
            arrivals.accept(message);
        } else {
            arrivals.accept(body.readAllBytes());
        }
    }

    private void handleGet(HttpConnection connection, String path) throws IOException {
        switch (path) {
            case "/raft/probing" -> json(connection, "{\"OK\":true,\"Now\":\"" + Instant.now() + "\"}");
            case "/version" ->
                json(connection, "{\"etcdserver\":\"" + VERSION + "\",\"etcdcluster\":\"" + VERSION + "\"}");
            default -> connection.write("HTTP/1.1 404 Not Found\r\nContent-Length: 0\r\n\r\n");
        }
    }

    private static void json(HttpConnection connection, String body) throws IOException {
        connection.write("HTTP/1.1 200 OK\r\nContent-Type: application/json\r\nContent-Length: "
                + body.getBytes(StandardCharsets.UTF_8).length + "\r\n\r\n" + body);
    }

    private String accepted(String version) {
        return "HTTP/1.1 200 OK\r\nX-Server-Version: " + version + "\r\nX-Etcd-Cluster-ID: " + cluster
                + "\r\nTransfer-Encoding: chunked\r\n\r\n";
    }

    private void pulled(HttpConnection connection, StreamKind kind, Headers request)
            throws IOException, InterruptedException {
        Optional<String> override = nextVersion.getAndSet(Optional.empty());
        connection.write(accepted(override.orElse(VERSION)));
        if (override.isPresent()) {
            // Block until the implementation closes the connection.
            connection.readHeaders();
        }
        PulledFeed feed = new PulledFeed(connection, kind, request);
        dialedStreams(kind).add(feed);
        feed.awaitClaimed();
    }

    /** Reads a push stream until it closes. Acknowledges every frame, including link heartbeats. */
    private void pushed(HttpConnection connection, StreamKind kind, Headers request) throws IOException {
        if (kind == StreamKind.MSGAPP) {
            pushedMsgApps.add(connection);
        }
        boolean selects = kind == StreamKind.MSGAPP && selectsBlocks;
        List<String> offered = List.of(
                request.field("x-rafthttp-extensions").toLowerCase(Locale.ROOT).split("\\s*,\\s*"));
        List<String> selected = Stream.of("crc32c", "crc32c-optional", "zstd")
                .filter(token -> selects && offered.contains(token))
                .toList();
        String named = selected.isEmpty() ? "" : "X-Rafthttp-Extensions: " + String.join(", ", selected) + "\r\n";
        connection.write("HTTP/1.1 100 Continue\r\n\r\n" + accepted(VERSION).replaceFirst("\r\n", "\r\n" + named));
        Runnable inUse = selects ? () -> hasBlocks.complete(!selected.isEmpty()) : () -> {};
        if (selected.isEmpty()) {
            read(connection, connection.body(request), kind, inUse);
            return;
        }
        try (InputStream body = new BlockReader(
                connection.body(request), selected.get(0).startsWith("crc32c"), selected.contains("zstd"))) {
            read(connection, body, kind, inUse);
        }
    }

    /**
     * Enables checksums and compression and forces the msgapp stream to reconnect. Returns whether the implementation
     * offered either extension.
     */
    public boolean switchToBlocks(Duration limit) throws IOException, InterruptedException {
        if (!selectsBlocks) {
            selectsBlocks = true;
            for (HttpConnection connection : List.copyOf(pushedMsgApps)) {
                connection.close();
            }
        }
        try {
            return hasBlocks.get(limit.toNanos(), TimeUnit.NANOSECONDS);
        } catch (ExecutionException | TimeoutException e) {
            throw new IOException(
                    "no valid block received on a new msgapp stream within " + limit.toMillis() + " ms", e);
        }
    }

    private void read(HttpConnection connection, InputStream body, StreamKind kind, Runnable inUse) throws IOException {
        FrameReader frames = new FrameReader(body, kind, writer, id);
        long delivered = 0;
        while (true) {
            byte[] message = frames.next();
            inUse.run();
            arrivals.accept(message);
            delivered += message.length == 0 ? 0 : 1;
            connection.writeChunk(Frames.u64(delivered));
        }
    }

    private BlockingQueue<PulledFeed> dialedStreams(StreamKind kind) {
        return kind == StreamKind.MSGAPP ? msgAppStreams : messageStreams;
    }

    /**
     * Claims a stream that the implementation has opened. If there is none, waits for the implementation to open one.
     */
    PulledFeed claim(StreamKind kind, Duration limit) throws IOException, InterruptedException {
        long end = System.nanoTime() + limit.toNanos();
        while (true) {
            PulledFeed feed = dialedStreams(kind).poll(end - System.nanoTime(), TimeUnit.NANOSECONDS);
            if (feed == null) {
                throw new IOException(
                        "the implementation did not open the " + kind + " stream within " + limit.toMillis() + " ms");
            }
            if (feed.claim()) {
                return feed;
            }
            feed.close();
        }
    }

    /** Overrides {@code X-Server-Version} in the next stream response. */
    public void overrideNextVersion(String version) {
        nextVersion.set(Optional.of(version));
    }

    /** Returns whether the version set by {@link #overrideNextVersion} has been sent. */
    public boolean isOverrideSent() {
        return nextVersion.get().isEmpty();
    }

    @Override
    public void close() {
        server.close();
    }

    @Override
    public String toString() {
        return "simulated member " + Long.toHexString(id) + " at " + server.url();
    }
}
