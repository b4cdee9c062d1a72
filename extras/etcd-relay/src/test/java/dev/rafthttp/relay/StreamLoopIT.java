package dev.rafthttp.relay;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.sun.management.UnixOperatingSystemMXBean;
import dev.rafthttp.admin.config.ApiSettings;
import dev.rafthttp.admin.config.TransportSettings;
import dev.rafthttp.relay.fixture.Relays;
import dev.rafthttp.testkit.RawConnection;
import java.lang.management.ManagementFactory;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests two relays that point to each other as the next hop of member a. */
class StreamLoopIT {
    /** The number of requests that an etcd member sends in a few seconds. */
    private static final int ATTEMPTS = 60;

    private final URI frontendOfOne = Relays.freeUrl();
    private final URI frontendOfOther = Relays.freeUrl();
    private Relay one;
    private Relay other;

    @TempDir
    private Path directory;

    @BeforeEach
    void start() {
        one = relay("one", frontendOfOne, frontendOfOther);
        other = relay("other", frontendOfOther, frontendOfOne);
    }

    @AfterEach
    void close() {
        one.close();
        other.close();
    }

    private Relay relay(String name, URI frontend, URI target) {
        Relay relay = new Relay(new RelayOptions(
                Relays.alone(),
                List.of(
                        Relays.member(Relays.A, frontend, target),
                        Relays.member(Relays.B, Relays.freeUrl(), Relays.freeUrl())),
                ApiSettings.plain(Relays.freeUrl()),
                Duration.ofSeconds(2),
                directory.resolve(name),
                // A request that loops may end only when its dial times out.
                TransportSettings.DEFAULT));
        relay.start();
        return relay;
    }

    private static long openFiles() {
        return ((UnixOperatingSystemMXBean) ManagementFactory.getOperatingSystemMXBean()).getOpenFileDescriptorCount();
    }

    /** Requests a stream from member a on behalf of member b, and returns the status line. */
    private String requestStream(String lane) {
        try (RawConnection client = RawConnection.to(frontendOfOne)) {
            client.send("GET /raft/stream/" + lane + "/b HTTP/1.1\nHost: a\nX-Server-From: b\nX-Server-Version: 3.6.0\n"
                    + "X-Min-Cluster-Version: 3.0.0\nX-Etcd-Cluster-ID: cafe\nX-Raft-To: a\n\n");
            return client.headers().lines().findFirst().orElseThrow();
        }
    }

    @Test
    void shouldRejectStreamsWithoutLeakWhenRelaysFormLoop() {
        for (String lane : List.of("msgapp", "message")) {
            assertThat(requestStream(lane)).doesNotContain(" 200 ");
        }
        long before = openFiles();

        for (int i = 0; i < ATTEMPTS / 2; i++) {
            for (String lane : List.of("msgapp", "message")) {
                assertThat(requestStream(lane)).doesNotContain(" 200 ");
            }
        }

        // A leak would retain two file descriptors per attempt.
        await().atMost(Duration.ofSeconds(30))
                .untilAsserted(() -> assertThat(openFiles()).isLessThan(before + ATTEMPTS));
    }
}
