package dev.rafthttp.conformance.wire;

import java.io.BufferedInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;

/**
 * A raw HTTP/1.1 client or server connection that neither validates nor retries requests. One thread may read while
 * another writes.
 */
public final class HttpConnection implements AutoCloseable {
    private static final Duration TIMEOUT = Duration.ofSeconds(10);

    private final Socket socket;
    private final InputStream in;

    /** Wraps a connected socket and assumes ownership of it. */
    public HttpConnection(Socket socket) throws IOException {
        this.socket = socket;
        socket.setTcpNoDelay(true);
        setReadTimeout(TIMEOUT);
        this.in = new BufferedInputStream(socket.getInputStream());
    }

    /** Connects to a loopback port. */
    public static HttpConnection to(int port) throws IOException {
        Socket socket = new Socket();
        try {
            // Use a fixed buffer size. With autotuning, the kernel would buffer megabytes for a paused reader.
            socket.setReceiveBufferSize(32 << 10);
            socket.connect(new InetSocketAddress(InetAddress.getLoopbackAddress(), port), (int) TIMEOUT.toMillis());
            return new HttpConnection(socket);
        } catch (IOException e) {
            socket.close();
            throw e;
        }
    }

    /** Sets the read timeout. Reads that exceed it throw {@link SocketTimeoutException}. */
    public void setReadTimeout(Duration limit) throws IOException {
        socket.setSoTimeout((int) Math.max(1, limit.toMillis()));
    }

    public void write(byte[] bytes) throws IOException {
        socket.getOutputStream().write(bytes);
    }

    public void write(String text) throws IOException {
        write(text.getBytes(StandardCharsets.ISO_8859_1));
    }

    public void send(Request request) throws IOException {
        write(request.bytes());
    }

    /** Writes one chunk of a chunked body. */
    public void writeChunk(byte[] bytes) throws IOException {
        write(Frames.join(
                (Integer.toHexString(bytes.length) + "\r\n").getBytes(StandardCharsets.US_ASCII),
                bytes,
                new byte[] {'\r', '\n'}));
    }

    /** Writes the last chunk of a chunked body. */
    public void endChunks() throws IOException {
        write("0\r\n\r\n");
    }

    /** Half-closes the connection. */
    public void endOutput() throws IOException {
        socket.shutdownOutput();
    }

    public Headers readHeaders() throws IOException {
        String start = readLine();
        Map<String, String> fields = new TreeMap<>();
        for (String line = readLine(); !line.isEmpty(); line = readLine()) {
            int colon = line.indexOf(':');
            if (colon < 0) {
                throw new IOException("malformed header line: " + line);
            }
            fields.put(
                    line.substring(0, colon).toLowerCase(Locale.ROOT),
                    line.substring(colon + 1).strip());
        }
        return new Headers(start, fields);
    }

    /** Returns an input stream for reading the body that follows the given headers. */
    public InputStream body(Headers headers) {
        if (headers.field("transfer-encoding").equalsIgnoreCase("chunked")) {
            return new ChunkedBody(this);
        }
        String length = headers.field("content-length");
        boolean isRequest = !headers.start().startsWith("HTTP/");
        if (length.isEmpty() && !isRequest && headers.status() != 204) {
            return in;
        }
        return new SizedBody(in, length.isEmpty() ? 0 : Long.parseLong(length));
    }

    /** Reads a complete response, skipping any {@code 100 Continue}. */
    public Response readResponse() throws IOException {
        Headers headers = readHeaders();
        while (headers.status() == 100) {
            headers = readHeaders();
        }
        return Response.of(headers, body(headers));
    }

    String readLine() throws IOException {
        StringBuilder line = new StringBuilder();
        for (int c = in.read(); c != '\n'; c = in.read()) {
            if (c < 0) {
                throw new EOFException("connection closed" + (line.isEmpty() ? "" : " after \"" + line + '"'));
            }
            if (c != '\r') {
                line.append((char) c);
            }
        }
        return line.toString();
    }

    byte[] readBytes(int count) throws IOException {
        byte[] bytes = in.readNBytes(count);
        if (bytes.length < count) {
            throw new EOFException("connection closed in the middle of a chunk");
        }
        return bytes;
    }

    /** Closes the connection. If a body is still being written, the remote side receives it truncated. */
    @Override
    public void close() throws IOException {
        socket.close();
    }
}
