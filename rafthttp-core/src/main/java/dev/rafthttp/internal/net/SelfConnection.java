package dev.rafthttp.internal.net;

import java.io.IOException;
import java.net.ConnectException;
import java.net.InetSocketAddress;
import java.net.StandardSocketOptions;
import java.nio.channels.SocketChannel;

/**
 * Detects TCP self-connections. If a process repeatedly dials a closed local port, the kernel eventually picks that
 * port as the source, and the socket connects to itself (simultaneous open, RFC 9293, section 3.5). This prevents the
 * server from binding the port when it restarts. Go's dialer has the same check.
 */
public final class SelfConnection {
    private SelfConnection() {}

    /**
     * Like {@link SocketChannel#finishConnect}, but rejects a self-connection.
     *
     * @throws ConnectException if the socket has connected to itself. Closing it then frees the port immediately
     */
    public static boolean finishConnect(SocketChannel socket) throws IOException {
        boolean connected = socket.finishConnect();
        if (connected
                && socket.getLocalAddress() instanceof InetSocketAddress own
                && own.equals(socket.getRemoteAddress())) {
            // Reset the connection on close. Otherwise, the port would remain in TIME_WAIT for a minute.
            socket.setOption(StandardSocketOptions.SO_LINGER, 0);
            throw new ConnectException("Connection refused");
        }
        return connected;
    }
}
