package dev.rafthttp.internal.jetty;

import static org.assertj.core.api.Assertions.assertThat;

import dev.rafthttp.testkit.ExpectedErrors;
import dev.rafthttp.testkit.LogLines;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import org.junit.jupiter.api.Test;

class TransportThreadsTest {
    @Test
    @ExpectedErrors("a bug")
    void shouldLogFailuresButNotRejectionsAfterPoolHasStopped() {
        Executor stopped = task -> {
            throw new RejectedExecutionException("stopped");
        };
        TransportThreads threads = new TransportThreads(stopped, "spare", new OwnThreads());

        try (LogLines log = LogLines.of(TransportThreads.class)) {
            threads.execute(() -> stopped.execute(() -> {}));
            threads.execute(() -> {
                throw new IllegalStateException("a bug");
            });
            CompletableFuture.runAsync(() -> {}, threads).join();

            assertThat(log.all())
                    .extracting(event -> event.getThrowableProxy().getMessage())
                    .containsExactly("a bug");
        }
    }
}
