package dev.rafthttp.internal.util;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Test;

class LimitedExecutorTest {
    /** What the pool has been given. Each is one thread, which runs when the test says so. */
    private final List<Runnable> threads = new ArrayList<>();

    private final List<String> done = new ArrayList<>();
    private final LimitedExecutor few = new LimitedExecutor(threads::add, 2);

    private void give(int tasks) {
        for (int i = 1; i <= tasks; i++) {
            String name = "task " + i;
            few.execute(() -> done.add(name));
        }
    }

    @Test
    void shouldTakeNoMoreThreadsWhenManyTasksCome() {
        give(5);
        assertThat(threads).hasSize(2);

        threads.remove(0).run();

        assertThat(done).containsExactly("task 1", "task 2", "task 3", "task 4", "task 5");
    }

    @Test
    void shouldTakeThreadsAgainWhenThoseBeforeHaveEnded() {
        give(3);
        threads.forEach(Runnable::run);
        threads.clear();

        give(1);

        assertThat(threads).hasSize(1);
        threads.get(0).run();
        assertThat(done).hasSize(4);
    }

    @Test
    void shouldGoOnWhenATaskThrows() {
        few.execute(() -> {
            throw new IllegalStateException("of this test");
        });
        give(1);

        threads.get(0).run();

        assertThat(done).containsExactly("task 1");
    }

    /** Jetty's pool does so when there is no memory for another thread. */
    @Test
    void shouldTakeNoMoreThreadsWhenThePoolRunsATaskThatItSeemedToRefuse() {
        AtomicBoolean isMemoryShort = new AtomicBoolean(true);
        LimitedExecutor unlucky = new LimitedExecutor(
                task -> {
                    threads.add(task);
                    if (isMemoryShort.get()) {
                        throw new OutOfMemoryError("of this test");
                    }
                },
                2);
        unlucky.execute(() -> done.add("first"));
        isMemoryShort.set(false);
        threads.remove(0).run();

        for (int i = 0; i < 5; i++) {
            unlucky.execute(() -> done.add("next"));
        }

        assertThat(threads).hasSize(2);
        threads.forEach(Runnable::run);
        assertThat(done).hasSize(6).startsWith("first");
    }

    @Test
    void shouldCloseTheTasksWhenThePoolHasStopped() {
        LimitedExecutor stopped = new LimitedExecutor(
                task -> {
                    throw new RejectedExecutionException("stopped");
                },
                2);

        stopped.execute(new ClosingTask(done));
        stopped.execute(new ClosingTask(done));

        assertThat(done).containsExactly("closed", "closed");
    }

    /** What waits for the timer, which runs when the test says so. */
    private final List<Runnable> timer = new ArrayList<>();

    private final LimitedExecutor growing = LimitedExecutor.growing(threads::add, 1, timer::add);

    /** The first look sees that the present task has begun, the second that no other has. */
    private void lookTwice() {
        timer.remove(0).run();
        timer.remove(0).run();
    }

    /** Runs a task that lasts for two looks, with more tasks behind it. */
    private void blockBefore(int tasks) {
        growing.execute(this::lookTwice);
        for (int i = 0; i < tasks; i++) {
            growing.execute(() -> done.add("behind"));
        }
        threads.remove(0).run();
    }

    @Test
    void shouldReplaceAThreadByTwoWhenTasksWaitTooLong() {
        blockBefore(5);

        assertThat(done).as("done by the thread that was replaced").isEmpty();
        assertThat(threads).hasSize(2);
        threads.forEach(Runnable::run);
        assertThat(done).hasSize(5);
    }

    @Test
    void shouldReplaceAThreadOnlyAfterManyLooksWhenItKeepsTakingTasks() {
        List<Integer> threadsAskedFor = new ArrayList<>();
        for (int i = 0; i < 100; i++) {
            growing.execute(() -> {
                timer.remove(0).run();
                threadsAskedFor.add(threads.size());
            });
        }

        threads.remove(0).run();

        assertThat(threadsAskedFor).containsExactly(0, 0, 0, 0, 0, 0, 0, 2);
    }

    @Test
    void shouldNotCountAThreadThatStillBlocksWhenItHasBeenReplaced() {
        growing.execute(() -> {
            lookTwice();
            threads.remove(0).run();
            growing.execute(() -> done.add("later"));
            threads.remove(0).run();
            done.add("blocking");
        });
        growing.execute(() -> done.add("behind"));

        threads.remove(0).run();

        assertThat(done).containsExactly("behind", "later", "blocking");
    }

    @Test
    void shouldAskForNoMoreThreadsWhenThePoolHasNoneForTheLastOnes() {
        blockBefore(5);

        timer.remove(0).run();

        assertThat(threads).hasSize(2);
        assertThat(timer).hasSize(1);
    }

    @Test
    void shouldNeitherGrowNorTimeWhenABurstIsOverInTime() {
        for (int i = 0; i < 100; i++) {
            growing.execute(() -> done.add("quick"));
        }
        threads.remove(0).run();

        timer.remove(0).run();

        assertThat(done).hasSize(100);
        assertThat(threads).isEmpty();
        assertThat(timer).isEmpty();
    }
}
