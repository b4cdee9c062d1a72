package dev.rafthttp.internal.client.connector;

import dev.rafthttp.MemberId;
import dev.rafthttp.internal.jetty.LoopEndPoint;
import dev.rafthttp.internal.jetty.LoopSelector;
import dev.rafthttp.internal.util.SelfConnection;
import java.io.IOException;
import java.net.SocketAddress;
import java.nio.channels.ClosedChannelException;
import java.nio.channels.SelectableChannel;
import java.nio.channels.SelectionKey;
import java.nio.channels.SocketChannel;
import java.security.cert.X509Certificate;
import java.util.Collection;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BiConsumer;
import javax.net.ssl.SSLException;
import org.eclipse.jetty.client.Destination;
import org.eclipse.jetty.client.Origin;
import org.eclipse.jetty.io.ClientConnectionFactory;
import org.eclipse.jetty.io.ClientConnector;
import org.eclipse.jetty.io.Connection;
import org.eclipse.jetty.io.EndPoint;
import org.eclipse.jetty.io.ManagedSelector;
import org.eclipse.jetty.io.SelectorManager;
import org.eclipse.jetty.io.ssl.SslConnection;
import org.eclipse.jetty.io.ssl.SslHandshakeListener;
import org.eclipse.jetty.util.BufferUtil;
import org.eclipse.jetty.util.IO;
import org.eclipse.jetty.util.ssl.SslContextFactory;
import org.jspecify.annotations.Nullable;

/**
 * A connector that closes all of its sockets when it stops. Jetty leaks sockets that are still connecting: they are
 * queued for a stopped selector and remain open until garbage collected.
 */
final class PeerConnector extends ClientConnector {

    private final Set<SelectableChannel> open = ConcurrentHashMap.newKeySet();
    private final Set<EndPoint> connections = ConcurrentHashMap.newKeySet();

    private final BiConsumer<MemberId, X509Certificate> certificateListener;
    private volatile boolean stopped;

    /** @param certificateListener receives the member's certificate after each handshake */
    PeerConnector(BiConsumer<MemberId, X509Certificate> certificateListener) {

        this.certificateListener = certificateListener;
    }

    @Override
    protected void configure(SelectableChannel channel) throws IOException {
        super.configure(channel);
        open.add(channel);
        if (stopped) {
            IO.close(channel);
            throw new ClosedChannelException();
        }
    }

    @Override
    protected SslContextFactory.Client newSslContextFactory() {
        return new LazyTls();
    }

    @Override
    public ClientConnectionFactory newSslClientConnectionFactory(
            SslContextFactory.Client tls, ClientConnectionFactory plain) {
        if (tls instanceof LazyTls lazy) {
            lazy.initialize();
        }
        ClientConnectionFactory factory = super.newSslClientConnectionFactory(tls, plain);
        return (endPoint, context) -> {
            Connection connection = factory.newConnection(endPoint, context);
            if (connection instanceof SslConnection tlsConnection
                    && context.get(Destination.CONTEXT_KEY) instanceof Destination destination) {
                tlsConnection.addHandshakeListener(new CertificateRecorder(destination.getOrigin()));
            }
            return connection;
        };
    }

    /** Records the certificate presented by the dialed member. */
    private final class CertificateRecorder implements SslHandshakeListener {
        private final Origin origin;

        CertificateRecorder(Origin origin) {
            this.origin = origin;
        }

        @Override
        public void handshakeSucceeded(Event event) throws SSLException {
            if (origin.getTag() instanceof ClientTls.Certificates certificates) {
                certificateListener.accept(certificates.peer(), (X509Certificate)
                        event.getSSLEngine().getSession().getPeerCertificates()[0]);
            }
        }
    }

    /**
     * Starts the TLS handshake on a connection that has not sent a request yet. Jetty opens a connection for each
     * queued request. If another connection becomes available first, the request uses that one, and the new connection
     * sits idle in the pool.
     *
     * <p>WIRE: etcd logs a warning for every connection that is closed before its handshake.
     */
    private static void startHandshakeIfIdle(SslConnection tls) {
        if (tls.getBytesOut() == 0) {
            EndPoint endPoint = tls.getSslEndPoint();
            try {
                // An empty flush only triggers the handshake, which Jetty's normal read path then completes.
                endPoint.flush(BufferUtil.EMPTY_BUFFER);
            } catch (IOException e) {
                endPoint.close(e);
            }
        }
    }

    /**
     * Stops tracking a socket that failed to connect. This is the only hook that is called for every failure. If there
     * is no route to the host, for example, the attempt fails before the socket is registered with a selector.
     *
     * @param channel the socket, or null if it could not be created
     */
    @Override
    protected void connectFailed(
            @Nullable SelectableChannel channel,
            SocketAddress address,
            Throwable failure,
            Map<String, Object> context) {
        if (channel != null) {
            open.remove(channel);
        }
        super.connectFailed(channel, address, failure, context);
    }

    /** Returns the number of open or connecting sockets. */
    int sockets() {
        return open.size();
    }

    /** Returns the open connections. */
    Collection<EndPoint> connections() {
        return connections;
    }

    @Override
    protected SelectorManager newSelectorManager() {

        return new ClientSelectorManager(LoopSelector.pinning(getExecutor()), getScheduler(), getSelectors()) {

            @Override
            protected ManagedSelector newSelector(int id) {
                return new LoopSelector(this, id);
            }

            @Override
            protected EndPoint newEndPoint(SelectableChannel channel, ManagedSelector selector, SelectionKey key) {
                EndPoint endPoint =
                        new LoopEndPoint((SocketChannel) channel, selector, key, getScheduler(), getExecutor());
                endPoint.setIdleTimeout(getIdleTimeout().toMillis());
                return endPoint;
            }

            @Override
            protected boolean doFinishConnect(SelectableChannel channel) throws IOException {
                return SelfConnection.finishConnect((SocketChannel) channel);
            }

            @Override
            public void connectionOpened(Connection connection, @Nullable Object context) {
                // Jetty assigns the connection to a queued request, if there is one.
                super.connectionOpened(connection, context);
                if (connection instanceof SslConnection tls) {
                    startHandshakeIfIdle(tls);
                }
            }

            @Override
            protected void endPointOpened(EndPoint endPoint) {
                connections.add(endPoint);
                super.endPointOpened(endPoint);
            }

            @Override
            protected void endPointClosed(EndPoint endPoint) {
                super.endPointClosed(endPoint);
                connections.remove(endPoint);
                open.remove(endPoint.getTransport());
            }
        };
    }

    @Override
    protected void doStop() throws Exception {
        try {
            super.doStop();
        } finally {
            stopped = true;
            open.forEach(IO::close);
        }
    }
}
