package dev.rafthttp.internal.util;

import static org.assertj.core.api.Assertions.assertThat;

import dev.rafthttp.testkit.ExpectedErrors;
import dev.rafthttp.testkit.LogLines;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import org.junit.jupiter.api.Test;

class FallbackExecutorTest {
    @Test
    @ExpectedErrors("a bug")
    void shouldLogFailuresButNotRejectionsAfterPoolHasStopped() {
        Executor stopped = task -> {
            throw new RejectedExecutionException("stopped");
        };
        Executor threads = new FallbackExecutor(stopped, Runnable::run);

        try (LogLines log = LogLines.of(FallbackExecutor.class)) {
            threads.execute(() -> stopped.execute(() -> {}));
            threads.execute(() -> {
                throw new IllegalStateException("a bug");
            });

            assertThat(log.all())
                    .extracting(event -> event.getThrowableProxy().getMessage())
                    .containsExactly("a bug");
        }
    }
}
