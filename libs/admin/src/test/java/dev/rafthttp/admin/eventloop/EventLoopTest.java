package dev.rafthttp.admin.eventloop;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;
import static org.awaitility.Awaitility.await;

import dev.rafthttp.ClusterId;
import dev.rafthttp.Lane;
import dev.rafthttp.MemberId;
import dev.rafthttp.RaftCallback;
import dev.rafthttp.internal.server.TransportInternals;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.raftpb.MessageType;
import dev.rafthttp.spi.PeerEvent;
import dev.rafthttp.spi.PeerListener;
import dev.rafthttp.transport.JettyRaftTransport;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.SocketAddress;
import java.net.UnixDomainSocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.Channels;
import java.nio.channels.SocketChannel;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.LinkedBlockingQueue;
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
import org.junit.jupiter.api.io.TempDir;

class EventLoopTest {
    private static final String OK = "HTTP/1.1 200 OK";
    private static final InetSocketAddress ANY_PORT = new InetSocketAddress(InetAddress.getLoopbackAddress(), 0);

    private final QueuedThreadPool pool = new QueuedThreadPool();
    private final EventLoop loop = new EventLoop(pool);
    private final List<Server> servers = new ArrayList<>();
    private final CountDownLatch blocking = new CountDownLatch(1);
    private final CountDownLatch unblock = new CountDownLatch(1);

    @BeforeEach
    void start() throws Exception {
        pool.start();
    }

    @AfterEach
    void stop() throws Exception {
        unblock.countDown();
        for (Server server : servers) {
            server.stop();
        }
        pool.stop();
    }

    private EventLoopConnector serve(SocketAddress address) throws Exception {
        Server server = new Server(pool);
        servers.add(server);
        server.setHandler(new Handler.Abstract() {
            @Override
            public boolean handle(Request request, Response response, Callback callback) throws InterruptedException {
                if (Request.getPathInContext(request).equals("/block")) {
                    blocking.countDown();
                    unblock.await();
                }
                callback.succeeded();
                return true;
            }
        });
        EventLoopConnector connector = new EventLoopConnector(server, loop, pool, new HttpConnectionFactory());
        connector.bind(address);
        server.addConnector(connector);
        server.start();
        return connector;
    }

    private static SocketChannel connect(EventLoopConnector connector) throws IOException {
        return SocketChannel.open(connector.getTransport().getLocalAddress());
    }

    private static void send(SocketChannel client, String path) throws IOException {
        client.write(US_ASCII.encode("GET " + path + " HTTP/1.1\r\nHost: localhost\r\n\r\n"));
    }

    /** Sends a GET and returns the status line. The response has no body and arrives in one read. */
    private static String get(SocketChannel client) throws IOException {
        send(client, "/");
        return new BufferedReader(new InputStreamReader(Channels.newInputStream(client), US_ASCII)).readLine();
    }

    private Thread loopThread() throws Exception {
        return CompletableFuture.supplyAsync(Thread::currentThread, loop).get(30, SECONDS);
    }

    @Test
    void shouldServeUnixSocketWhileAnotherHandlerBlocks(@TempDir Path directory) throws Exception {
        try (SocketChannel blocked = connect(serve(ANY_PORT));
                SocketChannel local = connect(serve(UnixDomainSocketAddress.of(directory.resolve("s"))))) {
            Thread before = loopThread();
            send(blocked, "/block");
            blocking.await();

            assertThat(get(local)).isEqualTo(OK);
            assertThat(loopThread()).isEqualTo(before);
        }
    }

    @Test
    void shouldReleasePortAndCloseOnlyOwnConnectionsWhenConnectorStops() throws Exception {
        EventLoopConnector stopping = serve(ANY_PORT);
        int port = stopping.getLocalPort();
        try (SocketChannel ofStopping = connect(stopping);
                SocketChannel ofOther = connect(serve(ANY_PORT))) {
            assertThat(get(ofStopping)).isEqualTo(OK);

            stopping.getServer().stop();

            new ServerSocket(port, 1, InetAddress.getLoopbackAddress()).close();
            assertThat(ofStopping.read(ByteBuffer.allocate(1))).isEqualTo(-1);
            assertThat(get(ofOther)).isEqualTo(OK);
        }
    }

    @Test
    void shouldCloseConnectionsAcceptedDuringStop() throws Exception {
        serve(ANY_PORT);
        for (int race = 0; race < 50; race++) {
            EventLoopConnector stopping = serve(ANY_PORT);
            try (SocketChannel late = connect(stopping)) {
                stopping.getServer().stop();

                assertThat(isClosedByServer(late)).isTrue();
            }
        }
    }

    private static boolean isClosedByServer(SocketChannel client) {
        try {
            return client.read(ByteBuffer.allocate(1)) < 0;
        } catch (IOException reset) {
            return true;
        }
    }

    @Test
    void shouldRestartAfterLastConnectorStops() throws Exception {
        serve(ANY_PORT).getServer().stop();
        await().until(() -> pool.getBusyThreads() == 0);

        try (SocketChannel client = connect(serve(ANY_PORT))) {
            assertThat(get(client)).isEqualTo(OK);
        }
    }

    @Test
    void shouldRejectDeferredTaskOutsideEventLoop() {
        assertThat(EventLoop.isCurrent()).isFalse();
        assertThatIllegalStateException().isThrownBy(() -> EventLoop.defer(() -> {}));
    }

    private record Write(Thread thread, int messages) {}

    @Test
    void shouldCoalesceSendsFromLoopThreadIntoOneWrite() throws Exception {
        MemberId to = new MemberId(2);
        BlockingQueue<Write> writes = new LinkedBlockingQueue<>();
        PeerListener counting = new PeerListener() {
            @Override
            public void onEvent(PeerEvent event) {}

            @Override
            public void sent(Lane lane, MessageType type, int messages, long bytes) {
                writes.add(new Write(Thread.currentThread(), messages));
            }
        };
        try (JettyRaftTransport sender = member(1).listener(peer -> counting).build(any -> RaftCallback.ACCEPTED);
                JettyRaftTransport receiver = member(2).build(any -> RaftCallback.ACCEPTED)) {
            sender.start();
            receiver.start();
            receiver.addPeer(new MemberId(1), sender.urls());
            sender.addPeer(to, receiver.urls());
            await().until(() ->
                    sender.status().peers().get(0).lanes().get(Lane.MESSAGE).attached());
            Message response = Message.newBuilder()
                    .setType(MessageType.MsgAppResp)
                    .setFrom(1)
                    .setTo(2)
                    .build();

            // Retry, because the timer thread occasionally holds the lane. In that case, the write runs on the timer
            // thread rather than on the event loop.
            await().untilAsserted(() -> {
                writes.clear();
                loop.execute(() -> {
                    for (int i = 0; i < 100; i++) {
                        sender.send(response);
                    }
                });
                assertThat(writes.poll(30, SECONDS)).isEqualTo(new Write(loopThread(), 100));
            });
        }
    }

    private JettyRaftTransport.Builder member(long id) {
        JettyRaftTransport.Builder builder =
                JettyRaftTransport.builder(new MemberId(id), new ClusterId(1)).listen("127.0.0.1", 0);
        ((TransportInternals.Builder) builder).connectors(loop);
        return builder;
    }
}
