package dev.rafthttp.internal.concurrent;

import static org.assertj.core.api.Assertions.assertThat;

import dev.rafthttp.testkit.ExpectedErrors;
import dev.rafthttp.testkit.LogLines;
import dev.rafthttp.testkit.ManualExecutor;
import org.junit.jupiter.api.Test;

class FlusherTest {
    private final ManualExecutor executor = new ManualExecutor();
    private final Mailbox mailbox = new Mailbox(executor);
    private final Flusher flusher = new Flusher(mailbox, this::step);
    private Flusher.Step first = () -> false;
    private int steps;

    private boolean step() {
        return ++steps == 1 && first.run();
    }

    @Test
    void shouldCoalesceSignalsBeforeStepRuns() {
        flusher.signalLater();
        flusher.signalLater();
        flusher.signal();
        assertThat(steps).isZero();

        executor.runAll();
        assertThat(steps).isEqualTo(1);
        assertThat(flusher.isIdle()).isTrue();
    }

    @Test
    void shouldRunAgainWhenSignaledDuringStep() {
        first = () -> {
            flusher.signal();
            return false;
        };

        flusher.signal();

        assertThat(steps).isEqualTo(2);
    }

    @Test
    void shouldWaitForResumeWhenStepIsSuspended() {
        first = () -> true;
        flusher.signal();
        flusher.signal();
        assertThat(steps).isEqualTo(1);

        mailbox.execute(flusher::resume);
        assertThat(steps).isEqualTo(2);
        assertThat(flusher.isIdle()).isTrue();
    }

    @Test
    @ExpectedErrors("IllegalStateException: broken")
    void shouldRunOnNextSignalAfterStepThrows() {
        first = () -> {
            throw new IllegalStateException("broken");
        };
        try (LogLines log = LogLines.of(Mailbox.class)) {
            flusher.signal();
            flusher.signal();

            assertThat(steps).isEqualTo(2);
            assertThat(log.all()).hasSize(1);
        }
    }
}
