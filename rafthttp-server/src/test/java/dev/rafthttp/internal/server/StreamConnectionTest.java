package dev.rafthttp.internal.server;

import static org.assertj.core.api.Assertions.assertThat;

import dev.rafthttp.internal.error.PeerException;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Tests the ordering of close, release and complete. */
class StreamConnectionTest {
    private static final Throwable CAUSE = PeerException.unreachable("no byte");

    private final List<String> events = new ArrayList<>();
    private Runnable whileClosing = () -> {};
    private final StreamConnection connection = new StreamConnection(() -> {
        whileClosing.run();
        events.add("closed");
    });

    private void complete() {
        connection.complete(() -> events.add("completed"));
    }

    @Test
    void shouldDeferCompletionWhileClosing() {
        whileClosing = this::complete;

        connection.close(CAUSE);

        assertThat(events).containsExactly("closed", "completed");
    }

    @Test
    void shouldCompleteImmediatelyAfterClose() {
        connection.close(CAUSE);
        assertThat(events).containsExactly("closed");

        complete();

        assertThat(events).containsExactly("closed", "completed");
    }

    @Test
    void shouldIgnoreCloseAfterRelease() {
        connection.release();
        complete();

        connection.close(CAUSE);

        assertThat(events).containsExactly("completed");
    }

    @Test
    void shouldIgnoreReleaseAfterClose() {
        connection.close(CAUSE);
        connection.release();
        connection.close(CAUSE);
        complete();

        assertThat(events).containsExactly("closed", "completed");
    }
}
