package dev.rafthttp.internal.jetty;

import java.nio.channels.SelectionKey;
import java.nio.channels.SocketChannel;
import java.util.concurrent.Executor;
import org.eclipse.jetty.io.EndPoint;
import org.eclipse.jetty.io.ManagedSelector;
import org.eclipse.jetty.io.SelectorManager;

/** Replaces the selector and the endpoints that Jetty would create for an HTTP client. */
public interface SelectorFactory {
    /** Returns the executor for the selector manager, given the client's. */
    Executor executor(Executor pool);

    ManagedSelector newSelector(SelectorManager manager, int id);

    EndPoint newEndPoint(SelectorManager manager, SocketChannel channel, ManagedSelector selector, SelectionKey key);
}
