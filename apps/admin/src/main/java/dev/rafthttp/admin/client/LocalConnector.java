package dev.rafthttp.admin.client;

import java.io.IOException;
import java.net.ConnectException;
import java.net.InetSocketAddress;
import java.net.StandardSocketOptions;
import java.nio.channels.SelectableChannel;
import java.nio.channels.SocketChannel;
import java.util.Optional;
import org.eclipse.jetty.io.ClientConnector;
import org.eclipse.jetty.io.SelectorManager;

/**
 * A Jetty connector that rejects TCP self-connections. If a client repeatedly connects to a local port on which nothing
 * is listening, the kernel eventually picks that port as the source port and the socket connects to itself (RFC 9293,
 * section 3.5). This connector resets such a connection so that the server can bind the port when it restarts.
 */
final class LocalConnector extends ClientConnector {
    /** @param trusted the CAs for {@code https} servers; empty to use the JVM's trust store */
    public LocalConnector(Optional<TrustedCa> trusted) {
        trusted.map(TrustedCa::newSslContextFactory).ifPresent(this::setSslContextFactory);
    }

    @Override
    protected SelectorManager newSelectorManager() {
        return new ClientSelectorManager(getExecutor(), getScheduler(), getSelectors()) {
            @Override
            protected boolean doFinishConnect(SelectableChannel channel) throws IOException {
                SocketChannel socket = (SocketChannel) channel;
                boolean connected = socket.finishConnect();
                if (connected
                        && socket.getLocalAddress() instanceof InetSocketAddress local
                        && local.equals(socket.getRemoteAddress())) {
                    socket.setOption(StandardSocketOptions.SO_LINGER, 0);
                    throw new ConnectException("Connection refused");
                }
                return connected;
            }
        };
    }
}
