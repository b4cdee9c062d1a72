package dev.rafthttp.internal.http;

import dev.rafthttp.internal.concurrent.FatalErrors;
import dev.rafthttp.internal.log.RateLimitedLogger;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.UnknownHostException;
import java.nio.channels.ClosedChannelException;
import java.nio.channels.SelectionKey;
import java.nio.channels.SocketChannel;
import java.time.Duration;
import java.util.concurrent.Executor;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.ReentrantLock;
import org.eclipse.jetty.io.Connection;
import org.eclipse.jetty.io.ManagedSelector;
import org.eclipse.jetty.io.SelectorManager;
import org.eclipse.jetty.io.SocketChannelEndPoint;
import org.eclipse.jetty.server.ConnectionFactory;
import org.eclipse.jetty.server.Server;
import org.eclipse.jetty.server.ServerConnector;
import org.eclipse.jetty.util.thread.Scheduler;

/**
 * Jetty's connector with one selector, whose connections take turns; see {@link AcceptedEndPoint}. It accepts on a
 * separate thread, which can wait during a flood, or after a failure such as running out of file descriptors.
 *
 * <p>Set the server's error handler before starting the connector, which wraps it in a {@link MalformedRequestGuard}.
 */
public class FairConnector extends ServerConnector {
    /** With Java's default backlog of 50, a burst of connections would wait a second for retransmitted SYNs. */
    private static final int BACKLOG = 1024;

    /** The pause after a failed accept, which would otherwise fail again at once. Jetty and Netty use the same. */
    private static final Duration ACCEPT_PAUSE = Duration.ofSeconds(1);

    private final RateLimitedLogger log = new RateLimitedLogger(FairConnector.class);
    private final Lock accepting = new ReentrantLock();
    private final Executor authenticated;
    private final UnauthenticatedExecutor unauthenticated;
    private final MemberAddresses members;

    /** @param authenticated serves the connections that a {@link ConnectionLimiter} has assigned to an owner */
    public FairConnector(
            Server server,
            Executor authenticated,
            UnauthenticatedExecutor unauthenticated,
            MemberAddresses members,
            ConnectionFactory http) {
        super(server, task -> dispatch(task, server.getThreadPool()), null, null, 1, 1, http);
        this.authenticated = authenticated;
        this.unauthenticated = unauthenticated;
        this.members = members;
        setAcceptQueueSize(BACKLOG);
    }

    /** After an asynchronous response, Jetty submits the connection itself as the task that reads the next request. */
    private static void dispatch(Runnable task, Executor pool) {
        if (task instanceof Connection connection) {
            AcceptedEndPoint.executorOf(connection.getEndPoint(), pool).execute(task);
        } else {
            pool.execute(task);
        }
    }

    /**
     * Binds the address. Connections wait in the backlog until the connector starts. Closing the connector releases the
     * address, even if it never started.
     */
    public void bind(InetSocketAddress address) throws IOException {
        if (address.isUnresolved()) {
            throw new UnknownHostException("unknown host");
        }
        setHost(address.getAddress().getHostAddress());
        setPort(address.getPort());
        try {
            open();
        } catch (IOException e) {
            // Jetty's message names only the address, and the cause names the reason.
            throw e.getCause() instanceof IOException cause ? cause : e;
        }
    }

    @Override
    protected void doStart() throws Exception {
        MalformedRequestGuard.addTo(this);
        super.doStart();
    }

    @Override
    protected SelectorManager newSelectorManager(Executor executor, Scheduler scheduler, int selectors) {
        return new ServerConnectorManager(executor, scheduler, selectors) {
            // The first task is the selector itself. All later ones open or close a connection.
            @Override
            protected void execute(Runnable task) {
                (this.isStarting() ? executor : unauthenticated.lifecycle()).execute(task);
            }
        };
    }

    @Override
    protected SocketChannelEndPoint newEndPoint(SocketChannel channel, ManagedSelector selector, SelectionKey key) {
        SocketChannelEndPoint endPoint =
                new AcceptedEndPoint(channel, selector, key, getScheduler(), authenticated, unauthenticated, members);
        endPoint.setIdleTimeout(getIdleTimeout());
        return endPoint;
    }

    @Override
    public final void accept(int acceptor) throws IOException {
        accepting.lock();
        try {
            if (!isOpen()) {
                throw new ClosedChannelException();
            }
            acceptNext();
        } finally {
            accepting.unlock();
        }
        try {
            unauthenticated.awaitCapacity();
        } catch (InterruptedException stopping) {
            Thread.currentThread().interrupt();
        }
    }

    /** Waits for a connection, and passes it to the selector. */
    protected void acceptNext() throws IOException {
        super.accept(0);
    }

    /** Returns whether to keep accepting. Jetty would log a stack trace every second, even after {@link #close}. */
    @Override
    protected boolean handleAcceptFailure(Throwable failure) {
        FatalErrors.report(failure);
        if (!isOpen() || !isRunning()) {
            return false;
        }
        log.warn("cannot accept a connection: {}; retrying in {} s", failure.getMessage(), ACCEPT_PAUSE.toSeconds());
        try {
            Thread.sleep(ACCEPT_PAUSE.toMillis());
            return true;
        } catch (InterruptedException stopping) {
            Thread.currentThread().interrupt();
            return false;
        }
    }

    /** Also waits for a blocked {@link #accept} to fail, because the operating system keeps the port until then. */
    @Override
    @SuppressWarnings("LockNotBeforeTry")
    public void close() {
        super.close();
        accepting.lock();
        accepting.unlock();
    }
}
