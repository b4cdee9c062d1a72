package dev.rafthttp.sidecar.messages;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayDeque;
import java.util.Queue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

class SuspensionDetectorTest {
    private final AtomicLong nanos = new AtomicLong();
    private final AtomicInteger resumptions = new AtomicInteger();
    private final Queue<Runnable> timer = new ArrayDeque<>();
    private final SuspensionDetector detector = new SuspensionDetector(nanos::get, resumptions::incrementAndGet);

    private void advance(int seconds) {
        nanos.addAndGet(TimeUnit.SECONDS.toNanos(seconds));
    }

    @Test
    void shouldIgnoreSlowStartAndShortPauses() {
        advance(60);
        detector.start((task, millis) -> timer.add(task));
        for (int i = 0; i < 10; i++) {
            advance(3);
            assertThat(detector.epoch()).isZero();
            timer.remove().run();
        }

        assertThat(resumptions).hasValue(0);
    }

    @Test
    void shouldDetectSuspensionOnceWhenReaderResumesBeforeTimer() {
        detector.start((task, millis) -> timer.add(task));
        advance(30);

        assertThat(detector.epoch()).isOne();
        assertThat(resumptions).hasValue(1);
        timer.remove().run();
        assertThat(resumptions).hasValue(1);
    }
}
