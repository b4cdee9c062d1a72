package dev.rafthttp.network;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.rafthttp.Lane;
import dev.rafthttp.MemberId;
import dev.rafthttp.raftpb.MessageType;
import dev.rafthttp.testkit.ChildProcess;
import dev.rafthttp.testkit.FreeUrls;
import dev.rafthttp.testkit.Jvm;
import dev.rafthttp.testkit.ReverseProxy;
import dev.rafthttp.testkit.ReverseProxy.Configuration;
import dev.rafthttp.testkit.ReverseProxy.Program;
import dev.rafthttp.transport.fixture.TestMember;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Kills a leader's process, and prints how long its follower waits for the down report, with default timeouts. */
@Tag("network")
class DownReportIT {
    private static final MemberId FOLLOWER = new MemberId(1);
    private static final MemberId LEADER = new MemberId(2);
    private static final int KILLS = 5;

    private final URI followerUrl = FreeUrls.next();
    private final URI leaderUrl = FreeUrls.next();

    @TempDir
    private Path directory;

    /** Sends ten heartbeats per second. Its arguments are its own URL and the follower's. */
    static final class Leader {
        private Leader() {}

        public static void main(String[] urls) throws InterruptedException {
            try (TestMember leader = start(LEADER, URI.create(urls[0]), FOLLOWER, URI.create(urls[1]))) {
                while (true) {
                    leader.transport()
                            .send(TestMember.message(MessageType.MsgHeartbeat, LEADER.value(), FOLLOWER.value(), 0));
                    Thread.sleep(100);
                }
            }
        }
    }

    private static TestMember start(MemberId id, URI url, MemberId peer, URI peerUrl) {
        TestMember member = TestMember.unstarted(id);
        return member.start(TestMember.productionTimers(member.builder())
                .listen(url.getHost(), url.getPort())
                .peer(peer, peerUrl.toString()));
    }

    @Test
    void shouldReportEachCrashOnceWhenConnectedDirectly() {
        killRepeatedly("direct", followerUrl, leaderUrl);
    }

    @ParameterizedTest
    @CsvSource({"NGINX, DEFAULT", "NGINX, BEST", "HAPROXY, DEFAULT", "HAPROXY, BEST"})
    void shouldReportEachCrashOnceBehindProxies(Program program, Configuration configuration) throws IOException {
        try (ReverseProxy toFollower = new ReverseProxy(program, configuration, followerUrl, directory);
                ReverseProxy toLeader = new ReverseProxy(program, configuration, leaderUrl, directory)) {
            killRepeatedly(program + ", " + configuration, toFollower.url(), toLeader.url());
        }
    }

    private void killRepeatedly(String name, URI toFollower, URI toLeader) {
        List<Long> millis = new ArrayList<>();
        try (TestMember follower = start(FOLLOWER, followerUrl, LEADER, toLeader)) {
            for (int kill = 0; kill < KILLS; kill++) {
                try (ChildProcess leader = Jvm.main(
                                List.of(), Leader.class, List.of(leaderUrl.toString(), toFollower.toString()))
                        .start(directory.resolve("leader-" + kill + ".log"))) {
                    awaitSteadyTraffic(follower);
                    follower.downAtNanos.clear();

                    long start = System.nanoTime();
                    leader.process().destroyForcibly();

                    // A second report would follow when the last stream times out.
                    await().during(Duration.ofSeconds(6))
                            .atMost(Duration.ofMinutes(1))
                            .untilAsserted(
                                    () -> assertThat(follower.downAtNanos).hasSize(1));
                    millis.add(TimeUnit.NANOSECONDS.toMillis(follower.downAtNanos.element() - start));
                }
            }
        }
        System.out.println("| " + name + " | down after " + millis + " ms |");
    }

    /** Waits for enough heartbeats that both members have chosen between streams and batches. */
    private static void awaitSteadyTraffic(TestMember follower) {
        follower.received.clear();
        await().atMost(Duration.ofMinutes(1))
                .until(() -> follower.received.size() >= 30
                        && Stream.of(Lane.MSGAPP, Lane.MESSAGE).allMatch(lane -> follower.isAttached(LEADER, lane)));
    }
}
