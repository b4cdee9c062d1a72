package dev.rafthttp.internal.http;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.rafthttp.internal.jetty.FallbackPool;
import dev.rafthttp.testkit.LogLines;
import dev.rafthttp.testkit.RawConnection;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.URI;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.eclipse.jetty.io.EndPoint;
import org.eclipse.jetty.server.Handler;
import org.eclipse.jetty.server.HttpConnectionFactory;
import org.eclipse.jetty.server.Request;
import org.eclipse.jetty.server.Response;
import org.eclipse.jetty.server.Server;
import org.eclipse.jetty.util.Callback;
import org.eclipse.jetty.util.thread.QueuedThreadPool;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class FairConnectorTest {
    static final InetSocketAddress ANY_PORT = new InetSocketAddress("127.0.0.1", 0);

    private final QueuedThreadPool pool = new FallbackPool("server");
    private final Server server = new Server(pool);
    private final UnauthenticatedExecutor unauthenticated = new UnauthenticatedExecutor(pool);
    private final List<RawConnection> clients = new ArrayList<>();
    private final AtomicInteger blocked = new AtomicInteger();
    private final CountDownLatch unblock = new CountDownLatch(1);
    private final BlockingQueue<Callback> pending = new LinkedBlockingQueue<>();

    @BeforeEach
    void start() throws Exception {
        server.setHandler(new Handler.Abstract() {
            @Override
            public boolean handle(Request request, Response response, Callback callback) throws InterruptedException {
                String path = Request.getPathInContext(request);
                if (path.contains("/member")) {
                    authenticate(request);
                }
                if (path.contains("/block")) {
                    blocked.incrementAndGet();
                    unblock.await();
                }
                if (path.contains("/async")) {
                    pending.add(callback);
                } else {
                    callback.succeeded();
                }
                return true;
            }
        });
        server.start();
    }

    @AfterEach
    void stop() throws Exception {
        unblock.countDown();
        clients.forEach(RawConnection::close);
        server.stop();
    }

    @Test
    void shouldServeMemberWhileUnauthenticatedClientsOccupyAllTheirThreads() throws Exception {
        FairConnector connector = serve();
        RawConnection member = connect(connector);
        assertThat(member.send(get("/member")).status()).isEqualTo(200);

        List<RawConnection> others = Stream.generate(() -> connect(connector).send(get("/block")))
                .limit(20)
                .toList();

        assertServedBesideBlockedThreads(member);
        unblock.countDown();
        assertThat(others).extracting(RawConnection::status).containsOnly(200);
    }

    @Test
    void shouldLimitThreadsForRequestsPipelinedBehindAsynchronousResponses() throws Exception {
        FairConnector connector = serve();
        RawConnection member = connect(connector);
        assertThat(member.send(get("/member")).status()).isEqualTo(200);
        for (int i = 0; i < 20; i++) {
            connect(connector).send(get("/async") + get("/block"));
        }
        await().until(() -> pending.size() == 20);

        pending.forEach(Callback::succeeded);

        assertServedBesideBlockedThreads(member);
    }

    private void assertServedBesideBlockedThreads(RawConnection member) {
        await().until(() -> blocked.get() >= UnauthenticatedExecutor.THREADS);
        for (int i = 0; i < 20; i++) {
            assertThat(member.send(get("/")).status()).isEqualTo(200);
        }
        assertThat(blocked).hasValue(UnauthenticatedExecutor.THREADS);
    }

    @Test
    void shouldServeNewClientsWhileMembersBlockInTheirFirstRequests() throws Exception {
        FairConnector connector = serve();
        for (int i = 0; i < 5; i++) {
            connect(connector).send(get("/member/block"));
        }
        await().until(() -> blocked.get() == 5);

        assertThat(connect(connector).send(get("/")).status()).isEqualTo(200);
    }

    @Test
    void shouldServePipelinedRequestsThatSpanManyTurns() throws Exception {
        RawConnection client = connect(serve()).send(get("/").repeat(500));

        assertThat(Stream.generate(client::status).limit(500)).containsOnly(200);
    }

    @Test
    void shouldReleasePortAndCloseOnlyOwnConnectionsWhenStopped() throws Exception {
        FairConnector stopping = serve();
        int port = stopping.getLocalPort();
        RawConnection ofStopping = connect(stopping);
        RawConnection ofOther = connect(serve());
        assertThat(ofStopping.send(get("/")).status()).isEqualTo(200);

        stopping.stop();

        new ServerSocket(port, 1, ANY_PORT.getAddress()).close();
        assertThat(ofStopping.isClosedByPeer()).isTrue();
        assertThat(ofOther.send(get("/")).status()).isEqualTo(200);
    }

    @Test
    void shouldAcceptAgainAfterFailure() throws Exception {
        AtomicBoolean hasFailed = new AtomicBoolean();
        try (LogLines log = LogLines.named(FairConnector.class.getName())) {
            FairConnector connector = serve(
                    new FairConnector(
                            server, pool, unauthenticated, MemberAddresses.none(), new HttpConnectionFactory()) {
                        @Override
                        protected void acceptNext() throws IOException {
                            if (!hasFailed.getAndSet(true)) {
                                throw new IOException("no descriptors");
                            }
                            super.acceptNext();
                        }
                    });

            assertThat(connect(connector).send(get("/")).status()).isEqualTo(200);
            assertThat(log.texts()).containsExactly("cannot accept a connection: no descriptors; retrying in 1 s");
        }
    }

    static void authenticate(Request request) {
        EndPoint endPoint = request.getConnectionMetaData().getConnection().getEndPoint();
        ((AcceptedEndPoint) ConnectionLimiter.outermost(endPoint)).authenticated();
    }

    private FairConnector serve() throws Exception {
        return serve(
                new FairConnector(server, pool, unauthenticated, MemberAddresses.none(), new HttpConnectionFactory()));
    }

    private FairConnector serve(FairConnector connector) throws Exception {
        connector.bind(ANY_PORT);
        server.addConnector(connector);
        connector.start();
        return connector;
    }

    private RawConnection connect(FairConnector connector) {
        RawConnection client = RawConnection.to(URI.create("http://127.0.0.1:" + connector.getLocalPort()));
        clients.add(client);
        return client;
    }

    private static String get(String path) {
        return "GET " + path + " HTTP/1.1\nHost: localhost\n\n";
    }
}
