package dev.rafthttp.bench.writes;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.StandardSocketOptions;
import java.net.URI;
import java.nio.ByteBuffer;
import java.nio.channels.SocketChannel;
import java.nio.charset.StandardCharsets;

/**
 * Writes one key through a store of {@code examples/}, over a connection of its own. An HTTP client of Java's would take as much
 * CPU time as the store, which has to share the cores with it.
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

    /** @param size of the value, in bytes */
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
            // The rest of an error's body would be taken for the next response.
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
        while (!isWhole()) {
            if (socket.read(response) < 0) {
                throw new IOException("the store has closed the connection after: " + text());
            }
        }
    }

    /** The store responds with the value that it has written. */
    private boolean isWhole() throws IOException {
        String text = text();
        int headers = text.indexOf(END_OF_HEADERS);
        if (headers >= 0 && !text.startsWith(OK)) {
            throw new IOException("the store rejected the write: " + text);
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
