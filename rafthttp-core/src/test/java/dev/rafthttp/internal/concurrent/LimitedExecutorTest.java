package dev.rafthttp.internal.concurrent;

import static org.assertj.core.api.Assertions.assertThat;

import dev.rafthttp.testkit.ExpectedErrors;
import dev.rafthttp.testkit.LogLines;
import dev.rafthttp.testkit.ManualExecutor;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class LimitedExecutorTest {
    private final ManualExecutor threads = new ManualExecutor();
    private final LimitedExecutor executor = new LimitedExecutor(threads, 2);
    private final List<Integer> ran = new ArrayList<>();

    @Test
    void shouldRunTasksInOrderWithinThreadLimit() {
        for (int round = 0; round < 2; round++) {
            ran.clear();
            List.of(1, 2, 3, 4).forEach(task -> executor.execute(() -> ran.add(task)));
            assertThat(threads.pending()).isEqualTo(2);

            threads.runAll();
            assertThat(ran).containsExactly(1, 2, 3, 4);
        }
    }

    @Test
    @ExpectedErrors("IllegalStateException: broken")
    void shouldLogAndContinueWhenTaskThrows() {
        try (LogLines log = LogLines.of(LimitedExecutor.class)) {
            executor.execute(() -> {
                throw new IllegalStateException("broken");
            });
            executor.execute(() -> ran.add(1));
            threads.runNext();

            assertThat(ran).containsExactly(1);
            assertThat(log.all()).hasSize(1);
        }
    }
}
