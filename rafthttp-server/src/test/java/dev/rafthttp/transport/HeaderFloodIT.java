package dev.rafthttp.transport;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.rafthttp.ClusterId;
import dev.rafthttp.MemberId;
import dev.rafthttp.RaftCallback;
import dev.rafthttp.testkit.ChildProcess;
import dev.rafthttp.testkit.FreeUrls;
import dev.rafthttp.testkit.Jvm;
import dev.rafthttp.testkit.RawConnection;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import org.eclipse.jetty.util.IO;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Verifies that the header size and connection limits bound the library's memory, which has no limit on fields. */
class HeaderFloodIT {
    private final URI url = FreeUrls.next();
    private final List<RawConnection> sockets = new ArrayList<>();

    /** A process that embeds a transport. */
    static final class Member {
        private Member() {}

        public static void main(String[] args) throws InterruptedException {
            JettyRaftTransport.builder(new MemberId(1), new ClusterId(1))
                    .listen("127.0.0.1", Integer.parseInt(args[0]))
                    .build(envelope -> RaftCallback.ACCEPTED)
                    .start();
            new CountDownLatch(1).await();
        }
    }

    @Test
    void shouldSurviveIncompleteRequestsWithThousandsOfFields(@TempDir Path directory) throws Exception {
        List<String> options = List.of("-Xmx64m", "-XX:+ExitOnOutOfMemoryError");
        try (ChildProcess member = Jvm.main(options, Member.class, List.of(String.valueOf(url.getPort())))
                .start(directory.resolve("log"))) {
            await().ignoreExceptions().untilAsserted(this::assertResponds);

            for (int i = 0; i < 600; i++) {
                sockets.add(RawConnection.to(url).send("GET / HTTP/1.1\n" + "a:b\n".repeat(1600)));
                assertResponds();
            }

            assertThat(member.isAlive()).isTrue();
        } finally {
            sockets.forEach(IO::close);
        }
    }

    private void assertResponds() throws IOException {
        assertThat(RawConnection.exchange(url, "GET /raft/probing HTTP/1.0\n\n"))
                .startsWith("HTTP/1.1 200");
    }
}
