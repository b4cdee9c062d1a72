package dev.rafthttp.internal.util;

import java.io.IOException;
import java.net.ConnectException;
import java.net.InetSocketAddress;
import java.net.StandardSocketOptions;
import java.nio.channels.SocketChannel;

/**
 * Keeps a socket from being connected to itself. That happens to a process that dials a port of its own machine at which
 * nobody listens: sooner or later the system gives a socket that very port, and TCP connects it (simultaneous open, RFC
 * 9293, 3.5). The port is then taken, and its owner cannot start again. Go's dialer checks the same.
 */
public final class SelfConnection {
    private SelfConnection() {}

    /**
     * As {@link SocketChannel#finishConnect}.
     *
     * @throws ConnectException also if the socket has reached itself. The caller closes it, which frees the port at once
     */
    public static boolean finishConnect(SocketChannel socket) throws IOException {
        boolean connected = socket.finishConnect();
        if (connected
                && socket.getLocalAddress() instanceof InetSocketAddress own
                && own.equals(socket.getRemoteAddress())) {
            // Without a reset, the port would stay taken for a minute.
            socket.setOption(StandardSocketOptions.SO_LINGER, 0);
            throw new ConnectException("Connection refused");
        }
        return connected;
    }
}
