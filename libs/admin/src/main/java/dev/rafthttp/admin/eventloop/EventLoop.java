package dev.rafthttp.admin.eventloop;

import dev.rafthttp.internal.http.ConnectorFactory;
import dev.rafthttp.internal.jetty.SelectorFactory;
import dev.rafthttp.internal.util.EventLoopThread;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.channels.SelectableChannel;
import java.nio.channels.SelectionKey;
import java.nio.channels.SocketChannel;
import java.util.Optional;
import java.util.concurrent.Executor;
import org.eclipse.jetty.io.Connection;
import org.eclipse.jetty.io.EndPoint;
import org.eclipse.jetty.io.ManagedSelector;
import org.eclipse.jetty.io.SelectorManager;
import org.eclipse.jetty.server.HttpConfiguration;
import org.eclipse.jetty.server.Server;
import org.eclipse.jetty.util.thread.ScheduledExecutorScheduler;

/**
 * One selector thread shared by any number of {@linkplain EventLoopConnector connectors}, even if they belong to
 * different Jetty servers. An application that forwards messages between its own port and the transport's port can
 * serve both with one loop, which avoids waking a second thread.
 *
 * <p>The thread runs while at least one connector is started; the loop itself has no lifecycle. It relies on the Jetty
 * behavior listed in docs/design/jetty.md. Thread-safe.
 */
public final class EventLoop implements Executor, ConnectorFactory {
    /** Gives an HTTP client a selector of its own that follows the rules of an event loop. */
    public static final SelectorFactory CLIENT_SELECTORS = new ClientSelectors();

    private final Manager manager;

    /** Guarded by this. */
    private int connectors;

    /** @param executor provides the selector thread, and further threads to open and close connections */
    public EventLoop(Executor executor) {
        manager = new Manager(executor);
    }

    /**
     * Returns whether the current thread is an event loop, a client's selector, or in a turn of reading a body.
     */
    public static boolean isCurrent() {
        return EventLoopThread.isCurrent();
    }

    /**
     * Defers a task until the current thread has read from all ready connections, so that any output triggered by those
     * reads can be combined into one write.
     *
     * @param task the task, which must not block
     * @throws IllegalStateException if {@link #isCurrent} returns false
     */
    public static void defer(Runnable task) {
        EventLoopThread.defer(task);
    }

    /**
     * Runs a task on the loop thread, between two selects. The task is dropped if no connector is running.
     *
     * @param task must not block
     */
    @Override
    public void execute(Runnable task) {
        LoopSelector selector = manager.getBean(LoopSelector.class);
        if (selector != null) {
            selector.execute(task);
        }
    }

    @Override
    public EventLoopConnector bind(Server server, HttpConfiguration http, InetSocketAddress address)
            throws IOException {
        EventLoopConnector connector =
                new EventLoopConnector(server, this, server.getThreadPool(), FieldLimit.newConnectionFactory(http));
        connector.bind(address);
        return connector;
    }

    /** With the {@link FieldLimit}, a connection occupies only tens of kilobytes. */
    @Override
    public int heapBytesPerConnection() {
        return 128 << 10;
    }

    @Override
    public Optional<SelectorFactory> clientSelectors() {
        return Optional.of(CLIENT_SELECTORS);
    }

    /** Registers a connector and returns the selector. Starts the selector if this is the first connector. */
    synchronized LoopSelector acquire() throws Exception {
        if (connectors == 0) {
            manager.start();
        }
        connectors++;
        return manager.getBean(LoopSelector.class);
    }

    synchronized void release() throws Exception {
        if (--connectors == 0) {
            manager.stop();
        }
    }

    void register(SocketChannel accepted, EventLoopConnector owner) {
        manager.accept(accepted, owner);
    }

    private static final class ClientSelectors implements SelectorFactory {
        @Override
        public Executor executor(Executor pool) {
            return LoopSelector.pinning(pool);
        }

        @Override
        public ManagedSelector newSelector(SelectorManager manager, int id) {
            return new LoopSelector(manager, id);
        }

        @Override
        public EndPoint newEndPoint(
                SelectorManager manager, SocketChannel channel, ManagedSelector selector, SelectionKey key) {
            return new LoopEndPoint(channel, selector, key, manager.getScheduler(), manager.getExecutor());
        }
    }

    /** Delegates the creation of each connection to the connector that accepted it. */
    private static final class Manager extends SelectorManager {
        Manager(Executor executor) {
            // Jetty uses the scheduler only for connect timeouts. This selector never opens outgoing connections, so
            // the scheduler does not need to be started.
            super(LoopSelector.pinning(executor), new ScheduledExecutorScheduler(), 1);
        }

        @Override
        protected ManagedSelector newSelector(int id) {
            return new LoopSelector(this, id);
        }

        @Override
        protected EndPoint newEndPoint(SelectableChannel channel, ManagedSelector selector, SelectionKey key) {
            return ((EventLoopConnector) key.attachment()).newEndPoint((SocketChannel) channel, selector, key);
        }

        @Override
        public Connection newConnection(SelectableChannel channel, EndPoint endPoint, Object owner) {
            EventLoopConnector connector = (EventLoopConnector) owner;
            return connector.getDefaultConnectionFactory().newConnection(connector, endPoint);
        }
    }
}
