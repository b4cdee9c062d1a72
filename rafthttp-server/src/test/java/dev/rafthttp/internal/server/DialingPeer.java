package dev.rafthttp.internal.server;

import dev.rafthttp.StreamType;
import dev.rafthttp.internal.protocol.Protocol;
import dev.rafthttp.testkit.RawConnection;
import java.io.ByteArrayOutputStream;
import java.io.UncheckedIOException;
import java.net.Socket;
import java.net.URI;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** Speaks the peer protocol over a {@link RawConnection}, so that tests control every byte that a peer sends. */
final class DialingPeer implements AutoCloseable {
    private static final Duration TIMEOUT = Duration.ofSeconds(20);

    private final RawConnection connection;
    private ByteBuffer chunk = ByteBuffer.allocate(0);

    DialingPeer(URI url) {
        this(new Socket(), url);
    }

    /** @param socket an unconnected socket */
    DialingPeer(Socket socket, URI url) {
        connection = RawConnection.to(url, socket).readTimeout(TIMEOUT);
    }

    /** The status and headers of a response, with lowercase header names. */
    record ResponseHeaders(int status, Map<String, String> fields) {}

    /** A non-streaming response. */
    record Response(ResponseHeaders headers, String body) {
        int status() {
            return headers.status;
        }

        @Nullable String header(String name) {
            return headers.fields.get(name.toLowerCase(Locale.ROOT));
        }
    }

    /** A builder for the headers of a request from peer 2 to member 1. The defaults are valid. */
    static final class Request {
        private final String line;
        private final Map<String, String> headers = new TreeMap<>();

        Request(String method, String path) {
            line = method + " " + path + " HTTP/1.1\r\n";
            with("Host", "test");
            with(Protocol.SERVER_FROM, ReceivingMember.PEER.toString());
            with(Protocol.SERVER_VERSION, "3.6.0");
            with(Protocol.MIN_CLUSTER_VERSION, "3.0.0");
            with(Protocol.CLUSTER_ID, "cafe");
            with(Protocol.PEER_URLS, "http://127.0.0.1:2380");
        }

        static Request stream(StreamType type) {
            return stream(type == StreamType.MSGAPP ? Protocol.PUSH_MSGAPP_PATH : Protocol.PUSH_MESSAGE_PATH);
        }

        static Request stream(String path) {
            return new Request("POST", path)
                    .with(Protocol.RAFT_TO, ReceivingMember.ID.toString())
                    .with("Expect", "100-continue")
                    .with("Transfer-Encoding", "chunked")
                    .with("Content-Type", Protocol.OCTETS);
        }

        /** Returns a batch request for the message stream with ID "one". */
        static Request batch(long offset, int contentLength) {
            return new Request("POST", Protocol.batchPath(StreamType.MESSAGE))
                    .with(Protocol.RAFT_TO, ReceivingMember.ID.toString())
                    .with(Protocol.STREAM_ID, "one")
                    .with(Protocol.OFFSET, Long.toString(offset))
                    .with("Content-Length", Integer.toString(contentLength));
        }

        static Request firstBatch() {
            return batch(0, 0).with(Protocol.POSITION, "first");
        }

        /** Returns a request in etcd's dialect that opens the stream from member 1 to peer 2. */
        static Request pull(StreamType type) {
            return pull(Protocol.pullPath(type, ReceivingMember.PEER));
        }

        static Request pull(String path) {
            return new Request("GET", path).with(Protocol.RAFT_TO, ReceivingMember.ID.toString());
        }

        static Request post(int contentLength) {
            return new Request("POST", Protocol.PIPELINE_PATH)
                    .with("Content-Type", Protocol.PROTOBUF)
                    .with("Content-Length", Integer.toString(contentLength));
        }

        Request with(String header, String value) {
            headers.put(header, value);
            return this;
        }

        Request without(String header) {
            headers.remove(header);
            return this;
        }

        byte[] bytes() {
            StringBuilder text = new StringBuilder(line);
            headers.forEach((name, value) ->
                    text.append(name).append(": ").append(value).append("\r\n"));
            return text.append("\r\n").toString().getBytes(StandardCharsets.US_ASCII);
        }
    }

    /** Opens a push stream and asserts that it is accepted. */
    static DialingPeer onStream(ReceivingMember member, StreamType type) {
        DialingPeer peer = new DialingPeer(member.url());
        peer.send(Request.stream(type).bytes());
        expectStatus(peer.readHeaders(), 100);
        expectStatus(peer.readHeaders(), 200);
        return peer;
    }

    /** Opens a pull stream and asserts that it is accepted. */
    static DialingPeer onPull(ReceivingMember member, StreamType type) {
        DialingPeer peer = new DialingPeer(member.url());
        peer.send(Request.pull(type).bytes());
        expectStatus(peer.readHeaders(), 200);
        return peer;
    }

    private static void expectStatus(ResponseHeaders headers, int status) {
        if (headers.status != status) {
            throw new AssertionError("responded with " + headers + " instead of " + status);
        }
    }

    /** Sends one request and reads its response. */
    static Response exchange(ReceivingMember member, Request request, byte[] body) {
        try (DialingPeer peer = new DialingPeer(member.url())) {
            peer.send(request.bytes());
            peer.send(body);
            return peer.readResponse();
        }
    }

    void send(byte[] bytes) {
        connection.send(bytes);
    }

    void send(String text) {
        send(text.getBytes(StandardCharsets.US_ASCII));
    }

    /** Sends bytes as one chunk, in one write. */
    void sendChunk(byte[] bytes) {
        connection.sendChunk(bytes);
    }

    /** Ends a chunked body. */
    void endBody() {
        send("0\r\n\r\n");
    }

    ResponseHeaders readHeaders() {
        String statusLine = connection.line();
        Map<String, String> headers = new TreeMap<>();
        for (String line = connection.line(); !line.isEmpty(); line = connection.line()) {
            int colon = line.indexOf(':');
            headers.put(
                    line.substring(0, colon).toLowerCase(Locale.ROOT),
                    line.substring(colon + 1).strip());
        }
        return new ResponseHeaders(Integer.parseInt(statusLine.split(" ")[1]), headers);
    }

    boolean hasResponse() {
        return connection.hasInput();
    }

    /** Discards input until the connection closes. */
    void readToEndOfConnection() {
        connection.rest();
    }

    Response readResponse() {
        ResponseHeaders headers = readHeaders();
        int length = Integer.parseInt(headers.fields.getOrDefault("content-length", "0"));
        byte[] body = connection.bytes(length);
        return new Response(headers, new String(body, StandardCharsets.US_ASCII));
    }

    /** Reads the next acknowledgement. Throws if the response has ended. */
    long readAck() {
        return ByteBuffer.wrap(readBytes(Long.BYTES)).getLong();
    }

    /** Reads bytes from a chunked response. Throws if the response ends first. */
    byte[] readBytes(int count) {
        byte[] bytes = new byte[count];
        for (int at = 0; at < count; ) {
            if (!chunk.hasRemaining() && !readChunk()) {
                throw new AssertionError("the response ended");
            }
            int more = Math.min(chunk.remaining(), count - at);
            chunk.get(bytes, at, more);
            at += more;
        }
        return bytes;
    }

    /** Reads acknowledgements until one reports the given message count. */
    void readAcksUpTo(long delivered) {
        long last;
        long start = System.nanoTime();
        do {
            checkTimeout(start, "no acknowledgement of " + delivered);
            last = readAck();
        } while (last < delivered);
        if (last > delivered) {
            throw new AssertionError("acknowledged " + last + " instead of " + delivered);
        }
    }

    /** Reads the next chunk, and returns false if it was the last. */
    private boolean readChunk() {
        chunk = ByteBuffer.wrap(connection.chunk());
        return chunk.hasRemaining();
    }

    /** Reads a stream response to its normal end, and returns the last acknowledgement. */
    long readToEndOfResponse() {
        ByteArrayOutputStream acks = new ByteArrayOutputStream();
        do {
            acks.write(chunk.array(), chunk.position(), chunk.remaining());
        } while (readChunk());
        return ByteBuffer.wrap(acks.toByteArray()).getLong(acks.size() - Long.BYTES);
    }

    /** Reads until the response ends, and returns whether the connection was aborted before the last chunk. */
    boolean isAborted() {
        long start = System.nanoTime();
        try {
            while (readChunk()) {
                checkTimeout(start, "connection still open");
            }
            return false;
        } catch (UncheckedIOException e) {
            RawConnection.requireDisconnect(e);
            return true;
        }
    }

    private static void checkTimeout(long startNanos, String what) {
        if (System.nanoTime() - startNanos > TIMEOUT.toNanos()) {
            throw new AssertionError(what + " after " + TIMEOUT);
        }
    }

    @Override
    public void close() {
        connection.close();
    }
}
