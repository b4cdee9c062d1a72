package example;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.concurrent.TimeUnit.SECONDS;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.rafthttp.ClusterId;
import dev.rafthttp.Envelope;
import dev.rafthttp.Lane;
import dev.rafthttp.MemberId;
import dev.rafthttp.RaftCallback;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.raftpb.MessageType;
import dev.rafthttp.transport.JettyRaftTransport;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.net.Socket;
import java.net.URI;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.CountDownLatch;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.boot.jetty.JettyWebServer;
import org.springframework.boot.web.server.context.WebServerApplicationContext;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.RestController;

/** If the peer's streams held up the graceful shutdown, it would take an hour. */
@Timeout(value = 120, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class MountedTest {
    private static final int WRITES = 5;

    private ConfigurableApplicationContext context;
    private JettyRaftTransport peer;
    private String url;

    @SpringBootApplication
    @RestController
    static class Application {
        private final CountDownLatch writing = new CountDownLatch(WRITES);
        private final CompletableFuture<Void> mayAppend = new CompletableFuture<>();
        private final JettyRaftTransport transport;
        private final RaftNode raft;

        Application(JettyRaftTransport transport, RaftNode raft) {
            this.transport = transport;
            this.raft = raft;
        }

        @GetMapping("/version")
        String version() {
            return "the application's own";
        }

        @GetMapping("/write")
        String write() throws Exception {
            writing.countDown();
            mayAppend.join();
            transport.send(message(MessageType.MsgApp, 1, 2));
            return raft.received.get(60, SECONDS).message().getType().name();
        }
    }

    @BeforeEach
    void start() {
        context = SpringApplication.run(
                Application.class,
                "--server.address=127.0.0.1",
                "--server.port=0",
                "--server.compression.enabled=true",
                "--spring.lifecycle.timeout-per-shutdown-phase=1h",
                "--raft.url=http://127.0.0.1:1");
        url = "http://127.0.0.1:" + context.getEnvironment().getProperty("local.server.port");
        peer = JettyRaftTransport.builder(new MemberId(2), new ClusterId(0xcafe))
                .unreachableTimeout(Duration.ofMinutes(1))
                .listen("127.0.0.1", 0)
                .peer(new MemberId(1), url)
                .build(this::acknowledge);
        peer.start();
        context.getBean(JettyRaftTransport.class).addPeer(new MemberId(2), peer.urls());
    }

    private CompletionStage<Void> acknowledge(Envelope append) {
        peer.send(message(MessageType.MsgAppResp, 2, 1));
        return RaftCallback.ACCEPTED;
    }

    @AfterEach
    void close() {
        peer.close();
        context.close();
    }

    @Test
    void shouldShareThePortAndShutDownWhileIdlePeerIsConnected() throws Exception {
        Message vote = message(MessageType.MsgVote, 2, 1);
        peer.send(vote);

        assertEquals(vote, context.getBean(RaftNode.class).received.get(60, SECONDS).message());
        assertEquals("the application's own", get("/version"));
        context.close();
    }

    @Test
    void shouldGuardTheServerAndKeepItsErrorResponses() throws Exception {
        JettyWebServer web = (JettyWebServer) ((WebServerApplicationContext) context).getWebServer();
        assertEquals("MalformedRequestGuard", web.getServer().getErrorHandler().getClass().getSimpleName());

        String malformed = exchange("GET / HTTP/1.1\r\nHost: localhost\r\nContent-Length: none\r\n\r\n");
        String afterMissing = exchange("GET /missing HTTP/1.1\r\nHost: localhost\r\n\r\n"
                + "GET /version HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n\r\n");

        assertTrue(malformed.startsWith("HTTP/1.1 400"), malformed);
        assertTrue(afterMissing.matches("(?s)HTTP/1.1 404.*\"status\":404.*HTTP/1.1 200.*"), afterMissing);
    }

    private String exchange(String requests) throws IOException {
        try (Socket socket = new Socket("127.0.0.1", URI.create(url).getPort())) {
            socket.getOutputStream().write(requests.getBytes(UTF_8));
            return new String(socket.getInputStream().readAllBytes(), UTF_8);
        }
    }

    @Test
    void shouldCommitWritesInProgressAndThenShutDown() throws Exception {
        Application application = context.getBean(Application.class);
        while (!peer.status().peers().get(0).lanes().get(Lane.MESSAGE).attached()) {
            Thread.sleep(10);
        }
        List<CompletableFuture<String>> writes = Stream.generate(() -> inNewThread(() -> get("/write")))
                .limit(WRITES)
                .toList();
        application.writing.await();

        CompletableFuture<Boolean> stopped = inNewThread(() -> {
            context.close();
            return true;
        });
        // Let the writes reach Raft only after Jetty's idle timeout for a shutdown, which is one second.
        application.mayAppend.completeOnTimeout(null, 5, SECONDS);

        writes.forEach(write -> assertEquals("MsgAppResp", write.join()));
        stopped.join();
    }

    private static <T> CompletableFuture<T> inNewThread(Supplier<T> task) {
        return CompletableFuture.supplyAsync(task, work -> new Thread(work).start());
    }

    private static Message message(MessageType type, long from, long to) {
        return Message.newBuilder().setType(type).setFrom(from).setTo(to).build();
    }

    private String get(String path) {
        try (InputStream response = URI.create(url + path).toURL().openStream()) {
            return new String(response.readAllBytes(), UTF_8);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
