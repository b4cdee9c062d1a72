package dev.rafthttp.internal.eventloop;

import dev.rafthttp.internal.jetty.LoopSelector;
import dev.rafthttp.internal.util.EventLoopThread;
import java.nio.channels.SelectableChannel;
import java.nio.channels.SelectionKey;
import java.nio.channels.SocketChannel;
import java.util.concurrent.Executor;
import org.eclipse.jetty.io.Connection;
import org.eclipse.jetty.io.EndPoint;
import org.eclipse.jetty.io.ManagedSelector;
import org.eclipse.jetty.io.SelectorManager;
import org.eclipse.jetty.util.thread.ScheduledExecutorScheduler;

/**
 * One selector thread that serves any number of {@linkplain EventLoopConnector connectors}, of any Jetty servers. A
 * program that forwards messages between its own port and the transport's gives both the same loop, and then wakes up
 * once for whatever has arrived at either.
 *
 * <p>The loop has a thread while at least one of its connectors runs, so it needs neither starting nor closing.
 * Thread-safe.
 */
public final class EventLoop implements Executor {
    private final Manager manager;

    /** Guarded by this. */
    private int connectors;

    /**
     * Creates a loop.
     *
     * @param executor gives one thread to the selector, and needs others to open and close connections
     */
    public EventLoop(Executor executor) {
        manager = new Manager(executor);
    }

    /**
     * Whether the current thread is that of a loop, or the selector with which a transport reads what it has dialed.
     */
    public static boolean isCurrent() {
        return EventLoopThread.isCurrent();
    }

    /**
     * Postpones a task until the current thread has read all connections that are ready. A write that is postponed like
     * this carries everything that those reads have brought.
     *
     * @param task must not block
     * @throws IllegalStateException unless {@link #isCurrent}
     */
    public static void defer(Runnable task) {
        EventLoopThread.defer(task);
    }

    /**
     * Runs a task on the loop's thread, between two selects. It is dropped if no connector runs by then.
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

    /** Counts a connector that starts, and returns the running selector. */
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

    /** Leaves each connection to the connector that has accepted it. */
    private static final class Manager extends SelectorManager {
        Manager(Executor executor) {
            // The scheduler would time connects, of which there are none. It is never started.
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
