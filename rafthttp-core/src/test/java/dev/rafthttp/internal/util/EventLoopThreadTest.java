package dev.rafthttp.internal.util;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class EventLoopThreadTest {
    private final List<String> order = new ArrayList<>();

    @Test
    void shouldRunDeferredTasksWhenOutermostTurnEnds() {
        EventLoopThread.runTurn(() -> {
            EventLoopThread.runTurn(() -> EventLoopThread.defer(() -> order.add("write")));
            order.add("read");
        });

        assertThat(order).containsExactly("read", "write");
        assertThat(EventLoopThread.isCurrent()).isFalse();
    }

    @Test
    void shouldRunDeferredTasksWhenTurnThrows() {
        Runnable reads = () -> {
            EventLoopThread.defer(() -> order.add("write"));
            throw new IllegalStateException("read failed");
        };

        assertThatThrownBy(() -> EventLoopThread.runTurn(reads)).hasMessage("read failed");

        assertThat(order).containsExactly("write");
        assertThat(EventLoopThread.isCurrent()).isFalse();
    }

    @Test
    void shouldRejectDeferredTaskOutsideTurn() {
        assertThatIllegalStateException().isThrownBy(() -> EventLoopThread.defer(() -> {}));
    }
}
