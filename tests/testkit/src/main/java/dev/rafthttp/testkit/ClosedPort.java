package dev.rafthttp.testkit;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.util.List;

/** A loopback port that refuses connections for as long as this process runs. */
public final class ClosedPort {
    // The client end of an open connection occupies the port without listening on it. Binding alone is not enough,
    // because macOS then ignores connection attempts instead of refusing them.
    private static final List<SocketChannel> ENDS = connect();

    /** The port's URL, of the form {@code http://127.0.0.1:PORT}. */
    public static final URI URL =
            URI.create("http://127.0.0.1:" + ENDS.get(0).socket().getLocalPort());

    private ClosedPort() {}

    private static List<SocketChannel> connect() {
        InetSocketAddress ephemeral = new InetSocketAddress(InetAddress.getLoopbackAddress(), 0);
        try (ServerSocketChannel listener = ServerSocketChannel.open().bind(ephemeral)) {
            SocketChannel client = SocketChannel.open().bind(ephemeral);
            client.connect(listener.getLocalAddress());
            return List.of(client, listener.accept());
        } catch (IOException e) {
            throw new UncheckedIOException("cannot reserve a loopback port", e);
        }
    }
}
