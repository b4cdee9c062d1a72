package example;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.concurrent.TimeUnit.SECONDS;
import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.rafthttp.ClusterId;
import dev.rafthttp.MemberId;
import dev.rafthttp.RaftCallback;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.raftpb.MessageType;
import dev.rafthttp.transport.JettyRaftTransport;
import java.io.InputStream;
import java.net.URI;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.RestController;

class MountedTest {
    @SpringBootApplication
    @RestController
    static class Application {
        @GetMapping("/version")
        String version() {
            return "the application's own";
        }
    }

    /** If the peer's streams held up the graceful shutdown, it would take an hour. */
    @Test
    @Timeout(value = 120, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
    void shouldShareThePortAndShutDownWhilePeerIsConnected() throws Exception {
        ConfigurableApplicationContext context = SpringApplication.run(
                Application.class,
                "--server.address=127.0.0.1",
                "--server.port=0",
                "--server.compression.enabled=true",
                "--spring.lifecycle.timeout-per-shutdown-phase=1h",
                "--raft.url=http://127.0.0.1:1");
        String url = "http://127.0.0.1:" + context.getEnvironment().getProperty("local.server.port");
        try (JettyRaftTransport peer = JettyRaftTransport.builder(new MemberId(2), new ClusterId(0xcafe))
                .unreachableTimeout(Duration.ofMinutes(1))
                .listen("127.0.0.1", 0)
                .peer(new MemberId(1), url)
                .build(envelope -> RaftCallback.ACCEPTED)) {
            peer.start();
            Message vote = Message.newBuilder().setType(MessageType.MsgVote).setFrom(2).setTo(1).build();
            peer.send(vote);

            assertEquals(vote, context.getBean(RaftNode.class).received.get(60, SECONDS).message());
            try (InputStream response = URI.create(url + "/version").toURL().openStream()) {
                assertEquals("the application's own", new String(response.readAllBytes(), UTF_8));
            }
            context.close();
        }
    }
}
