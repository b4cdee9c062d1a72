package dev.rafthttp.internal.client;

import dev.rafthttp.Lane;
import dev.rafthttp.testkit.SocketServer;
import java.io.BufferedInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.SocketException;
import java.net.URI;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import javax.net.ServerSocketFactory;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLSocket;
import org.awaitility.Awaitility;

/**
 * A peer on a loopback socket that responds to requests with the bytes its script says. Without a script a stream is
 * refused with 503, and all else with 404. One thread a connection.
 */
final class ScriptedPeer implements AutoCloseable {
    static final String STREAM_MSGAPP = "POST /raft/stream/msgappv2";
    static final String STREAM_MESSAGE = "POST /raft/stream/message";
    static final String BATCH_MESSAGE = "POST /raft/stream/batch/message";
    static final String ECHO = "POST /raft/stream/echo";
    static final String PULL_MSGAPP = "GET /raft/stream/msgapp/a1";
    static final String PULL_MESSAGE = "GET /raft/stream/message/a1";
    static final String POST = "POST /raft";
    static final String SNAPSHOT = "POST /raft/snapshot";
    static final String PROBE = "GET /raft/probing";

    private final SocketServer server;
    private final Map<String, Script> scripts = new ConcurrentHashMap<>();
    private final List<ReceivedHeaders> requests = new CopyOnWriteArrayList<>();
    private final Map<Lane, Queue<ScriptedStream>> streams =
            Map.of(Lane.MSGAPP, new ConcurrentLinkedQueue<>(), Lane.MESSAGE, new ConcurrentLinkedQueue<>());
    private final Map<Lane, Queue<ScriptedResponse>> responses =
            Map.of(Lane.MSGAPP, new ConcurrentLinkedQueue<>(), Lane.MESSAGE, new ConcurrentLinkedQueue<>());
    private final AtomicInteger accepted = new AtomicInteger();
    private final AtomicInteger serving = new AtomicInteger();
    private final AtomicInteger handshakes = new AtomicInteger();

    /** What is done with one request, on the thread of its connection. */
    @FunctionalInterface
    interface Script {
        /**
         * Reads the body and responds. The connection is kept for another request if this returns, and closed if it
         * throws.
         */
        void serve(ReceivedHeaders headers, InputStream in, OutputStream out) throws IOException;
    }

    private ScriptedPeer(ServerSocket server) {
        this.server = new SocketServer(server);
    }

    /** One that accepts connections. */
    static ScriptedPeer listening() throws IOException {
        return listening(ServerSocketFactory.getDefault());
    }

    /** The same on a socket of this kind, such as one of TLS. */
    static ScriptedPeer listening(ServerSocketFactory sockets) throws IOException {
        ScriptedPeer peer = new ScriptedPeer(sockets.createServerSocket(0, 50, InetAddress.getLoopbackAddress()));
        peer.server.start(peer::serve);
        return peer;
    }

    /** One that accepts both streams and takes what comes on them. */
    static ScriptedPeer accepting() throws IOException {
        return listening().acceptStreams();
    }

    ScriptedPeer acceptStreams() {
        acceptStream(Lane.MSGAPP);
        return acceptStream(Lane.MESSAGE);
    }

    ScriptedPeer acceptStream(Lane lane) {
        return acceptStream(lane, false);
    }

    ScriptedPeer acceptStream(Lane lane, boolean withFullAcks) {
        return on(lane == Lane.MSGAPP ? STREAM_MSGAPP : STREAM_MESSAGE, (headers, in, out) -> {
            ScriptedStream stream = new ScriptedStream(lane, in, out, withFullAcks);
            queueOf(streams, lane).add(stream);
            stream.serve();
        });
    }

    /** Accepts to write both streams of etcd's dialect, or another member's than that of {@link Transports}. */
    ScriptedPeer writeStreams(String reader) {
        for (Lane lane : List.of(Lane.MSGAPP, Lane.MESSAGE)) {
            on("GET /raft/stream/" + lane.label() + "/" + reader, (headers, in, out) -> {
                ScriptedResponse response = new ScriptedResponse(in, out);
                response.accept();
                queueOf(responses, lane).add(response);
                response.awaitEnd();
            });
        }
        return this;
    }

    /** Sets what happens with each request that has this request line. */
    ScriptedPeer on(String request, Script script) {
        scripts.put(request, script);
        return this;
    }

    /** Reads the body that has a length, if there is one, and responds with these bytes, every time. */
    ScriptedPeer respond(String request, String bytes) {
        return on(request, (headers, in, out) -> {
            headers.readBody(in);
            out.write(ReceivedHeaders.ascii(bytes));
        });
    }

    URI url() {
        return server.url();
    }

    /** Waits for a stream that was accepted, the oldest that was not waited for yet. */
    ScriptedStream awaitStream(Lane lane) {
        return Awaitility.await("a " + lane.label() + " stream")
                .until(() -> queueOf(streams, lane).poll(), polled -> polled != null);
    }

    /** Waits for a stream that the peer writes, the oldest that was not waited for yet. */
    ScriptedResponse awaitResponse(Lane lane) {
        return Awaitility.await("a dial for the " + lane.label() + " stream")
                .until(() -> queueOf(responses, lane).poll(), polled -> polled != null);
    }

    /** The headers of the requests of that line, in the order of arrival. */
    List<ReceivedHeaders> requests(String request) {
        return requests.stream()
                .filter(headers -> headers.requestLine().equals(request + " HTTP/1.1"))
                .toList();
    }

    /** How many connections were ever accepted. */
    int accepted() {
        return accepted.get();
    }

    /** How many requests are being served, such as open streams. */
    int serving() {
        return serving.get();
    }

    /** How many TLS handshakes were completed. */
    int handshakes() {
        return handshakes.get();
    }

    /** How many connections neither end has closed. */
    int open() {
        return server.connections().size();
    }

    /** Breaks all open connections, as a crash would. */
    void cut() {
        for (Socket socket : server.connections()) {
            try {
                if (!socket.isClosed()) {
                    socket.setSoLinger(true, 0);
                    socket.close();
                }
            } catch (IOException e) {
                // Its own thread may have closed it already.
                if (!socket.isClosed()) {
                    throw new UncheckedIOException(e);
                }
            }
        }
    }

    private static <T> Queue<T> queueOf(Map<Lane, Queue<T>> queues, Lane lane) {
        Queue<T> queue = queues.get(lane);
        if (queue == null) {
            throw new IllegalArgumentException("the pipeline has no stream");
        }
        return queue;
    }

    private void serve(Socket socket) {
        accepted.incrementAndGet();
        try (socket) {
            if (socket instanceof SSLSocket tls) {
                tls.startHandshake();
                handshakes.incrementAndGet();
            }
            InputStream in = new BufferedInputStream(socket.getInputStream());
            for (ReceivedHeaders headers = ReceivedHeaders.read(in);
                    headers != null;
                    headers = ReceivedHeaders.read(in)) {
                requests.add(headers);
                serving.incrementAndGet();
                try {
                    scriptOf(headers).serve(headers, in, socket.getOutputStream());
                } finally {
                    serving.decrementAndGet();
                }
            }
        } catch (SocketException | SSLException closedByEitherEnd) {
            // As scripted, or as tested.
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private Script scriptOf(ReceivedHeaders headers) {
        String request = headers.requestLine().replace(" HTTP/1.1", "");
        Script script = scripts.get(request);
        if (script != null) {
            return script;
        }
        String status = request.equals(STREAM_MSGAPP) || request.equals(STREAM_MESSAGE)
                ? "503 Service Unavailable"
                : "404 Not Found";
        return (unscripted, in, out) -> {
            unscripted.readBody(in);
            out.write(ReceivedHeaders.ascii(
                    "HTTP/1.1 " + status + "\r\nX-Etcd-Cluster-ID: c1\r\nContent-Length: 0\r\n\r\n"));
        };
    }

    /** Closes everything, and says what went wrong in the scripts. */
    @Override
    public void close() {
        cut();
        server.close();
    }
}
