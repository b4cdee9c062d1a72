package dev.rafthttp.internal.http;

import dev.rafthttp.internal.jetty.SelectorFactory;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.Optional;
import org.eclipse.jetty.server.AbstractNetworkConnector;
import org.eclipse.jetty.server.HttpConfiguration;
import org.eclipse.jetty.server.Server;

/** Decides how a transport's sockets are served. The default is Jetty's own connectors. */
public interface ConnectorFactory {
    ConnectorFactory DEFAULT = DefaultConnector::bind;

    /**
     * Binds an HTTP/1.1 connector, which installs a {@link MalformedRequestGuard} when it starts. Connections wait in
     * the backlog until then. Closing the connector releases the address, even if it never started.
     */
    AbstractNetworkConnector bind(Server server, HttpConfiguration http, InetSocketAddress address) throws IOException;

    /**
     * Returns the heap size that each accepted connection requires. Jetty limits only the size of a request's headers
     * and trailers, and 8 KiB of tiny fields occupy about 250 KiB. The default therefore keeps connections within the
     * half of the heap that is outside the memory budget.
     */
    default int heapBytesPerConnection() {
        return 1 << 20;
    }

    /** Returns the selectors for the transport's client, or empty for Jetty's own. */
    default Optional<SelectorFactory> clientSelectors() {
        return Optional.empty();
    }
}
