package dev.rafthttp.bench.writes;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.StandardSocketOptions;
import java.net.URI;
import java.nio.ByteBuffer;
import java.nio.channels.SocketChannel;
import java.nio.charset.StandardCharsets;

/**
 * A minimal HTTP client that writes over a dedicated connection. A general-purpose Java client would
 * use as much CPU as the store under test.
 */
final class HttpWriter implements Writer, AutoCloseable {
    private static final int HEADER_BYTES = 4_096;
    private static final String OK = "HTTP/1.1 200";
    private static final String END_OF_HEADERS = "\r\n\r\n";

    private final String authority;
    private final InetSocketAddress address;
    private final ByteBuffer repeatedRequest;
    private final ByteBuffer response;
    private final int size;
    private SocketChannel socket;

    /**
     * @param key the key that {@link #write()} overwrites
     * @param size the size of that key's value in bytes, and the limit for other values
     */
    HttpWriter(URI store, String key, int size) throws IOException {
        this.size = size;
        authority = store.getAuthority();
        repeatedRequest = request(key, "x".repeat(size));
        response = ByteBuffer.allocate(HEADER_BYTES + size);
        address = new InetSocketAddress(store.getHost(), store.getPort());
        socket = connect(address);
    }

    private ByteBuffer request(String key, String value) {
        String headers = "PUT /kv/" + key + " HTTP/1.1\r\nHost: " + authority + "\r\nContent-Length: " + value.length();
        return ByteBuffer.wrap((headers + END_OF_HEADERS + value).getBytes(StandardCharsets.US_ASCII));
    }

    private static SocketChannel connect(InetSocketAddress address) throws IOException {
        return SocketChannel.open(address).setOption(StandardSocketOptions.TCP_NODELAY, true);
    }

    @Override
    public void write() throws IOException {
        send(repeatedRequest.rewind(), size);
    }

    /** Writes an ASCII value and waits for the acknowledgement. */
    void write(String key, String value) throws IOException {
        send(request(key, value), value.length());
    }

    private void send(ByteBuffer request, int valueBytes) throws IOException {
        if (!socket.isOpen()) {
            socket = connect(address);
        }
        try {
            exchange(request, valueBytes);
        } catch (IOException e) {
            // Close the socket. Otherwise, the unread body of the error response would be parsed as the next response.
            socket.close();
            throw e;
        }
    }

    private void exchange(ByteBuffer request, int valueBytes) throws IOException {
        while (request.hasRemaining()) {
            socket.write(request);
        }
        response.clear();
        while (!isComplete(valueBytes)) {
            if (socket.read(response) < 0) {
                throw new IOException("store closed the connection; partial response: " + text());
            }
        }
    }

    /** Returns whether the response is complete. The store echoes the value, so the body size is known. */
    private boolean isComplete(int valueBytes) throws IOException {
        String text = text();
        int headers = text.indexOf(END_OF_HEADERS);
        if (headers >= 0 && !text.startsWith(OK)) {
            throw new IOException("store rejected the write: " + text);
        }
        return headers >= 0 && text.length() == headers + END_OF_HEADERS.length() + valueBytes;
    }

    private String text() {
        return new String(response.array(), 0, response.position(), StandardCharsets.US_ASCII);
    }

    @Override
    public void close() throws IOException {
        socket.close();
    }
}
