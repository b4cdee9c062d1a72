package dev.rafthttp.transport;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.AppenderBase;
import dev.rafthttp.ClusterId;
import dev.rafthttp.MemberId;
import dev.rafthttp.fixture.RecordingCallback;
import dev.rafthttp.internal.server.RaftHttpServer;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.raftpb.MessageType;
import dev.rafthttp.testkit.ClosedPort;
import dev.rafthttp.testkit.FreeUrls;
import dev.rafthttp.testkit.OsErrors;
import dev.rafthttp.testkit.Timeouts;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.SocketTimeoutException;
import java.net.URI;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.stream.Stream;
import org.eclipse.jetty.util.thread.strategy.AdaptiveExecutionStrategy;
import org.junit.jupiter.api.Test;
import org.slf4j.LoggerFactory;

class JettyRaftTransportTest {
    private static final MemberId ID = new MemberId(1);
    private static final ClusterId CLUSTER = new ClusterId(0xcafe);

    private final RecordingCallback callback = new RecordingCallback();

    private static ServerSocket listening() throws Exception {
        return new ServerSocket(0, 50, InetAddress.getLoopbackAddress());
    }

    private static JettyRaftTransport.Builder builder() {
        return JettyRaftTransport.builder(ID, CLUSTER)
                .unreachableTimeout(Timeouts.LONG)
                .closeTimeout(Duration.ofSeconds(2));
    }

    @Test
    void shouldNotDialWhenAddressIsInUse() throws Exception {
        try (ServerSocket taken = listening();
                ServerSocket peer = listening();
                JettyRaftTransport second =
                        builder().listen("127.0.0.1", taken.getLocalPort()).build(callback)) {
            second.addPeer(new MemberId(2), List.of(URI.create("http://127.0.0.1:" + peer.getLocalPort())));

            assertThatThrownBy(second::start)
                    .isInstanceOf(UncheckedIOException.class)
                    .hasMessage("cannot listen on 127.0.0.1:" + taken.getLocalPort() + ": " + OsErrors.addressInUse());

            // A short timeout is enough, because any connection dialed before the failure would already be in the
            // backlog.
            peer.setSoTimeout(1);
            assertThatThrownBy(peer::accept).isInstanceOf(SocketTimeoutException.class);
        }
    }

    @Test
    void shouldKeepRunningWhenStartedTwice() throws Exception {
        for (JettyRaftTransport.Builder builder : List.of(builder(), builder().listen("127.0.0.1", 0))) {
            try (JettyRaftTransport transport = builder.build(callback)) {
                transport.start();
                List<URI> urls = transport.urls();

                assertThatThrownBy(transport::start)
                        .isInstanceOf(IllegalStateException.class)
                        .hasMessage("transport for member 1 is already started");

                assertThat(transport.urls()).isEqualTo(urls);
                transport.addPeer(new MemberId(2), List.of(ClosedPort.URL));
                assertThat(transport.status().peers()).hasSize(1);
            }
        }
    }

    @Test
    void shouldReleaseAddressWhenStartFailsWithError() throws Exception {
        int port = FreeUrls.next().getPort();
        Error failure = new OutOfMemoryError("injected");
        JettyRaftTransport transport = builder().listen("127.0.0.1", port).build(callback);
        Logger log = (Logger) LoggerFactory.getLogger(RaftHttpServer.class);
        AppenderBase<ILoggingEvent> failing = new AppenderBase<>() {
            @Override
            protected void append(ILoggingEvent event) {
                // Throw when this message is logged. Logging it is the last step of startup, so the server is already
                // handling requests.
                if (event.getFormattedMessage().contains("listening on")) {
                    throw failure;
                }
            }
        };
        failing.start();
        Level before = log.getLevel();
        log.setLevel(Level.INFO);
        log.addAppender(failing);
        try {
            assertThatThrownBy(transport::start).isSameAs(failure);
        } finally {
            log.detachAppender(failing);
            log.setLevel(before);
        }

        assertThat(transport.urls()).isEmpty();
        new ServerSocket(port, 1, InetAddress.getLoopbackAddress()).close();
        assertThatThrownBy(transport::start).hasMessage("transport for member 1 is already closed");
    }

    @Test
    void shouldNotListenWhenStartedAfterClose() throws Exception {
        int port = FreeUrls.next().getPort();
        JettyRaftTransport transport = builder().listen("127.0.0.1", port).build(callback);
        transport.close();

        assertThatThrownBy(transport::start).isInstanceOf(IllegalStateException.class);

        new ServerSocket(port, 1, InetAddress.getLoopbackAddress()).close();
    }

    @Test
    void shouldExposeBlockedSelectorToHealthChecks() throws Exception {
        CountDownLatch blocked = new CountDownLatch(1);
        CountDownLatch released = new CountDownLatch(1);
        RecordingCallback raft = new RecordingCallback().onProcess(message -> {
            if (Stream.of(Thread.currentThread().getStackTrace())
                    .anyMatch(frame -> frame.getClassName().equals(AdaptiveExecutionStrategy.class.getName()))) {
                blocked.countDown();
                released.await();
            }
        });
        Message heartbeat = Message.newBuilder()
                .setType(MessageType.MsgHeartbeat)
                .setFrom(2)
                .setTo(1)
                .build();
        try (JettyRaftTransport transport = JettyRaftTransport.builder(ID, CLUSTER)
                        .unreachableTimeout(Timeouts.LONG)
                        .listen("127.0.0.1", 0)
                        .build(raft);
                JettyRaftTransport sender = JettyRaftTransport.builder(new MemberId(2), CLUSTER)
                        .unreachableTimeout(Timeouts.LONG)
                        .build(callback)) {
            transport.start();
            sender.start();
            transport.addPeer(new MemberId(2), List.of(ClosedPort.URL));
            sender.addPeer(ID, transport.urls());
            Set<String> waiting = ConcurrentHashMap.newKeySet();
            try {
                await().until(() -> {
                    sender.send(heartbeat);
                    return blocked.getCount() == 0;
                });

                transport.threads().forEach((name, thread) -> {
                    waiting.add(name);
                    thread.execute(() -> waiting.remove(name));
                });

                await().during(Duration.ofMillis(200))
                        .untilAsserted(() ->
                                assertThat(waiting).isNotEmpty().allMatch(name -> name.equals("server selector 0")));
            } finally {
                released.countDown();
            }
            await().until(waiting::isEmpty);
        }
    }
}
