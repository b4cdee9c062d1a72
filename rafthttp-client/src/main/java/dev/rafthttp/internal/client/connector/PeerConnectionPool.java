package dev.rafthttp.internal.client.connector;

import java.util.Collections;
import java.util.Set;
import java.util.WeakHashMap;
import org.eclipse.jetty.client.Connection;
import org.eclipse.jetty.client.Destination;
import org.eclipse.jetty.client.DuplexConnectionPool;

/** A connection pool that can close a connection after its current exchange instead of reusing it. Thread-safe. */
final class PeerConnectionPool extends DuplexConnectionPool {
    /** Static, because a response does not lead to its pool. Weak, because a failed connection is never released. */
    private static final Set<Connection> CLOSING =
            Collections.synchronizedSet(Collections.newSetFromMap(new WeakHashMap<>()));

    PeerConnectionPool(Destination destination) {
        super(destination, destination.getHttpClient().getMaxConnectionsPerDestination());
    }

    static void closeOnRelease(Connection connection) {
        CLOSING.add(connection);
    }

    @Override
    public boolean release(Connection connection) {
        return !CLOSING.remove(connection) && super.release(connection);
    }
}
