package dev.rafthttp.testkit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.rafthttp.internal.concurrent.Mailbox;
import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import org.awaitility.core.ConditionTimeoutException;
import org.eclipse.jetty.util.thread.QueuedThreadPool;
import org.junit.jupiter.api.Test;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Tests the testkit's extensions. They are here because this is the first module with both Jetty and a mailbox. */
class ErrorCheckTest {
    private static final Logger LOG = LoggerFactory.getLogger(ErrorCheckTest.class);
    private static final Runnable THROWING = () -> {
        throw new IllegalStateException("planted");
    };

    @Test
    void shouldFailWhenThreadThrowsAfterWait() throws InterruptedException {
        await().until(() -> true);
        Thread thread = new Thread(THROWING, "worker");
        thread.start();
        thread.join();

        assertFails("error on thread worker: uncaught exception: java.lang.IllegalStateException: planted");
    }

    @Test
    void shouldFailWhenMailboxEventThrows() {
        new Mailbox(Runnable::run).execute(THROWING);

        assertFails("planted");
    }

    @Test
    void shouldFailWhenTaskThrowsOnJettysPool() throws Exception {
        QueuedThreadPool pool = new QueuedThreadPool();
        pool.start();
        try {
            pool.execute(THROWING);

            await().untilAsserted(() -> assertFails("planted"));
        } finally {
            pool.stop();
        }
    }

    @Test
    void shouldFailWhenCapturedLoggerLogsError() {
        try (LogLines log = LogLines.of(ErrorCheckTest.class)) {
            LOG.error("peer {} failed", 7);
            assertThat(log.texts()).hasSize(1);
        }

        assertFails("peer 7 failed");
    }

    @Test
    @ExpectedErrors("declared")
    void shouldIgnoreWarningsAndDeclaredErrors() {
        LOG.warn("a warning");
        LOG.error("a declared error");
    }

    @Test
    void shouldDumpThreadsWhenWaitTimesOut() {
        PrintStream original = System.err;
        ByteArrayOutputStream output = new ByteArrayOutputStream();
        System.setErr(new PrintStream(output, true, StandardCharsets.UTF_8));
        try {
            assertThatThrownBy(() -> await().atMost(Duration.ofMillis(20)).until(() -> false))
                    .isInstanceOf(ConditionTimeoutException.class);
        } finally {
            System.setErr(original);
        }

        assertThat(output.toString(StandardCharsets.UTF_8))
                .contains("Thread dump", "shouldDumpThreadsWhenWaitTimesOut");
    }

    private static void assertFails(String text) {
        assertThatThrownBy(() -> ErrorCheck.check(List.of("another error"))).hasMessageContaining(text);
    }
}
