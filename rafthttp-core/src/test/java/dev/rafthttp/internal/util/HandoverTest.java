package dev.rafthttp.internal.util;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.Closeable;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class HandoverTest {
    private final List<Runnable> queued = new ArrayList<>();
    private final List<String> done = new ArrayList<>();

    @Test
    void shouldNotRunTheTaskWhenTheExecutorHasQueuedItAndThrown() {
        OutOfMemoryError noThread = new OutOfMemoryError("of this test");

        assertThatThrownBy(() -> Handover.give(() -> done.add("run"), task -> {
                    queued.add(task);
                    throw noThread;
                }))
                .isSameAs(noThread);
        queued.forEach(Runnable::run);

        assertThat(done).isEmpty();
    }

    @Test
    void shouldNotThrowWhenTheTaskHasRunNevertheless() {
        Handover.give(() -> done.add("run"), task -> {
            task.run();
            throw new OutOfMemoryError("of this test");
        });

        assertThat(done).containsExactly("run");
    }

    @Test
    void shouldCloseTheTaskWhenThePoolStopsBeforeItHasBegun() throws Exception {
        Handover.give(new ClosingTask(done), queued::add);

        ((Closeable) queued.get(0)).close();
        queued.get(0).run();

        assertThat(done).containsExactly("closed");
    }
}
