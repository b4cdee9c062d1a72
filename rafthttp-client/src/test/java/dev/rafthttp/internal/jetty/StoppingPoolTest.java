package dev.rafthttp.internal.jetty;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.rafthttp.fixture.PeerFixture;
import dev.rafthttp.fixture.RecordingCallback;
import dev.rafthttp.fixture.TestConfig;
import dev.rafthttp.internal.node.RelayHooks;
import dev.rafthttp.testkit.ExpectedErrors;
import dev.rafthttp.testkit.LogLines;
import dev.rafthttp.testkit.Timeouts;
import dev.rafthttp.testkit.Undeclared;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.UnaryOperator;
import org.eclipse.jetty.util.thread.QueuedThreadPool;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the pool that a transport gives to Jetty, while that pool stops or the executor behind it fails. */
class StoppingPoolTest {
    private final List<String> ran = new CopyOnWriteArrayList<>();

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void shouldRunQueuedAndLateTasksOnceOnOneThread(boolean isBorrowed) throws Exception {
        QueuedThreadPool supplied = new QueuedThreadPool();
        try (TransportRuntime runtime = runtime(config -> isBorrowed ? config.executor(supplied) : config)) {
            Executor jetty = runtime.threads();
            QueuedThreadPool pool = isBorrowed ? supplied : (QueuedThreadPool) jetty;
            pool.setReservedThreads(0);
            pool.setMaxThreads(1);
            pool.setStopTimeout(Timeouts.LONG.toMillis());
            pool.start();
            CountDownLatch running = new CountDownLatch(1);
            CompletableFuture<Void> submitted = new CompletableFuture<>();
            Set<Thread> lateThreads = ConcurrentHashMap.newKeySet();
            jetty.execute(() -> {
                running.countDown();
                // Jetty counts no threads from the moment when it rejects tasks.
                await().until(() -> pool.getThreads() == 0);
                jetty.execute(() -> {
                    submitted.join();
                    ran.add("successor");
                });
            });
            running.await();
            jetty.execute(() -> ran.add("queued"));

            pool.stop();
            for (int i = 0; i < 100; i++) {
                jetty.execute(() -> lateThreads.add(Thread.currentThread()));
            }
            CompletableFuture<Void> last = CompletableFuture.runAsync(() -> ran.add("late"), jetty);
            submitted.complete(null);

            assertThat(last).succeedsWithin(Timeouts.LONG);
            assertThat(ran).containsExactlyInAnyOrder("queued", "successor", "late");
            assertThat(lateThreads).hasSize(1).doesNotContain(Thread.currentThread());
            await().until(() -> lateThreads.stream().noneMatch(Thread::isAlive));
        }
    }

    @Test
    @ExpectedErrors("a bug")
    void shouldLogFailureOfLateTaskUnlessItsSchedulerHasStopped() {
        Executor stopped = new FallbackPool("stopped");

        try (LogLines log = LogLines.of(FallbackExecutor.class)) {
            stopped.execute(() -> {
                throw new RejectedExecutionException("no timer");
            });
            stopped.execute(() -> {
                throw new IllegalStateException("a bug");
            });

            await().untilAsserted(() -> assertThat(log.all())
                    .extracting(event -> event.getThrowableProxy().getMessage())
                    .containsExactly("a bug"));
        }
    }

    @Test
    @ExpectedErrors("after queueing")
    void shouldRunTaskOnceWhenExecutorQueuesItAndThrows() {
        List<Runnable> queued = new CopyOnWriteArrayList<>();
        Executor faulty = task -> {
            queued.add(task);
            throw new IllegalStateException("failed after queueing the task");
        };
        try (TransportRuntime runtime = runtime(config -> config.executor(faulty))) {
            runtime.threads().execute(() -> ran.add("task"));
            await().until(() -> !ran.isEmpty());

            queued.forEach(Runnable::run);

            assertThat(ran).containsExactly("task");
        }
    }

    @Test
    @ExpectedErrors("failed to accept a task")
    void shouldRunTaskAndRestoreFlagWhenExecutorIsInterrupted() {
        Executor faulty = task -> Undeclared.raise(new InterruptedException());
        try (TransportRuntime runtime = runtime(config -> config.executor(faulty))) {
            runtime.threads().execute(() -> ran.add("task"));

            assertThat(Thread.interrupted()).isTrue();
            await().until(() -> ran.contains("task"));
        }
    }

    private static TransportRuntime runtime(UnaryOperator<TestConfig> changes) {
        return new TransportRuntime(PeerFixture.config(changes), new RecordingCallback(), List.of(), RelayHooks.NONE);
    }
}
