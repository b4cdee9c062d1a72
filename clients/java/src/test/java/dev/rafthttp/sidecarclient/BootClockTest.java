package dev.rafthttp.sidecarclient;

import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.OptionalLong;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class BootClockTest {
    @ParameterizedTest
    @CsvSource({"60, 0", "-60, 0", "0, 60", "60, 60"})
    void shouldCountSleepButNotStepOfWallClock(long stepSeconds, long sleepSeconds) {
        AtomicLong wallMillis = new AtomicLong(1_000_000);
        AtomicLong uptime = new AtomicLong(5);
        BootClock clock = new BootClock(() -> 7, wallMillis::get, () -> OptionalLong.of(uptime.get()));
        long before = clock.getAsLong();

        wallMillis.addAndGet(SECONDS.toMillis(stepSeconds + sleepSeconds));
        uptime.addAndGet(SECONDS.toNanos(sleepSeconds));

        assertThat(clock.getAsLong() - before).isEqualTo(SECONDS.toNanos(sleepSeconds));
    }
}
