package dev.rafthttp.internal.client.connector;

import dev.rafthttp.MemberId;
import dev.rafthttp.internal.jetty.TurnLimitedEndPoint;
import dev.rafthttp.internal.net.SelfConnection;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.nio.channels.ClosedChannelException;
import java.nio.channels.SelectableChannel;
import java.nio.channels.SelectionKey;
import java.nio.channels.SocketChannel;
import java.security.cert.X509Certificate;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BiConsumer;
import java.util.function.Predicate;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLException;
import org.eclipse.jetty.client.Destination;
import org.eclipse.jetty.client.Origin;
import org.eclipse.jetty.io.ClientConnectionFactory;
import org.eclipse.jetty.io.ClientConnector;
import org.eclipse.jetty.io.Connection;
import org.eclipse.jetty.io.EndPoint;
import org.eclipse.jetty.io.ManagedSelector;
import org.eclipse.jetty.io.SelectorManager;
import org.eclipse.jetty.io.ssl.SslClientConnectionFactory;
import org.eclipse.jetty.io.ssl.SslConnection;
import org.eclipse.jetty.io.ssl.SslHandshakeListener;
import org.eclipse.jetty.util.BufferUtil;
import org.eclipse.jetty.util.IO;
import org.eclipse.jetty.util.ssl.SslContextFactory;
import org.jspecify.annotations.Nullable;

/**
 * A connector that closes all of its sockets when it stops. Jetty leaks sockets that are still connecting: they are
 * queued for a stopped selector and remain open until garbage collected.
 *
 * <p>It also connects to a host's addresses in a {@link ConnectRace}. Jetty would try them one at a time, and cannot
 * abort a connect.
 *
 * <p>Each socket is a {@link TurnLimitedEndPoint}, so that no response can starve the connections to other servers.
 */
final class PeerConnector extends ClientConnector {
    private static final String ADDRESSES_KEY = PeerConnector.class.getName() + ".addresses";
    private static final String RACE_KEY = ConnectRace.class.getName();

    private final Set<SelectableChannel> open = ConcurrentHashMap.newKeySet();
    private final Map<SelectableChannel, Attempt> racing = new ConcurrentHashMap<>();
    private final Set<EndPoint> connections = ConcurrentHashMap.newKeySet();

    private final BiConsumer<MemberId, X509Certificate> certificateListener;
    private volatile boolean stopped;

    /** @param certificateListener receives the member's certificate after each handshake */
    PeerConnector(BiConsumer<MemberId, X509Certificate> certificateListener) {
        this.certificateListener = certificateListener;
    }

    private record Addresses(List<InetSocketAddress> preferred, List<InetSocketAddress> wrong) {}

    private record Attempt(ConnectRace race, Origin origin) {}

    /** Stores a host's addresses in the context of a new connection, and returns the only one that Jetty should see. */
    static List<InetSocketAddress> race(
            List<InetSocketAddress> preferred, List<InetSocketAddress> wrong, Map<String, Object> context) {
        context.put(ADDRESSES_KEY, new Addresses(preferred, wrong));
        return List.of(preferred.get(0));
    }

    @Override
    public void connect(SocketAddress address, Map<String, Object> context) {
        if (context.remove(ADDRESSES_KEY) instanceof Addresses addresses) {
            new ConnectRace(addresses.preferred(), addresses.wrong(), getScheduler(), new RaceSockets(address, context))
                    .advance();
        } else {
            super.connect(address, context);
        }
    }

    /** The sockets of one race. Each attempt has its own copy of the context, which Jetty modifies. */
    private final class RaceSockets implements ConnectRace.Sockets {
        private final SocketAddress first;
        private final Map<String, Object> context;

        RaceSockets(SocketAddress first, Map<String, Object> context) {
            this.first = first;
            this.context = context;
        }

        @Override
        public void connect(ConnectRace race, SocketAddress address) {
            Map<String, Object> attempt = new ConcurrentHashMap<>(context);
            attempt.put(RACE_KEY, race);
            attempt.put(REMOTE_SOCKET_ADDRESS_CONTEXT_KEY, address);
            PeerConnector.super.connect(address, attempt);
        }

        @Override
        public void close(SelectableChannel loser) {
            discard(loser);
        }

        @Override
        public void fail(Throwable cause) {
            PeerConnector.super.connectFailed(null, first, cause, context);
        }
    }

    /** Fails the connects to some origins that are in progress now, and closes their sockets. */
    void abortConnects(Predicate<Origin> isAborted, Throwable cause) {
        // Copy them first, because a failure may start another connect.
        racing.values().stream()
                .filter(attempt -> isAborted.test(attempt.origin))
                .toList()
                .forEach(attempt -> attempt.race.abort(cause));
    }

    private void discard(SelectableChannel channel) {
        IO.close(channel);
        racing.remove(channel);
        open.remove(channel);
    }

    private static @Nullable ConnectRace raceIn(Object context) {
        return (ConnectRace) ((Map<?, ?>) context).get(RACE_KEY);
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
        SslClientConnectionFactory factory =
                new SslClientConnectionFactory(tls, getByteBufferPool(), getExecutor(), plain) {
                    @Override
                    protected SslConnection newSslConnection(EndPoint socket, SSLEngine engine) {
                        return new BatchingSslConnection(
                                this.getByteBufferPool(), this.getExecutor(), tls, socket, engine);
                    }
                };
        return (endPoint, context) -> {
            Connection connection = factory.newConnection(endPoint, context);
            if (connection instanceof SslConnection tlsConnection
                    && context.get(Destination.CONTEXT_KEY) instanceof Destination destination) {
                tlsConnection.addHandshakeListener(
                        new CertificateRecorder(destination, endPoint.getRemoteSocketAddress()));
            }
            return connection;
        };
    }

    /** Records the certificate presented by the dialed member, or that somebody else's was presented. */
    private final class CertificateRecorder implements SslHandshakeListener {
        private final Destination destination;

        /** Read early, because a closed connection no longer has an address. */
        private final @Nullable SocketAddress remote;

        CertificateRecorder(Destination destination, @Nullable SocketAddress remote) {
            this.destination = destination;
            this.remote = remote;
        }

        @Override
        public void handshakeFailed(Event event, Throwable failure) {
            MemberId member = ClientTls.memberOf(destination.getOrigin());
            if (member != null
                    && remote instanceof InetSocketAddress address
                    && destination.getHttpClient() instanceof AnyHostClient client
                    && ClientTls.isWrongCertificate(failure)) {
                client.addressBook().onWrongCertificate(member, address);
            }
        }

        @Override
        public void handshakeSucceeded(Event event) throws SSLException {
            if (destination.getOrigin().getTag() instanceof ClientTls.Certificates certificates) {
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
            discard(channel);
        }
        ConnectRace race = raceIn(context);
        if (race == null) {
            super.connectFailed(channel, address, failure, context);
        } else {
            race.failed(channel, address, failure);
        }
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
        return new ClientSelectorManager(getExecutor(), getScheduler(), getSelectors()) {
            @Override
            protected EndPoint newEndPoint(SelectableChannel channel, ManagedSelector selector, SelectionKey key) {
                EndPoint endPoint = new TurnLimitedEndPoint(
                        (SocketChannel) channel, selector, key, this.getScheduler(), this.getExecutor());
                endPoint.setIdleTimeout(getIdleTimeout().toMillis());
                return endPoint;
            }

            @Override
            public void connect(SelectableChannel channel, Object context) {
                ConnectRace race = raceIn(context);
                if (race != null) {
                    Destination destination = (Destination) ((Map<?, ?>) context).get(Destination.CONTEXT_KEY);
                    racing.put(
                            channel,
                            new Attempt(
                                    race, Objects.requireNonNull(destination).getOrigin()));
                    if (!race.add(channel)) {
                        discard(channel);
                        return;
                    }
                }
                super.connect(channel, context);
            }

            // Called instead of connect() for a socket that has connected immediately.
            @Override
            public void accept(SelectableChannel channel, Object context) {
                ConnectRace race = raceIn(context);
                if (race == null || race.claim(channel)) {
                    super.accept(channel, context);
                } else {
                    discard(channel);
                }
            }

            @Override
            protected boolean doFinishConnect(SelectableChannel channel) throws IOException {
                // Look up the race first: a loser is closed before it is removed, and then cannot finish connecting.
                Attempt attempt = racing.remove(channel);
                return SelfConnection.finishConnect((SocketChannel) channel)
                        && (attempt == null || attempt.race.claim(channel));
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
            abortConnects(any -> true, new ClosedChannelException());
            super.doStop();
        } finally {
            stopped = true;
            open.forEach(IO::close);
        }
    }
}
