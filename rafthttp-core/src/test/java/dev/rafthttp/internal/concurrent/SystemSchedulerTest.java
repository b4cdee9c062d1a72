package dev.rafthttp.internal.concurrent;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.spi.ILoggingEvent;
import dev.rafthttp.testkit.ExpectedErrors;
import dev.rafthttp.testkit.LogLines;
import java.time.Duration;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class SystemSchedulerTest {
    private static final Duration LATER = Duration.ofHours(1);

    private final SystemScheduler scheduler = new SystemScheduler("system-scheduler-test");

    @AfterEach
    void stop() {
        scheduler.close();
    }

    @Test
    void shouldRunTasksInDeadlineOrderOnSchedulerThread() throws InterruptedException {
        Queue<String> ran = new ConcurrentLinkedQueue<>();
        CountDownLatch done = new CountDownLatch(1);
        scheduler.schedule(() -> ran.add("in an hour"), TimeUnit.HOURS.toNanos(1));
        scheduler.schedule(
                () -> {
                    ran.add("now on " + Thread.currentThread().getName());
                    done.countDown();
                },
                0);

        assertThat(done.await(20, TimeUnit.SECONDS)).isTrue();
        assertThat(ran).containsExactly("now on system-scheduler-test");
    }

    @Test
    @ExpectedErrors({"AssertionError: an error", "IllegalStateException: thrown"})
    void shouldLogAndContinueWhenTaskThrows() throws InterruptedException {
        try (LogLines lines = LogLines.of(SystemScheduler.class)) {
            CountDownLatch done = new CountDownLatch(1);
            scheduler.schedule(
                    () -> {
                        throw new IllegalStateException("thrown");
                    },
                    0);
            scheduler.schedule(
                    () -> {
                        throw new AssertionError("an error");
                    },
                    0);
            scheduler.schedule(done::countDown, 0);

            assertThat(done.await(20, TimeUnit.SECONDS)).isTrue();
            assertThat(lines.all()).extracting(ILoggingEvent::getLevel).containsExactly(Level.ERROR, Level.ERROR);
        }
    }

    @Test
    void shouldNotRunCanceledTask() throws InterruptedException {
        Queue<String> ran = new ConcurrentLinkedQueue<>();
        CountDownLatch canceled = new CountDownLatch(1);
        CountDownLatch done = new CountDownLatch(1);
        scheduler.schedule(() -> awaitQuietly(canceled), 0);
        Scheduler.Cancellable task = scheduler.schedule(() -> ran.add("canceled"), 0);
        scheduler.schedule(done::countDown, 0);

        task.cancel();
        canceled.countDown();

        assertThat(done.await(20, TimeUnit.SECONDS)).isTrue();
        assertThat(ran).isEmpty();
    }

    @Test
    void shouldStopThreadAndIgnoreTasksWhenClosed() {
        scheduler.schedule(() -> {}, LATER.toNanos());
        await().until(() -> isAlive("system-scheduler-test"));

        scheduler.close();
        scheduler.close();
        scheduler.schedule(() -> {}, 0).cancel();

        await().until(() -> !isAlive("system-scheduler-test"));
    }

    private static boolean isAlive(String threadName) {
        return Thread.getAllStackTraces().keySet().stream()
                .anyMatch(thread -> thread.getName().equals(threadName));
    }

    private static void awaitQuietly(CountDownLatch latch) {
        try {
            latch.await();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}
