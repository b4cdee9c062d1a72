package dev.rafthttp.bench.writes;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.StandardSocketOptions;
import java.net.URI;
import java.nio.ByteBuffer;
import java.nio.channels.SocketChannel;
import java.nio.charset.StandardCharsets;

/**
 * A minimal HTTP client that repeatedly writes one key over a dedicated connection. A general-purpose Java client would
 * use as much CPU as the store under test.
 */
final class HttpWriter implements Writer, AutoCloseable {
    private static final int HEADER_BYTES = 4_096;
    private static final String OK = "HTTP/1.1 200";
    private static final String END_OF_HEADERS = "\r\n\r\n";

    private final InetSocketAddress address;
    private final ByteBuffer request;
    private final ByteBuffer response;
    private final int size;
    private SocketChannel socket;

    /** @param size the value size in bytes */
    HttpWriter(URI store, String key, int size) throws IOException {
        this.size = size;
        String headers =
                "PUT /kv/" + key + " HTTP/1.1\r\nHost: " + store.getAuthority() + "\r\nContent-Length: " + size;
        request = ByteBuffer.wrap((headers + END_OF_HEADERS + "x".repeat(size)).getBytes(StandardCharsets.US_ASCII));
        response = ByteBuffer.allocate(HEADER_BYTES + size);
        address = new InetSocketAddress(store.getHost(), store.getPort());
        socket = connect(address);
    }

    private static SocketChannel connect(InetSocketAddress address) throws IOException {
        return SocketChannel.open(address).setOption(StandardSocketOptions.TCP_NODELAY, true);
    }

    @Override
    public void write() throws IOException {
        if (!socket.isOpen()) {
            socket = connect(address);
        }
        try {
            exchange();
        } catch (IOException e) {
            // Close the socket. Otherwise, the unread body of the error response would be parsed as the next response.
            socket.close();
            throw e;
        }
    }

    private void exchange() throws IOException {
        request.rewind();
        while (request.hasRemaining()) {
            socket.write(request);
        }
        response.clear();
        while (!isComplete()) {
            if (socket.read(response) < 0) {
                throw new IOException("store closed the connection; partial response: " + text());
            }
        }
    }

    /** Returns whether the response is complete. The store echoes the value, so the body size is known. */
    private boolean isComplete() throws IOException {
        String text = text();
        int headers = text.indexOf(END_OF_HEADERS);
        if (headers >= 0 && !text.startsWith(OK)) {
            throw new IOException("store rejected the write: " + text);
        }
        return headers >= 0 && text.length() == headers + END_OF_HEADERS.length() + size;
    }

    private String text() {
        return new String(response.array(), 0, response.position(), StandardCharsets.US_ASCII);
    }

    @Override
    public void close() throws IOException {
        socket.close();
    }
}
