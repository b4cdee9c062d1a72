package dev.rafthttp.system.process;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.rafthttp.cli.options.Shutdown;
import dev.rafthttp.sidecar.fixture.SidecarFixture;
import dev.rafthttp.sidecar.fixture.Sidecars;
import dev.rafthttp.sidecar.fixture.TestNode;
import dev.rafthttp.testkit.ChildProcess;
import dev.rafthttp.testkit.Command;
import dev.rafthttp.testkit.Jvm;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests processes whose log output is blocked or whose shutdown hangs. */
@Tag("service")
class StalledProcessIT extends SidecarFixture {
    private Command sidecar() {
        return commandOfA(
                List.of(),
                nodeA,
                "--shutdown-grace=30s",
                // At this level Jetty logs from every thread, which fills the pipe quickly.
                "--log-level=trace");
    }

    @Test
    void shouldDeliverMessagesAndExitWhenStderrIsBlocked() throws Exception {
        startWithNode(optionsOfB());
        ChildProcess sidecar = sidecar().startUnread();
        running.add(sidecar);
        sidecar.awaitHealthy(nodeA);
        awaitStreams();

        // Each request logs hundreds of lines, filling the pipe and then the log queue.
        for (int i = 0; i < 100; i++) {
            assertThat(get(nodeA.resolve("/healthz")).statusCode()).isEqualTo(200);
        }
        try (TestNode node = attach(optionsOfA())) {
            // Retry, because messages written to a closing stream are lost.
            await().atMost(AWAIT_TIMEOUT).until(() -> {
                node.send(Sidecars.message(1));
                return firstPeerOf(nodeB).get("received").getAsLong() > 0;
            });
        }

        // Signal through the process handle, because Process.destroy would close the pipes and unblock the log writer.
        sidecar.process().toHandle().destroy();
        assertThat(sidecar.awaitExit(AWAIT_TIMEOUT)).isZero();
    }

    @Test
    void shouldExitAtDeadlineWhenShutdownHangs() {
        ChildProcess stuck = Jvm.main(List.of(), NeverStops.class, List.of()).start(directory.resolve("log"));
        running.add(stuck);
        await().atMost(AWAIT_TIMEOUT).until(() -> stuck.output().contains("running"));

        assertThat(stuck.terminate()).isOne();
    }

    static final class NeverStops {
        public static void main(String[] args) {
            CompletableFuture<Integer> status = new CompletableFuture<>();
            Shutdown.onSignal(() -> {}, status);
            System.out.println("running");
            status.join();
        }
    }

    @Override
    protected long sessionNanos() {
        return System.nanoTime();
    }
}
