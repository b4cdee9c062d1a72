package dev.rafthttp.chaos;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;

import dev.rafthttp.chaos.History.Violation;
import java.io.IOException;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.Test;

class HistoryTest {
    private final AtomicLong now = new AtomicLong();
    private final History history = new History(now::get);

    @Test
    void shouldRejectAbandonedWriteAppliedAfterGracePeriod() throws Exception {
        Optional<String> old = abandon();
        now.addAndGet(Duration.ofSeconds(5).toNanos());
        Optional<String> fence = acknowledge();

        assertThat(history.violation("k", fence)).isEmpty();
        assertThat(history.violation("k", old))
                .hasValue(new Violation(true, "abandoned write to key k overwrote a write issued 5.0 s later"));
    }

    @Test
    void shouldAcceptAbandonedWriteAppliedWithinGracePeriod() throws Exception {
        Optional<String> old = abandon();
        now.addAndGet(Duration.ofMillis(4_999).toNanos());
        acknowledge();

        assertThat(history.violation("k", old)).isEmpty();
    }

    @Test
    void shouldAcceptEitherOutcomeWhenLastWriteWasAbandoned() throws Exception {
        Optional<String> first = acknowledge();
        Optional<String> second = abandon();

        assertThat(history.violation("k", first)).isEmpty();
        assertThat(history.violation("k", second)).isEmpty();
    }

    @Test
    void shouldRejectStaleMissingOrCorruptValue() throws Exception {
        Optional<String> first = acknowledge();
        Optional<String> second = acknowledge();

        assertThat(history.violation("k", first))
                .hasValue(new Violation(false, "acknowledged write to key k overwrote a write issued 0.0 s later"));
        assertThat(history.violation("k", Optional.empty()))
                .hasValue(new Violation(false, "acknowledged write to key k was lost"));
        assertThat(history.violation("k", second.map(value -> value + "x")))
                .hasValue(new Violation(false, "stored value for key k does not match any client write"));
    }

    private Optional<String> acknowledge() throws Exception {
        AtomicReference<String> written = new AtomicReference<>();
        history.write(
                (key, value) -> {
                    written.set(value);
                    now.incrementAndGet();
                },
                "k",
                History.SMALL_BYTES);
        return Optional.ofNullable(written.get());
    }

    private Optional<String> abandon() {
        AtomicReference<String> written = new AtomicReference<>();
        History.Put timingOut = (key, value) -> {
            written.set(value);
            throw new IOException("timed out");
        };
        assertThatIOException().isThrownBy(() -> history.write(timingOut, "k", History.SMALL_BYTES));
        return Optional.ofNullable(written.get());
    }
}
