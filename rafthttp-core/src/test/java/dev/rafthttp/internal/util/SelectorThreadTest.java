package dev.rafthttp.internal.util;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class SelectorThreadTest {
    private final List<String> order = new ArrayList<>();

    @Test
    void shouldRunDeferredTasksWhenOutermostTurnEnds() {
        SelectorThread.runTurn(() -> {
            SelectorThread.runTurn(() -> SelectorThread.defer(() -> order.add("write")));
            order.add("read");
        });

        assertThat(order).containsExactly("read", "write");
        assertThat(SelectorThread.isCurrent()).isFalse();
    }

    @Test
    void shouldRunDeferredTasksWhenTurnThrows() {
        Runnable reads = () -> {
            SelectorThread.defer(() -> order.add("write"));
            throw new IllegalStateException("read failed");
        };

        assertThatThrownBy(() -> SelectorThread.runTurn(reads)).hasMessage("read failed");

        assertThat(order).containsExactly("write");
        assertThat(SelectorThread.isCurrent()).isFalse();
    }

    @Test
    void shouldRejectDeferredTaskOutsideTurn() {
        assertThatIllegalStateException().isThrownBy(() -> SelectorThread.defer(() -> {}));
    }
}
