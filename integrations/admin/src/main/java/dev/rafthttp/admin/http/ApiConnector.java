package dev.rafthttp.admin.http;

import dev.rafthttp.internal.http.FairConnector;
import dev.rafthttp.internal.http.MemberAddresses;
import dev.rafthttp.internal.http.UnauthenticatedExecutor;
import java.io.IOException;
import java.net.StandardProtocolFamily;
import java.net.StandardSocketOptions;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.util.concurrent.Executor;
import org.eclipse.jetty.server.ConnectionFactory;
import org.eclipse.jetty.server.Server;
import org.eclipse.jetty.util.IO;
import org.jspecify.annotations.Nullable;

/**
 * The API's connector, which can listen on a Unix socket instead of a TCP port. Jetty's connector for Unix sockets
 * cannot bind before it starts, which {@link UnixSocketFile} requires.
 */
final class ApiConnector extends FairConnector {
    private volatile @Nullable ServerSocketChannel unixSocket;

    ApiConnector(
            Server server, Executor authenticated, UnauthenticatedExecutor unauthenticated, ConnectionFactory http) {
        super(server, authenticated, unauthenticated, MemberAddresses.none(), http);
    }

    /** Binds a Unix socket. The connector never deletes its file. */
    void bind(UnixDomainSocketAddress address) throws IOException {
        ServerSocketChannel channel = ServerSocketChannel.open(StandardProtocolFamily.UNIX);
        try {
            unixSocket = channel.bind(address, getAcceptQueueSize());
        } catch (IOException | RuntimeException e) {
            IO.close(channel);
            throw e;
        }
    }

    @Override
    public void open() throws IOException {
        if (unixSocket == null) {
            super.open();
        }
    }

    @Override
    public boolean isOpen() {
        ServerSocketChannel listener = unixSocket;
        return listener == null ? super.isOpen() : listener.isOpen();
    }

    @Override
    protected void acceptNext() throws IOException {
        ServerSocketChannel listener = unixSocket;
        if (listener == null) {
            super.acceptNext();
            return;
        }
        SocketChannel accepted = listener.accept();
        try {
            accepted.setOption(StandardSocketOptions.SO_SNDBUF, getAcceptedSendBufferSize());
            getSelectorManager().accept(accepted.configureBlocking(false));
        } catch (IOException e) {
            // Some systems reject socket options once the client has disconnected, which must not pause the acceptor.
            LOG.debug("failed to configure {}", accepted, e);
            IO.close(accepted);
        }
    }

    @Override
    public void close() {
        IO.close(unixSocket);
        super.close();
    }
}
