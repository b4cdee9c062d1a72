package dev.rafthttp.sidecarclient;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class SupervisorTest {
    @Test
    void shouldStopAgainWhenStoppingRunsOutOfMemory() {
        List<Throwable> causes = new ArrayList<>();
        Supervisor supervisor = new Supervisor(failure -> {
            causes.add(failure.getCause());
            if (causes.size() == 1) {
                throw new OutOfMemoryError("still full");
            }
        });
        Error error = new OutOfMemoryError("full");

        assertThatThrownBy(() -> supervisor.run(() -> {
                    throw error;
                }))
                .isSameAs(error);

        assertThat(causes).containsExactly(error, error);
    }
}
