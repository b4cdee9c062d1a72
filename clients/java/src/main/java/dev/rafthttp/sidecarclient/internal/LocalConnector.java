package dev.rafthttp.sidecarclient.internal;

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
 * Jetty's connector between a node and its sidecar, which redial each other on one machine. While nobody listens, the
 * system sooner or later picks the dialled port as the source port, and TCP connects the socket to itself (RFC 9293,
 * 3.5). This connector resets such a connection, so that the port's owner can start again.
 */
public final class LocalConnector extends ClientConnector {
    /** @param trusted the CAs of {@code https} servers; empty for those that the JVM trusts */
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
