package dev.rafthttp.admin.eventloop;

import static java.util.Objects.requireNonNull;

import dev.rafthttp.internal.http.MalformedRequestGuard;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.net.StandardProtocolFamily;
import java.net.StandardSocketOptions;
import java.net.UnixDomainSocketAddress;
import java.net.UnknownHostException;
import java.nio.channels.SelectionKey;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Executor;
import org.eclipse.jetty.io.EndPoint;
import org.eclipse.jetty.io.ManagedSelector;
import org.eclipse.jetty.server.AbstractNetworkConnector;
import org.eclipse.jetty.server.ConnectionFactory;
import org.eclipse.jetty.server.Server;
import org.eclipse.jetty.util.IO;
import org.jspecify.annotations.Nullable;

/**
 * A Jetty connector for one TCP address or Unix socket, served by an {@link EventLoop}. Bind the connector, add it to
 * its server, and then start it once. Stopping the connector closes its connections, releases the address and waits for
 * the loop, so it must not be stopped from the loop thread.
 *
 * <p>Set the server's error handler before starting the connector, because the connector wraps that handler in a {@link
 * MalformedRequestGuard}.
 */
public final class EventLoopConnector extends AbstractNetworkConnector {
    /**
     * The accept backlog. With Java's default of 50, a burst of connections would be delayed by a second while dropped
     * SYNs are retransmitted.
     */
    private static final int BACKLOG = 1024;

    private final EventLoop loop;
    private volatile int sendBufferBytes;
    private volatile int localPort = -1;
    private volatile @Nullable ServerSocketChannel listener;
    private volatile @Nullable LoopSelector selector;

    /** @param executor runs handlers and other blocking work; usually the server's thread pool */
    public EventLoopConnector(Server server, EventLoop loop, Executor executor, ConnectionFactory... factories) {
        super(server, LoopSelector.pinning(executor), null, null, 0, factories);
        this.loop = loop;
    }

    /** Sets {@code SO_SNDBUF} for accepted connections. Defaults to 0, which uses the operating system's default. */
    public void setSendBufferBytes(int bytes) {
        sendBufferBytes = bytes;
    }

    /**
     * Binds the address. Connections wait in the backlog until the connector starts.
     *
     * @param address port 0 selects a free port. The connector never deletes the file of a Unix socket
     */
    public void bind(SocketAddress address) throws IOException {
        if (address instanceof InetSocketAddress inet && inet.isUnresolved()) {
            throw new UnknownHostException("unknown host");
        }
        boolean isUnix = address instanceof UnixDomainSocketAddress;
        ServerSocketChannel channel =
                isUnix ? ServerSocketChannel.open(StandardProtocolFamily.UNIX) : ServerSocketChannel.open();
        try {
            if (!isUnix) {
                channel.setOption(StandardSocketOptions.SO_REUSEADDR, true);
            }
            channel.bind(address, BACKLOG).configureBlocking(false);
        } catch (IOException | RuntimeException e) {
            IO.close(channel);
            throw e;
        }
        localPort = isUnix ? -1 : channel.socket().getLocalPort();
        listener = channel;
    }

    /** Returns the bound TCP port, or -1 for a Unix socket. */
    @Override
    public int getLocalPort() {
        return localPort;
    }

    @Override
    public boolean isOpen() {
        ServerSocketChannel channel = listener;
        return channel != null && channel.isOpen();
    }

    @Override
    public ServerSocketChannel getTransport() {
        return requireNonNull(listener, "the connector is not bound");
    }

    /**
     * Closes the listening socket, even if the connector never started. Open connections are unaffected. Does not
     * block.
     */
    @Override
    public void close() {
        IO.close(listener);
        LoopSelector running = selector;
        if (running != null) {
            // Wake up the selector, because the JDK does not close a registered socket until the next select.
            running.execute(() -> {});
        }
    }

    @Override
    protected void doStart() throws Exception {
        Acceptor acceptor = new Acceptor(getTransport(), getScheduler(), this::acceptOne);
        MalformedRequestGuard.addTo(this);
        super.doStart();
        LoopSelector running = loop.acquire();
        selector = running;
        // Health checks find the selector among the beans. The loop manages its lifecycle.
        addBean(running, false);
        running.submit(acceptor);
    }

    @Override
    protected void doStop() throws Exception {
        close();
        LoopSelector running = selector;
        if (running != null) {
            selector = null;
            removeBean(running);
            CountDownLatch closed = new CountDownLatch(1);
            // Queue the cleanup behind the pending registrations, so that it sees every accepted socket. Count down the
            // latch only after the next select, which is when the JDK releases the closed sockets.
            running.execute(() -> running.submit(keys -> {
                running.execute(closed::countDown);
                keys.keys().forEach(this::closeIfOwn);
            }));
            try {
                closed.await();
            } finally {
                loop.release();
            }
        }
        super.doStop();
    }

    private void closeIfOwn(SelectionKey key) {
        if (equals(key.attachment())) {
            IO.close(key.channel());
        } else if (key.attachment() instanceof Accepted accepted && equals(accepted.owner())) {
            IO.close(accepted.getConnection());
        }
    }

    @Override
    protected void accept(int acceptorId) {
        throw new UnsupportedOperationException("connections are accepted by the event loop");
    }

    EndPoint newEndPoint(SocketChannel channel, ManagedSelector managed, SelectionKey key) {
        EndPoint endPoint = new Accepted(channel, managed, key);
        endPoint.setIdleTimeout(getIdleTimeout());
        return endPoint;
    }

    private void acceptOne() throws IOException {
        SocketChannel accepted = getTransport().accept();
        if (accepted == null) {
            return;
        }
        try {
            accepted.configureBlocking(false);
            if (accepted.supportedOptions().contains(StandardSocketOptions.TCP_NODELAY)) {
                accepted.setOption(StandardSocketOptions.TCP_NODELAY, true);
            }
            if (sendBufferBytes != 0) {
                accepted.setOption(StandardSocketOptions.SO_SNDBUF, sendBufferBytes);
            }
            loop.register(accepted, this);
        } catch (IOException e) {
            // Some systems reject socket options after a connection reset. Do not rethrow the exception, because any
            // client could then pause the acceptor by resetting its connection.
            LOG.debug("failed to configure {}", accepted, e);
            IO.close(accepted);
        }
    }

    /** An accepted socket that notifies this connector when it opens and closes. */
    private final class Accepted extends LoopEndPoint {
        Accepted(SocketChannel channel, ManagedSelector managed, SelectionKey key) {
            super(channel, managed, key, EventLoopConnector.this.getScheduler(), getExecutor());
        }

        EventLoopConnector owner() {
            return EventLoopConnector.this;
        }

        @Override
        public void onOpen() {
            onEndPointOpened(this);
            super.onOpen();
        }

        @Override
        public void onClose(Throwable cause) {
            onEndPointClosed(this);
            super.onClose(cause);
        }
    }
}
