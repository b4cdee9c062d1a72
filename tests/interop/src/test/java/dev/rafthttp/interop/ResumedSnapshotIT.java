package dev.rafthttp.interop;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.rafthttp.testkit.AcknowledgedWrites;
import dev.rafthttp.testkit.ChildProcess;
import dev.rafthttp.testkit.Command;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/** Sends a 300 MiB snapshot over a link that is reset every 5 s and carries at most 100 MB between resets. */
@Tag("etcd")
class ResumedSnapshotIT {
    private static final String APPLIED = "\"applied snapshot\"";
    private static final String FAILED = "\"failed to send database snapshot\"";

    @TempDir(factory = InMemoryTempDirFactory.class, cleanup = CleanupMode.ON_SUCCESS)
    private Path directory;

    @Test
    @Timeout(1200)
    void shouldResumeInterruptedSnapshotOnlyWhenUsingRelays() throws Exception {
        Duration elapsed;
        try (EtcdCluster relayed = start(Topology.Form.RELAY_EACH)) {
            EtcdMember follower = createLaggingFollower(relayed);
            elapsed = restartOnUnstableLink(relayed, follower, () -> logged(follower, APPLIED) > 0);
            relayed.assertSameHash();
            Pattern resumed = Pattern.compile("interrupted at byte [1-9].*; resuming");
            assertThat(relayed.topology().relays()).anyMatch(relay -> relay.logged(resumed) > 0);
            System.out.printf("with relays: caught up after %s, %d snapshots failed%n", elapsed, failed(relayed));
        }
        try (EtcdCluster direct = start(Topology.Form.DIRECT_ON_HOSTS)) {
            EtcdMember follower = createLaggingFollower(direct);
            // Once a snapshot has failed, allow the follower as much time to catch up as it needed with relays.
            long[] end = {Long.MAX_VALUE};
            Duration waited = restartOnUnstableLink(direct, follower, () -> {
                if (failed(direct) > 0) {
                    end[0] = Math.min(end[0], System.nanoTime() + elapsed.toNanos());
                }
                return System.nanoTime() > end[0] || logged(follower, APPLIED) > 0;
            });
            assertThat(logged(follower, APPLIED))
                    .as("snapshots applied without relays")
                    .isZero();
            System.out.printf("without relays: still lagging after %s, %d snapshots failed%n", waited, failed(direct));
        }
    }

    private EtcdCluster start(Topology.Form form) {
        return EtcdCluster.start(EtcdRelease.forTests(), form, directory.resolve(form.name()), "--snapshot-count=100");
    }

    /** Kills a follower, then writes 300 MiB of data and enough entries that the follower will need a snapshot. */
    private static EtcdMember createLaggingFollower(EtcdCluster cluster) {
        EtcdMember follower = cluster.followers().get(0);
        follower.process().kill();
        List<EtcdMember> leader = List.of(cluster.leaderOtherThan(follower));
        for (int i = 0; i < 30; i++) {
            Puts.complete(cluster, leader, new AcknowledgedWrites(), "large" + i, 10, 1 << 20);
        }
        Puts.complete(cluster, leader, new AcknowledgedWrites(), "small", 5_500, 1);
        return follower;
    }

    /** Restarts the follower on a throttled, unstable link and returns the time until the condition holds. */
    private Duration restartOnUnstableLink(EtcdCluster cluster, EtcdMember follower, Callable<Boolean> end) {
        StringBuilder resets = new StringBuilder("while sleep 5; do");
        for (EtcdMember other : cluster.members()) {
            if (!other.equals(follower)) {
                Host host = other.urls().host();
                String limit = "tc qdisc add dev eth0 root tbf rate 160mbit burst 256kb latency 50ms";
                Command.of(Stream.concat(host.prefix().stream(), Stream.of(limit.split(" ")))
                                .toList())
                        .check();
                resets.append(" ss --kill --tcp dst ").append(host.address()).append(";");
            }
        }
        ChildProcess resetting =
                follower.urls().host().start(List.of("sh", "-c", resets + " done"), directory.resolve("resets"));
        try (resetting) {
            long start = System.nanoTime();
            follower.restart();
            await().atMost(Duration.ofMinutes(5))
                    .pollInterval(Duration.ofMillis(500))
                    .until(end);
            return Duration.ofNanos(System.nanoTime() - start);
        }
    }

    private static long failed(EtcdCluster cluster) throws IOException {
        long failed = 0;
        for (EtcdMember member : cluster.members()) {
            failed += logged(member, FAILED);
        }
        return failed;
    }

    private static long logged(EtcdMember member, String message) throws IOException {
        try (Stream<String> lines = Files.lines(member.log())) {
            return lines.filter(line -> line.contains(message)).count();
        }
    }
}
