package dev.rafthttp.internal.stats;

import static org.assertj.core.api.Assertions.assertThat;

import dev.rafthttp.Lane;
import dev.rafthttp.PeerStatus.LinkStatus;
import dev.rafthttp.fixture.PeerFixture;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import java.util.function.LongUnaryOperator;
import org.junit.jupiter.api.Test;

/** Tests slow peer detection in virtual time. Each step is one link heartbeat interval. */
class SlowPeerDetectorTest {
    private static final Duration STEP = Duration.ofMillis(500);

    private final SlowPeerDetector detector = new SlowPeerDetector(PeerFixture.config(builder -> builder), 0);
    private final List<Change> changes = new ArrayList<>();
    private long now;

    /** A status change and the time at which it occurred, relative to the start of the latest {@link #run} call. */
    private record Change(boolean slow, Duration after) {}

    /**
     * Runs the detector for the given duration. {@code roundTripMillis} maps the current time in milliseconds to the
     * simulated round-trip time.
     */
    private void run(Duration time, LongUnaryOperator roundTripMillis) {
        changes.clear();
        long start = now;
        while (now - start < time.toNanos()) {
            now += STEP.toNanos();
            long millis = TimeUnit.NANOSECONDS.toMillis(now);
            detector.roundTrip(Lane.MSGAPP, millis(1));
            detector.roundTrip(Lane.MESSAGE, millis(roundTripMillis.applyAsLong(millis)));
            evaluate(start);
        }
    }

    private void evaluate(long start) {
        detector.evaluate(now)
                .ifPresent(status -> changes.add(new Change(status.slow(), Duration.ofNanos(now - start))));
    }

    private LinkStatus status() {
        return detector.status().orElseThrow();
    }

    private static long millis(long millis) {
        return TimeUnit.MILLISECONDS.toNanos(millis);
    }

    @Test
    void shouldHaveNoStatusWithTooFewSamples() {
        run(Duration.ofSeconds(3), at -> 1);

        assertThat(detector.status()).isEmpty();
    }

    @Test
    void shouldNotMarkPeerSlowAfterBriefPauses() {
        run(Duration.ofMinutes(10), at -> at % 3_000 == 0 ? 300 : 2);

        assertThat(changes).isEmpty();
        assertThat(status().delayNanos()).isEqualTo(millis(2));
    }

    @Test
    void shouldMarkPeerSlowWhenLatencyIncreaseIsSustained() {
        run(Duration.ofMinutes(1), at -> 2);
        run(Duration.ofSeconds(10), at -> 52);

        assertThat(changes).hasSize(1);
        assertThat(changes.get(0).slow()).isTrue();
        assertThat(status()).isEqualTo(new LinkStatus(true, 1.25, millis(52), millis(2), 0));
    }

    @Test
    void shouldNotMarkPeerSlowWhenLatencySpikeIsShort() {
        run(Duration.ofMinutes(1), at -> 2);
        run(Duration.ofSeconds(3), at -> 500);
        run(Duration.ofSeconds(10), at -> 2);

        assertThat(changes).isEmpty();
        assertThat(status().slow()).isFalse();
    }

    @Test
    void shouldRecoverWhenLatencyReturnsToBaseline() {
        run(Duration.ofMinutes(1), at -> 2);
        run(Duration.ofSeconds(10), at -> 100);
        run(Duration.ofSeconds(10), at -> 2);

        assertThat(changes).hasSize(1);
        assertThat(changes.get(0).slow()).isFalse();
    }

    @Test
    void shouldNotMarkPeerSlowWhenLatencyIsConsistentlyHigh() {
        Random random = new Random(1);

        run(Duration.ofHours(3), at -> 180 + random.nextInt(20));

        assertThat(changes).isEmpty();
    }

    @Test
    void shouldNotFlapWhenLatencyVariesAroundThreshold() {
        run(Duration.ofMinutes(1), at -> 2);

        run(Duration.ofMinutes(20), at -> at / 10_000 % 2 == 0 ? 38 : 46);

        assertThat(changes).hasSize(1);
    }

    @Test
    void shouldAdoptHigherBaselineAfterOneHour() {
        run(Duration.ofMinutes(5), at -> 2);
        run(Duration.ofMinutes(65), at -> 90);

        assertThat(changes).extracting(Change::slow).containsExactly(true, false);
        assertThat(changes.get(1).after()).isGreaterThan(Duration.ofMinutes(30));
        assertThat(status().baselineNanos()).isEqualTo(millis(90));
    }

    @Test
    void shouldMarkPeerSlowWhenQueueDelayIsHigh() {
        run(Duration.ofMinutes(1), at -> 2);

        for (int i = 0; i < 20; i++) {
            now += STEP.toNanos();
            detector.roundTrip(Lane.MESSAGE, millis(2));
            detector.waited(Lane.MSGAPP, millis(400));
            detector.waited(Lane.MSGAPP, 0);
            evaluate(now);
        }

        assertThat(status().slow()).isTrue();
        assertThat(status().delayNanos()).isEqualTo(millis(402));
    }

    @Test
    void shouldMarkPeerSlowWhenStreamsAreLostRepeatedly() {
        run(Duration.ofMinutes(1), at -> 2);
        for (int i = 0; i < 3; i++) {
            // A single outage closes the streams of both lanes, so it is reported twice.
            detector.lost(now);
            detector.lost(now + 1);
            detector.detached(Lane.MSGAPP);
            detector.detached(Lane.MESSAGE);
            assertThat(detector.status().orElseThrow().slow()).isFalse();
            run(Duration.ofSeconds(5), at -> 2);
        }

        assertThat(status().slow()).isTrue();
        assertThat(status().lostStreams()).isEqualTo(3);
        assertThat(status().delayNanos()).isEqualTo(millis(2));

        run(Duration.ofSeconds(30), at -> 2);
        assertThat(status().slow()).isFalse();
    }

    @Test
    void shouldKeepStatusWhileDisconnected() {
        run(Duration.ofMinutes(1), at -> 2);
        run(Duration.ofSeconds(10), at -> 100);
        detector.detached(Lane.MSGAPP);
        detector.detached(Lane.MESSAGE);

        now += Duration.ofHours(2).toNanos();
        evaluate(now);

        assertThat(status().slow()).isTrue();
    }

    /** Replays round-trip times that were recorded on a two-core machine during a build. */
    @Test
    void shouldDistinguishBusyMachineFromSlowPeer() throws IOException {
        long[] micros = recorded();
        int[] next = {0};

        for (long roundTrip : micros) {
            now += STEP.toNanos();
            detector.roundTrip(Lane.MESSAGE, TimeUnit.MICROSECONDS.toNanos(roundTrip));
            evaluate(0);
        }
        assertThat(changes).isEmpty();

        run(Duration.ofSeconds(10), at -> 50 + TimeUnit.MICROSECONDS.toMillis(micros[next[0]++]));
        assertThat(changes).hasSize(1);
    }

    private static long[] recorded() throws IOException {
        try (InputStream file = Objects.requireNonNull(
                SlowPeerDetectorTest.class.getResourceAsStream("/round-trips-busy-machine.txt"))) {
            return new String(file.readAllBytes(), StandardCharsets.US_ASCII)
                    .lines()
                    .mapToLong(Long::parseLong)
                    .toArray();
        }
    }
}
