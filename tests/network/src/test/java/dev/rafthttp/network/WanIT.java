package dev.rafthttp.network;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.rafthttp.network.Pair.Load;
import dev.rafthttp.raftpb.MessageType;
import dev.rafthttp.testkit.Soak;
import dev.rafthttp.testkit.WanLink.Profile;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests both dialects over links that delay, drop and queue IP packets. All links are tested concurrently, and one
 * result row is printed per link.
 */
@Tag("network")
class WanIT {
    private static final Duration IDLE = Duration.ofSeconds(20);
    private static final Duration LOADED = Soak.of(Duration.ofMinutes(2));
    private static final Load QUIET = new Load(20, 100, 100);

    /** A load of 2.6 Mbit/s for each dialect. */
    private static final Load BULK = new Load(20, 16 << 10, 16 << 10);

    private static final Profile SATURATED = new Profile(80, 0, 4);

    /** Allowance for scheduling delays on a busy machine. */
    private static final long SLACK_MILLIS = 2_000;

    @TempDir
    private Path directory;

    private final List<DistantPairs> wans = new ArrayList<>();
    private final ExecutorService threads = Executors.newCachedThreadPool();

    /** Round-trip times in milliseconds, as measured by the transport and by ping. */
    private record RoundTrip(double measured, double ping) {
        @Override
        public String toString() {
            return String.format(Locale.ROOT, "%.0f, %.0f", measured, ping);
        }
    }

    /** The results for one dialect. */
    private record Counts(int cuts, int unreachable, long heartbeats, long heartbeatP99Millis) {
        Counts(Pair pair) {
            this(
                    pair.cuts.get(),
                    pair.unreachable(),
                    pair.messages.received(MessageType.MsgHeartbeat),
                    Math.round(pair.messages.latencyMillis(MessageType.MsgHeartbeat, 0.99)));
        }
    }

    /**
     * @param reportMillis the time until the stopped peer was reported as unreachable, with one value each for the push
     *     and etcd dialects
     */
    private record Result(
            Profile link, RoundTrip idle, RoundTrip loaded, Counts push, Counts etcd, List<Long> reportMillis) {}

    @AfterEach
    void close() {
        threads.shutdownNow();
        wans.parallelStream().forEach(DistantPairs::close);
    }

    @Test
    void shouldKeepStreamsOpenWhenLinksAreSlowLossyOrSaturated() throws Exception {
        for (int rtt : List.of(80, 300, 600, 1_100)) {
            for (int loss : List.of(0, 1, 5)) {
                wans.add(new DistantPairs(new Profile(rtt, loss, 100), directory));
            }
        }
        wans.add(new DistantPairs(SATURATED, directory));

        // Connect one link first. Otherwise all members block on class loading and their first dials time out.
        wans.get(0).connect();
        wans.get(0).pairs().forEach(Pair::awaitAttached);

        List<Result> results =
                wans.stream().map(wan -> CompletableFuture.supplyAsync(() -> run(wan), threads)).toList().stream()
                        .map(CompletableFuture::join)
                        .toList();

        print(results);
        assertThat(results).allSatisfy(result -> {
            assertThat(result.push.heartbeats).isPositive();
            assertThat(result.etcd.heartbeats).isPositive();
            assertThat(result.push.cuts).isLessThanOrEqualTo(result.etcd.cuts + 1);
        });
        assertThat(results)
                .filteredOn(result -> result.link.lossPercent() == 0 && !result.link.equals(SATURATED))
                .allSatisfy(steady -> {
                    int rtt = steady.link.rttMillis();
                    assertThat(List.of(steady.idle.measured, steady.loaded.measured))
                            .allMatch(measured -> measured >= 0.9 * rtt);
                    assertThat(steady.reportMillis).allMatch(millis -> millis <= 2_000 + 4L * rtt + SLACK_MILLIS);
                });
    }

    private static Result run(DistantPairs wan) {
        wan.connect();
        wan.pairs().forEach(Pair::awaitAttached);
        RoundTrip idle = roundTripAfter(IDLE, wan);

        // Send for longer than the measurement, so that traffic is still flowing when the link is stopped.
        for (Pair pair : wan.pairs()) {
            pair.send(wan.profile.equals(SATURATED) ? BULK : QUIET, LOADED.plusMinutes(2));
        }
        RoundTrip loaded = roundTripAfter(LOADED, wan);
        Counts push = new Counts(wan.push);
        Counts etcd = new Counts(wan.etcd);

        long stopped = System.nanoTime();
        wan.link.suspend();
        await("unreachable reports on " + wan)
                .atMost(Duration.ofMinutes(1))
                .until(() -> wan.pairs().stream()
                        .allMatch(pair -> pair.reportAfter(stopped).isPresent()));
        return new Result(
                wan.profile,
                idle,
                loaded,
                push,
                etcd,
                wan.pairs().stream()
                        .map(pair -> TimeUnit.NANOSECONDS.toMillis(
                                pair.reportAfter(stopped).orElseThrow() - stopped))
                        .toList());
    }

    private static RoundTrip roundTripAfter(Duration duration, DistantPairs wan) {
        long start = System.nanoTime();
        await().forever().until(() -> System.nanoTime() - start > duration.toNanos());
        double ping = wan.link.ping();
        return new RoundTrip(wan.push.roundTripMillis(), ping);
    }

    private static void print(List<Result> results) {
        System.out.println("Times in ms. Idle and loaded: measured RTT, ping RTT. Other pairs: push, etcd dialect.");
        System.out.println(
                "| RTT | loss | Mbit/s | idle | loaded | cuts | unreachable | heartbeat p99 | stop reported after |");
        for (Result each : results) {
            System.out.println(String.format(
                    "| %d | %.0f %% | %d | %s | %s | %d, %d | %d, %d | %d, %d | %d, %d |",
                    each.link.rttMillis(),
                    each.link.lossPercent(),
                    each.link.mbit(),
                    each.idle,
                    each.loaded,
                    each.push.cuts,
                    each.etcd.cuts,
                    each.push.unreachable,
                    each.etcd.unreachable,
                    each.push.heartbeatP99Millis,
                    each.etcd.heartbeatP99Millis,
                    each.reportMillis.get(0),
                    each.reportMillis.get(1)));
        }
    }
}
