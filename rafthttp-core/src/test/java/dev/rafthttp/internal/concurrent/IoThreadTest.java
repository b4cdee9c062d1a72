package dev.rafthttp.internal.concurrent;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class IoThreadTest {
    private final List<String> order = new ArrayList<>();

    @Test
    void shouldRunDeferredTasksWhenOutermostTurnEnds() {
        IoThread.runTurn(() -> {
            IoThread.runTurn(() -> IoThread.defer(() -> order.add("write")));
            order.add("read");
        });

        assertThat(order).containsExactly("read", "write");
        assertThat(IoThread.isCurrent()).isFalse();
    }

    @Test
    void shouldRunDeferredTasksWhenTurnThrows() {
        Runnable reads = () -> {
            IoThread.defer(() -> order.add("write"));
            throw new IllegalStateException("read failed");
        };

        assertThatThrownBy(() -> IoThread.runTurn(reads)).hasMessage("read failed");

        assertThat(order).containsExactly("write");
        assertThat(IoThread.isCurrent()).isFalse();
    }

    @Test
    void shouldRejectDeferredTaskOutsideTurn() {
        assertThatIllegalStateException().isThrownBy(() -> IoThread.defer(() -> {}));
    }
}
