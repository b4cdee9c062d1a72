package dev.rafthttp.internal.http;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

import dev.rafthttp.internal.http.UnauthenticatedExecutor.Stage;
import dev.rafthttp.testkit.ManualExecutor;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class UnauthenticatedExecutorTest {
    private final ManualExecutor pool = new ManualExecutor();
    private final UnauthenticatedExecutor executor = new UnauthenticatedExecutor(pool);
    private final List<String> served = new ArrayList<>();

    @BeforeEach
    void occupyAllThreads() {
        for (int i = 0; i < UnauthenticatedExecutor.THREADS; i++) {
            executor.execute(i, "10.0.0.9", Stage.NEW, () -> {});
        }
    }

    @Test
    void shouldAlternateBetweenAddressesStartingWithNewestConnections() {
        List.of("a1", "a2", "a3").forEach(connection -> submit(connection, "10.0.0.1", Stage.NEW));
        List.of("b1", "b2").forEach(connection -> submit(connection, "10.0.0.2", Stage.NEW));
        assertThat(pool.pending()).isEqualTo(UnauthenticatedExecutor.THREADS);

        pool.runAll();

        assertThat(served).containsExactly("a3", "b2", "a2", "b1", "a1");
    }

    @Test
    void shouldServeNewConnectionAfterOneBusyConnection() {
        for (int i = 0; i < 100; i++) {
            submit("busy" + i, "10.0.0.1", Stage.BUSY);
        }
        submit("new", "10.0.0.1", Stage.NEW);

        pool.runAll();

        assertThat(served).hasSize(101).startsWith("busy0", "new", "busy1");
    }

    @Test
    void shouldNotQueueStartedHandshakeBehindNewConnections() {
        List.of("a", "b", "c").forEach(connection -> submit(connection, "10.0.0.1", Stage.NEW));
        submit("started", "10.0.0.1", Stage.STARTED);

        pool.runAll();

        assertThat(served).containsExactly("c", "started", "b", "a");
    }

    @Test
    void shouldNotKeepClosedConnectionInQueue() {
        List.of("first", "second", "closed").forEach(connection -> submit(connection, "10.0.0.1", Stage.BUSY));

        executor.onClosed("closed", "10.0.0.1");
        pool.runAll();

        assertThat(served).containsExactly("closed", "first", "second");
    }

    @Test
    void shouldRestoreLimitAfterTasksThrowOrReleaseTheirThread() {
        executor.execute("releasing", "10.0.0.1", Stage.NEW, UnauthenticatedExecutor::releaseCurrentThread);
        executor.execute("throwing", "10.0.0.1", Stage.NEW, () -> {
            throw new IllegalStateException();
        });
        assertThatIllegalStateException().isThrownBy(pool::runAll);

        List.of("a", "b", "c", "d").forEach(connection -> submit(connection, "10.0.0.1", Stage.NEW));

        assertThat(pool.pending()).isEqualTo(UnauthenticatedExecutor.THREADS);
    }

    private void submit(String connection, String address, Stage stage) {
        executor.execute(connection, address, stage, () -> served.add(connection));
    }
}
