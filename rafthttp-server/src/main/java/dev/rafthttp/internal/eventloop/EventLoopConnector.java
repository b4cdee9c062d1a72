package dev.rafthttp.internal.eventloop;

import static java.util.Objects.requireNonNull;

import dev.rafthttp.internal.jetty.LoopEndPoint;
import dev.rafthttp.internal.jetty.LoopSelector;
import dev.rafthttp.internal.util.RateLimitedLogger;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.net.StandardProtocolFamily;
import java.net.StandardSocketOptions;
import java.net.UnixDomainSocketAddress;
import java.net.UnknownHostException;
import java.nio.channels.ClosedChannelException;
import java.nio.channels.SelectionKey;
import java.nio.channels.Selector;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import org.eclipse.jetty.io.EndPoint;
import org.eclipse.jetty.io.ManagedSelector;
import org.eclipse.jetty.server.AbstractConnector;
import org.eclipse.jetty.server.ConnectionFactory;
import org.eclipse.jetty.server.Server;
import org.eclipse.jetty.util.IO;
import org.eclipse.jetty.util.thread.Invocable;
import org.eclipse.jetty.util.thread.Invocable.InvocationType;
import org.jspecify.annotations.Nullable;

/**
 * A Jetty connector for one TCP address or Unix socket, whose connections an {@link EventLoop} serves. It is bound,
 * added to its server, and started, in this order and once. Stopping it closes its connections, frees the address, and
 * waits for the loop, so the loop's own thread must not do that.
 *
 * <p>Starting it wraps the server's error handler, to avoid a race in Jetty by which a malformed request can corrupt
 * the input of other connections. Set the error handler before that.
 */
public final class EventLoopConnector extends AbstractConnector {
    /** Connections that may wait to be accepted. With Java's 50, a burst would lose a second to TCP's retries. */
    private static final int BACKLOG = 1024;

    private final RateLimitedLogger log = new RateLimitedLogger(EventLoopConnector.class);
    private final EventLoop loop;
    private volatile int sendBufferBytes;
    private volatile @Nullable ServerSocketChannel listener;
    private volatile @Nullable LoopSelector selector;

    /**
     * Creates a connector.
     *
     * @param executor runs what may block, such as handlers. Usually the server's thread pool
     */
    public EventLoopConnector(Server server, EventLoop loop, Executor executor, ConnectionFactory... factories) {
        super(server, LoopSelector.pinning(executor), null, null, 0, factories);
        this.loop = loop;
    }

    /** Sets {@code SO_SNDBUF} of the connections, in bytes. By default, or with 0, the system chooses. */
    public void setSendBufferBytes(int bytes) {
        sendBufferBytes = bytes;
    }

    /**
     * Takes an address. Connections wait until the connector starts.
     *
     * @param address with port 0, a free port is taken. The file of a Unix socket is never deleted
     * @throws IOException with the system's reason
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
        listener = channel;
    }

    /** The TCP port that {@link #bind} has taken. */
    public int getLocalPort() {
        return getTransport().socket().getLocalPort();
    }

    @Override
    public ServerSocketChannel getTransport() {
        return requireNonNull(listener, "the connector is not bound");
    }

    /** Stops listening, also if the connector never started. Open connections go on. Does not block. */
    public void unbind() {
        IO.close(listener);
        LoopSelector running = selector;
        if (running != null) {
            // The JDK closes a registered socket at the next select.
            running.execute(() -> {});
        }
    }

    @Override
    protected void doStart() throws Exception {
        Acceptor acceptor = new Acceptor(getTransport());
        MalformedRequestGuard.addTo(this);
        super.doStart();
        LoopSelector running = loop.acquire();
        selector = running;
        running.submit(acceptor);
    }

    @Override
    protected void doStop() throws Exception {
        unbind();
        LoopSelector running = selector;
        if (running != null) {
            selector = null;
            CountDownLatch closed = new CountDownLatch(1);
            // The first update follows the registration of all accepted sockets, the last one a select that frees them.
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
        throw new UnsupportedOperationException("the loop accepts, so there is no acceptor thread");
    }

    EndPoint newEndPoint(SocketChannel channel, ManagedSelector managed, SelectionKey key) {
        EndPoint endPoint = new Accepted(channel, managed, key);
        endPoint.setIdleTimeout(getIdleTimeout());
        return endPoint;
    }

    /** The listening socket, as the selector sees it. */
    private final class Acceptor implements ManagedSelector.Selectable, ManagedSelector.SelectorUpdate {
        private final ServerSocketChannel channel;

        Acceptor(ServerSocketChannel channel) {
            this.channel = channel;
        }

        @Override
        public void update(Selector keys) {
            try {
                channel.register(keys, SelectionKey.OP_ACCEPT, this);
            } catch (ClosedChannelException unbound) {
                LOG.debug("{} was unbound before it accepted a connection", EventLoopConnector.this, unbound);
            }
        }

        /** Accepts one connection per select, so that a flood of them does not delay the open ones. */
        @Override
        public @Nullable Runnable onSelected() {
            SocketChannel accepted = null;
            try {
                accepted = channel.accept();
                if (accepted != null) {
                    loop.register(configured(accepted), EventLoopConnector.this);
                }
            } catch (IOException e) {
                IO.close(accepted);
                if (channel.isOpen()) {
                    log.warn("cannot accept a connection: {}", e.getMessage());
                }
            }
            return null;
        }

        private SocketChannel configured(SocketChannel accepted) throws IOException {
            accepted.configureBlocking(false);
            if (accepted.supportedOptions().contains(StandardSocketOptions.TCP_NODELAY)) {
                accepted.setOption(StandardSocketOptions.TCP_NODELAY, true);
            }
            return sendBufferBytes == 0
                    ? accepted
                    : accepted.setOption(StandardSocketOptions.SO_SNDBUF, sendBufferBytes);
        }

        @Override
        public void updateKey() {
            // The interest never changes.
        }

        @Override
        public void replaceKey(SelectionKey key) {
            // No key is kept.
        }
    }

    /** A connection of this connector. */
    private final class Accepted extends LoopEndPoint {
        Accepted(SocketChannel channel, ManagedSelector managed, SelectionKey key) {
            super(channel, managed, key, EventLoopConnector.this.getScheduler());
        }

        EventLoopConnector owner() {
            return EventLoopConnector.this;
        }

        @Override
        public @Nullable Runnable onSelected() {
            Runnable task = super.onSelected();
            if (task == null || Invocable.getInvocationType(task) == InvocationType.NON_BLOCKING) {
                return task;
            }
            try {
                getExecutor().execute(task);
            } catch (RejectedExecutionException e) {
                close(e);
            }
            return null;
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
