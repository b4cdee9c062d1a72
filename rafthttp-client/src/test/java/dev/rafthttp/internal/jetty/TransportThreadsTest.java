package dev.rafthttp.internal.jetty;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.rafthttp.internal.concurrent.ContextLoader;
import dev.rafthttp.testkit.Timeouts;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class TransportThreadsTest {
    private final ExecutorService pool = Executors.newSingleThreadExecutor();
    private final TransportThreads threads =
            new TransportThreads(new BorrowedPool(pool, "test", new OwnThreads(ContextLoader.current())));
    private final AtomicInteger remaining = new AtomicInteger(10_000);

    @AfterEach
    void close() {
        pool.shutdown();
    }

    /** A snapshot's failure passes through several tasks before it reaches Raft. */
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void shouldAwaitTasksThatPendingTasksSubmit(boolean isPoolStopped) {
        if (isPoolStopped) {
            pool.shutdown();
        }
        Thread closer = Thread.currentThread();
        CompletableFuture<Void> returned = new CompletableFuture<>();
        threads.execute(() -> {
            await().until(() -> closer.getState() == Thread.State.TIMED_WAITING || returned.isDone());
            submitSuccessor();
        });

        threads.awaitPending(Timeouts.LONG.toMillis());
        int left = remaining.get();
        returned.complete(null);

        assertThat(left).isZero();
    }

    private void submitSuccessor() {
        if (remaining.decrementAndGet() > 0) {
            threads.execute(this::submitSuccessor);
        }
    }
}
