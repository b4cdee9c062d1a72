package dev.rafthttp.internal.server;

import dev.rafthttp.StreamType;
import dev.rafthttp.internal.protocol.Protocol;
import java.io.BufferedInputStream;
import java.io.ByteArrayOutputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.SocketException;
import java.net.URI;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** A raw-socket HTTP client that lets tests control every byte that a peer sends. */
final class DialingPeer implements AutoCloseable {
    private static final Duration TIMEOUT = Duration.ofSeconds(20);

    private final Socket socket;
    private final InputStream in;
    private ByteBuffer chunk = ByteBuffer.allocate(0);

    DialingPeer(URI url) throws IOException {
        this(new Socket(), url);
    }

    /** @param socket an unconnected socket */
    DialingPeer(Socket socket, URI url) throws IOException {
        this.socket = socket;
        socket.setSoTimeout((int) TIMEOUT.toMillis());
        socket.setTcpNoDelay(true);
        socket.connect(new InetSocketAddress(url.getHost(), url.getPort()));
        in = new BufferedInputStream(socket.getInputStream());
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
    static DialingPeer onStream(ReceivingMember member, StreamType type) throws IOException {
        DialingPeer peer = new DialingPeer(member.url());
        peer.send(Request.stream(type).bytes());
        expectStatus(peer.readHeaders(), 100);
        expectStatus(peer.readHeaders(), 200);
        return peer;
    }

    /** Opens a pull stream and asserts that it is accepted. */
    static DialingPeer onPull(ReceivingMember member, StreamType type) throws IOException {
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
    static Response exchange(ReceivingMember member, Request request, byte[] body) throws IOException {
        try (DialingPeer peer = new DialingPeer(member.url())) {
            peer.send(request.bytes());
            peer.send(body);
            return peer.readResponse();
        }
    }

    void send(byte[] bytes) throws IOException {
        socket.getOutputStream().write(bytes);
    }

    void send(String text) throws IOException {
        send(text.getBytes(StandardCharsets.US_ASCII));
    }

    /** Sends bytes as one chunk, in one write. */
    void sendChunk(byte[] bytes) throws IOException {
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        out.writeBytes((Integer.toHexString(bytes.length) + "\r\n").getBytes(StandardCharsets.US_ASCII));
        out.writeBytes(bytes);
        out.writeBytes("\r\n".getBytes(StandardCharsets.US_ASCII));
        send(out.toByteArray());
    }

    /** Ends a chunked body. */
    void endBody() throws IOException {
        send("0\r\n\r\n");
    }

    ResponseHeaders readHeaders() throws IOException {
        String statusLine = readLine();
        Map<String, String> headers = new TreeMap<>();
        for (String line = readLine(); !line.isEmpty(); line = readLine()) {
            int colon = line.indexOf(':');
            headers.put(
                    line.substring(0, colon).toLowerCase(Locale.ROOT),
                    line.substring(colon + 1).strip());
        }
        return new ResponseHeaders(Integer.parseInt(statusLine.split(" ")[1]), headers);
    }

    boolean hasResponse() throws IOException {
        return in.available() > 0;
    }

    /** Discards input until the connection closes. */
    void readToEndOfConnection() throws IOException {
        try {
            while (in.read() >= 0) {
                // Discard the byte.
            }
        } catch (SocketException reset) {
            // Treat a reset as a close. The connection is reset if the client sends data after the server has closed
            // it.
            return;
        }
    }

    Response readResponse() throws IOException {
        ResponseHeaders headers = readHeaders();
        int length = Integer.parseInt(headers.fields.getOrDefault("content-length", "0"));
        byte[] body = in.readNBytes(length);
        return new Response(headers, new String(body, StandardCharsets.US_ASCII));
    }

    /** Reads the next acknowledgement. Throws if the response has ended. */
    long readAck() throws IOException {
        return ByteBuffer.wrap(readBytes(Long.BYTES)).getLong();
    }

    /** Reads bytes from a chunked response. Throws if the response ends first. */
    byte[] readBytes(int count) throws IOException {
        byte[] bytes = new byte[count];
        for (int at = 0; at < count; ) {
            if (!chunk.hasRemaining() && !readChunk()) {
                throw new EOFException("the response ended");
            }
            int more = Math.min(chunk.remaining(), count - at);
            chunk.get(bytes, at, more);
            at += more;
        }
        return bytes;
    }

    /** Reads acknowledgements until one reports the given message count. */
    void readAcksUpTo(long delivered) throws IOException {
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
    private boolean readChunk() throws IOException {
        // A chunk's trailing CRLF may not arrive until the next chunk.
        String line = readLine();
        int length = Integer.parseInt(line.isEmpty() ? readLine() : line, 16);
        byte[] bytes = in.readNBytes(length);
        if (length == 0) {
            readLine();
        }
        chunk = ByteBuffer.wrap(bytes);
        return length > 0;
    }

    /** Reads a stream response to its normal end, and returns the last acknowledgement. */
    long readToEndOfResponse() throws IOException {
        ByteArrayOutputStream acks = new ByteArrayOutputStream();
        do {
            acks.write(chunk.array(), chunk.position(), chunk.remaining());
        } while (readChunk());
        return ByteBuffer.wrap(acks.toByteArray()).getLong(acks.size() - Long.BYTES);
    }

    /** Reads until the response ends, and returns whether the connection was aborted before the last chunk. */
    boolean isAborted() throws IOException {
        long start = System.nanoTime();
        try {
            while (readChunk()) {
                checkTimeout(start, "connection still open");
            }
            return false;
        } catch (EOFException | SocketException cut) {
            return true;
        }
    }

    private static void checkTimeout(long startNanos, String what) {
        if (System.nanoTime() - startNanos > TIMEOUT.toNanos()) {
            throw new AssertionError(what + " after " + TIMEOUT);
        }
    }

    private String readLine() throws IOException {
        StringBuilder line = new StringBuilder();
        for (int c = in.read(); c != '\n'; c = in.read()) {
            if (c < 0) {
                throw new EOFException("the connection ended after \"" + line + "\"");
            }
            if (c != '\r') {
                line.append((char) c);
            }
        }
        return line.toString();
    }

    @Override
    public void close() throws IOException {
        socket.close();
    }
}
