package dev.rafthttp.internal.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.rafthttp.ClusterId;
import dev.rafthttp.MemberId;
import dev.rafthttp.StreamType;
import dev.rafthttp.fixture.RecordingCallback;
import dev.rafthttp.fixture.TestConfig;
import dev.rafthttp.internal.config.TransportConfig;
import dev.rafthttp.internal.http.HttpConnections;
import dev.rafthttp.internal.http.MemberAddresses;
import dev.rafthttp.internal.jetty.TransportRuntime;
import dev.rafthttp.internal.node.RelayHooks;
import dev.rafthttp.internal.server.DialingPeer.Request;
import dev.rafthttp.testkit.FreeUrls;
import dev.rafthttp.testkit.OsErrors;
import java.io.UncheckedIOException;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.URI;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.eclipse.jetty.ee11.servlet.ServletContextHandler;
import org.eclipse.jetty.server.Server;
import org.eclipse.jetty.server.ServerConnector;
import org.eclipse.jetty.util.thread.QueuedThreadPool;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class RaftHttpServerTest {
    private static final TransportConfig CONFIG = TestConfig.withLongTimeouts(new MemberId(1), new ClusterId(0xcafe))
            .closeTimeout(Duration.ofSeconds(2))
            .build();

    private final TransportRuntime runtime =
            new TransportRuntime(CONFIG, new RecordingCallback(), List.of(), RelayHooks.NONE);
    private final QueuedThreadPool threads = (QueuedThreadPool) runtime.threads();
    private final ReceivingMember member = new ReceivingMember(builder -> builder.closeTimeout(Duration.ofSeconds(2)));

    @BeforeEach
    void start() {
        runtime.start();
    }

    @AfterEach
    void close() {
        member.close();
        runtime.close();
    }

    private RaftHttpServer server(InetSocketAddress... addresses) {
        return new RaftHttpServer(
                runtime, HttpConnections.DEFAULT, member.servlets(), MemberAddresses.none(), List.of(addresses));
    }

    private static InetSocketAddress free() {
        return new InetSocketAddress("127.0.0.1", 0);
    }

    @Test
    void shouldListenOnAllAddressesAndReportPorts() throws Exception {
        try (RaftHttpServer server = server(free(), free())) {
            server.bind();
            server.start();

            assertThat(server.urls()).hasSize(2).doesNotHaveDuplicates();
            for (URI url : server.urls()) {
                assertThat(url.getHost()).isEqualTo("127.0.0.1");
                new Socket(url.getHost(), url.getPort()).close();
            }
        }
    }

    @Test
    void shouldStartNoThreadsWithoutAddresses() {
        try (RaftHttpServer server = server()) {
            int before = threads.getBusyThreads();
            server.bind();
            server.start();

            assertThat(server.urls()).isEmpty();
            assertThat(threads.getBusyThreads()).isEqualTo(before);
        }
    }

    @Test
    void shouldReleaseAllAddressesWhenOneIsInUse() throws Exception {
        int port = FreeUrls.next().getPort();
        try (ServerSocket taken = new ServerSocket()) {
            taken.bind(free());
            InetSocketAddress first = new InetSocketAddress("127.0.0.1", port);
            InetSocketAddress second = new InetSocketAddress("127.0.0.1", taken.getLocalPort());
            RaftHttpServer server = server(first, second);

            assertThatThrownBy(server::bind)
                    .isInstanceOf(UncheckedIOException.class)
                    .hasMessage("cannot listen on 127.0.0.1:" + taken.getLocalPort() + ": " + OsErrors.addressInUse());

            assertThat(server.urls()).isEmpty();
            new ServerSocket(port, 1, first.getAddress()).close();
        }
    }

    @Test
    void shouldReportAddressWhenHostIsUnknown() {
        RaftHttpServer server = server(InetSocketAddress.createUnresolved("no-such-host.invalid", 1));

        assertThatThrownBy(server::bind)
                .isInstanceOf(UncheckedIOException.class)
                .hasMessageContaining("no-such-host.invalid:1");
    }

    @Test
    void shouldAbortStreamsOnClose() throws Exception {
        DialingPeer peer = DialingPeer.onStream(member, StreamType.MESSAGE);
        member.close();
        assertThat(peer.isAborted()).isTrue();
        peer.close();
    }

    @Test
    void shouldCloseWhileRaftBlocksStreamsAndPosts() throws Exception {
        member.raft.backpressure().holdWhen(message -> true);
        Frames frames = new Frames(StreamType.MESSAGE);
        Frames apps = new Frames(StreamType.MSGAPP);
        byte[] body = frames.message(1).toByteArray();
        try (DialingPeer messages = DialingPeer.onStream(member, StreamType.MESSAGE);
                DialingPeer msgApps = DialingPeer.onStream(member, StreamType.MSGAPP);
                DialingPeer post = new DialingPeer(member.url())) {
            messages.sendChunk(frames.of(frames.message(1)));
            msgApps.sendChunk(apps.of(apps.message(1)));
            post.send(Request.post(body.length).bytes());
            post.send(body);
            await().until(() -> member.raft.backpressure().held() == 3);

            CompletableFuture<Void> closed = CompletableFuture.runAsync(member::closeServer);

            assertThat(messages.isAborted()).isTrue();
            assertThat(msgApps.isAborted()).isTrue();
            closed.get(1, TimeUnit.MINUTES);
        }
    }

    @Test
    void shouldServeFromApplicationServer() throws Exception {
        Server jetty = new Server();
        ServerConnector connector = new ServerConnector(jetty);
        jetty.addConnector(connector);
        ServletContextHandler context = new ServletContextHandler("/");
        member.servlets().addRaftPathsTo(context);
        jetty.setHandler(context);
        jetty.start();
        try {
            URI url = URI.create("http://127.0.0.1:" + connector.getLocalPort());
            Frames frames = new Frames(StreamType.MSGAPP);
            try (DialingPeer peer = new DialingPeer(url)) {
                peer.send(Request.stream(StreamType.MSGAPP).bytes());
                assertThat(peer.readHeaders().status()).isEqualTo(100);
                assertThat(peer.readHeaders().status()).isEqualTo(200);
                peer.sendChunk(frames.of(frames.message(1)));
                peer.readAcksUpTo(1);
            }
        } finally {
            jetty.stop();
        }
    }

    @Test
    void shouldAllowRepeatedClose() {
        RaftHttpServer server = server(free());
        server.bind();
        server.start();
        server.close();
        server.close();
        assertThat(server.urls()).isEmpty();
    }
}
