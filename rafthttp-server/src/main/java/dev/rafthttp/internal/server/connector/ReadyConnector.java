package dev.rafthttp.internal.server.connector;

import dev.rafthttp.internal.jetty.ReadyEndPoint;
import dev.rafthttp.internal.util.LimitedExecutor;
import java.io.Closeable;
import java.io.IOException;
import java.nio.channels.SelectableChannel;
import java.nio.channels.SelectionKey;
import java.nio.channels.SocketChannel;
import java.util.concurrent.Executor;
import java.util.concurrent.locks.ReentrantLock;
import org.eclipse.jetty.io.Connection;
import org.eclipse.jetty.io.ManagedSelector;
import org.eclipse.jetty.io.SelectorManager;
import org.eclipse.jetty.io.SocketChannelEndPoint;
import org.eclipse.jetty.server.ConnectionFactory;
import org.eclipse.jetty.server.Server;
import org.eclipse.jetty.server.ServerConnector;
import org.eclipse.jetty.util.thread.Invocable;
import org.eclipse.jetty.util.thread.Invocable.InvocationType;
import org.eclipse.jetty.util.thread.Scheduler;
import org.eclipse.jetty.util.thread.TryExecutor;

/**
 * Jetty's connector with one acceptor and one selector, whose connections are {@link ReadyEndPoint}s. A few threads at a
 * time prepare new connections, read the heads of requests, and clean up after closed connections.
 *
 * <p>Jetty gives each of these tasks to the pool at once. If an unauthenticated client opens or loses a thousand connections together, or
 * sends a byte on each, the selector starts up to 200 threads for them, and the messages of all members wait until it has
 * done so. {@link ConnectionLimiter#before} gives the requests to the pool when their heads are complete.
 */
public final class ReadyConnector extends ServerConnector {
    /**
     * How many connections may wait to be accepted. One more loses a second, until TCP tries again. Java's 50 are too few when
     * an unauthenticated client opens many, or when all members of a large cluster dial at the same moment.
     */
    public static final int BACKLOG = 1024;

    /** A task takes about ten microseconds, so these threads serve tens of thousands of connections per second. */
    private static final int CONNECTION_THREADS = 4;

    /** Held by the thread that accepts connections while it waits for one. */
    private final ReentrantLock accepting = new ReentrantLock();

    public ReadyConnector(Server server, ConnectionFactory... connections) {
        super(server, new Threads(server.getThreadPool()), null, null, 1, 1, connections);
        setAcceptQueueSize(BACKLOG);
    }

    /** The connector's executor. When a request has ended, Jetty gives it the connection, to read the next head. */
    private record Threads(Executor pool, Executor few) implements TryExecutor {
        Threads(Executor pool) {
            this(pool, new LimitedExecutor(pool, CONNECTION_THREADS));
        }

        @Override
        public void execute(Runnable task) {
            (task instanceof Connection ? few : pool).execute(task);
        }

        /** Without this, Jetty would start a thread outside of the pool for each read that fails. */
        @Override
        public boolean tryExecute(Runnable task) {
            return pool instanceof TryExecutor reserved && reserved.tryExecute(task);
        }
    }

    /** Called by the constructor of the superclass. */
    @Override
    protected SelectorManager newSelectorManager(Executor executor, Scheduler scheduler, int selectors) {
        Executor pool = ((Threads) executor).pool();
        Executor few = ((Threads) executor).few();
        return new ServerConnectorManager(pool, scheduler, selectors) {
            @Override
            protected void execute(Runnable task) {
                // Tasks for connections can be closed. The other tasks are the selectors, which run until the end.
                (task instanceof Closeable ? few : pool).execute(task);
            }

            @Override
            protected SocketChannelEndPoint newEndPoint(
                    SelectableChannel channel, ManagedSelector selector, SelectionKey key) {
                ReadyEndPoint endPoint = new HeadsByFew((SocketChannel) channel, selector, key, scheduler, few);
                endPoint.setIdleTimeout(getIdleTimeout());
                return endPoint;
            }
        };
    }

    @Override
    public void accept(int acceptor) throws IOException {
        accepting.lock();
        try {
            super.accept(acceptor);
        } finally {
            accepting.unlock();
        }
    }

    /**
     * Stops listening. When this returns, nobody can connect any more, and the port is free. The system keeps a closed
     * socket open until no thread waits in it, and so this waits until the acceptor has left.
     */
    @Override
    public void close() {
        super.close();
        accepting.lock();
        try {
            // Only to have waited.
        } finally {
            accepting.unlock();
        }
    }

    /** A connection whose bytes are read by few threads, except where its reader does not block. */
    private static final class HeadsByFew extends ReadyEndPoint {
        private final Executor few;

        HeadsByFew(
                SocketChannel channel, ManagedSelector selector, SelectionKey key, Scheduler scheduler, Executor few) {
            super(channel, selector, key, scheduler);
            this.few = few;
        }

        /** The reader of a body, a stream's for example, does not block, and runs on the selector's thread. */
        @Override
        public Runnable onSelected() {
            Runnable task = super.onSelected();
            return task == null || Invocable.getInvocationType(task) != InvocationType.BLOCKING
                    ? task
                    : Invocable.from(InvocationType.NON_BLOCKING, () -> few.execute(task));
        }
    }
}
