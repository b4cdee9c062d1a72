package dev.rafthttp.sidecarclient.internal;

import dev.rafthttp.internal.util.SelfConnection;
import java.io.IOException;
import java.nio.channels.SelectableChannel;
import java.nio.channels.SocketChannel;
import org.eclipse.jetty.io.ClientConnector;
import org.eclipse.jetty.io.SelectorManager;

/** Jetty's connector between a node and its sidecar. It never {@linkplain SelfConnection takes the port} of the other. */
public final class LocalConnector extends ClientConnector {
    /** Makes a connector; its client starts it. */
    public LocalConnector() {}

    @Override
    protected SelectorManager newSelectorManager() {
        return new ClientSelectorManager(getExecutor(), getScheduler(), getSelectors()) {
            @Override
            protected boolean doFinishConnect(SelectableChannel channel) throws IOException {
                return SelfConnection.finishConnect((SocketChannel) channel);
            }
        };
    }
}
