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
 * A bare connection, at either end. It sends what it is told to, right or wrong, and never repeats a request. One thread may read
 * while another writes.
 */
public final class HttpConnection implements AutoCloseable {
    private static final Duration PATIENCE = Duration.ofSeconds(10);

    private final Socket socket;
    private final InputStream in;

    /** Takes over an open socket. */
    public HttpConnection(Socket socket) throws IOException {
        this.socket = socket;
        socket.setTcpNoDelay(true);
        within(PATIENCE);
        this.in = new BufferedInputStream(socket.getInputStream());
    }

    /** Connects to a port of loopback. */
    public static HttpConnection to(int port) throws IOException {
        Socket socket = new Socket();
        try {
            // A fixed size. Otherwise the kernel buffers megabytes for a reader that has stopped.
            socket.setReceiveBufferSize(32 << 10);
            socket.connect(new InetSocketAddress(InetAddress.getLoopbackAddress(), port), (int) PATIENCE.toMillis());
            return new HttpConnection(socket);
        } catch (IOException e) {
            socket.close();
            throw e;
        }
    }

    /** Limits how long each later read waits for a byte; a {@link SocketTimeoutException} ends it. */
    public void within(Duration limit) throws IOException {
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

    /** Sends bytes as one chunk of a body. */
    public void writeChunk(byte[] bytes) throws IOException {
        write(Frames.join(
                (Integer.toHexString(bytes.length) + "\r\n").getBytes(StandardCharsets.US_ASCII),
                bytes,
                new byte[] {'\r', '\n'}));
    }

    /** Ends a chunked body. */
    public void endChunks() throws IOException {
        write("0\r\n\r\n");
    }

    /** Sends nothing more, and still reads. */
    public void endOutput() throws IOException {
        socket.shutdownOutput();
    }

    public Headers readHeaders() throws IOException {
        String start = readLine();
        Map<String, String> fields = new TreeMap<>();
        for (String line = readLine(); !line.isEmpty(); line = readLine()) {
            int colon = line.indexOf(':');
            if (colon < 0) {
                throw new IOException("a header line has no colon: " + line);
            }
            fields.put(
                    line.substring(0, colon).toLowerCase(Locale.ROOT),
                    line.substring(colon + 1).strip());
        }
        return new Headers(start, fields);
    }

    /** What follows the headers. Ends where the body does. */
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

    /** Reads a response to its end, after any {@code 100 Continue}. */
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
                throw new EOFException("the connection ended" + (line.isEmpty() ? "" : " after \"" + line + '"'));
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
            throw new EOFException("the connection ended within a chunk");
        }
        return bytes;
    }

    /** Closes the connection. A body that is not complete then has no proper end at the other side. */
    @Override
    public void close() throws IOException {
        socket.close();
    }
}
