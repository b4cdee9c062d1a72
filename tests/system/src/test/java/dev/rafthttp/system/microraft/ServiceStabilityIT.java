package dev.rafthttp.system.microraft;

import static org.assertj.core.api.Assertions.assertThat;

import dev.rafthttp.testkit.Command;
import dev.rafthttp.testkit.TcpProxy;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The transport's reports must not depose a healthy leader. */
@Tag("stress")
@Timeout(value = 15, unit = TimeUnit.MINUTES)
class ServiceStabilityIT {
    private final Map<List<Integer>, TcpProxy> links = new HashMap<>();

    @TempDir(cleanup = CleanupMode.ON_SUCCESS)
    private Path directory;

    @AfterEach
    void closeLinks() {
        links.values().forEach(TcpProxy::close);
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 8})
    void shouldKeepTermUnderLoadWhenLinksAndFollowersFail(int groups) throws Exception {
        try (ServiceProcesses service = new ServiceProcesses(directory, groups)) {
            service.route = (from, to) -> links.computeIfAbsent(
                            List.of(from, to), pair -> new TcpProxy(service.urls.get(to - 1)))
                    .url();
            ServiceProcesses.IDS.forEach(service::start);
            service.lead(1);
            service.execute(1, "write 1000 8");
            service.awaitWrites(1000);
            long terms = service.status(1).terms();

            for (int round = 0; round < 5; round++) {
                links.values().forEach(TcpProxy::cut);
                service.awaitWrites(5000);
            }

            service.kill(3);
            service.start(3);
            service.awaitCaughtUp();

            // The follower reports its leader down, and the leader's queues to it overflow.
            List<TcpProxy> toFollower = List.of(links.get(List.of(1, 2)), links.get(List.of(2, 1)));
            toFollower.forEach(link -> link.silent(true));
            ServiceProcesses.eventually().until(() -> !service.status(2).isCaughtUp());
            toFollower.forEach(link -> link.silent(false));
            service.awaitCaughtUp();

            ProcessHandle leader = service.process(1).process().toHandle();
            // One shell sends both signals, so that a busy machine hardly extends the pause.
            Command.of("bash", "-c", "kill -STOP $0; sleep 0.8; kill -CONT $0", leader.pid())
                    .check();
            service.awaitWrites(5000);

            service.assertConverges();
            assertThat(service.executeAtAll("status")).allMatch(status -> status.terms() == terms);
        }
    }
}
