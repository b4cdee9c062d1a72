package dev.rafthttp.examples.raft;

import static org.assertj.core.api.Assertions.assertThat;

import dev.rafthttp.MemberId;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

class SnapshotTimerTest {
    private final AtomicLong nanoTime = new AtomicLong(42);
    private final SnapshotTimer timer =
            new SnapshotTimer(new Config(new MemberId(1), Map.of(), Duration.ofMillis(100), 5, 5), nanoTime::get);

    private List<String> logOfSaving(Duration duration) throws IOException {
        try (SnapshotLog log = new SnapshotLog()) {
            timer.time("saved", 7, () -> nanoTime.addAndGet(duration.toNanos()));
            return log.lines;
        }
    }

    @Test
    void shouldLogDurationWhenItIsWithinElectionTimeout() throws IOException {
        assertThat(logOfSaving(Duration.ofSeconds(1)))
                .containsExactly("INFO member 1 saved the snapshot at index 7 in 1000 ms");
    }

    @Test
    void shouldWarnWhenDurationExceedsElectionTimeout() throws IOException {
        assertThat(logOfSaving(Duration.ofMillis(1001)))
                .singleElement()
                .asString()
                .startsWith("WARN member 1 saved the snapshot at index 7 in 1001 ms")
                .contains("exceeds the election timeout of 1000 ms");
    }
}
