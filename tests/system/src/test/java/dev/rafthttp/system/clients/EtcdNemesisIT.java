package dev.rafthttp.system.clients;

import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static java.util.concurrent.TimeUnit.MINUTES;
import static org.assertj.core.api.Assertions.assertThat;

import dev.rafthttp.junit.RaftRelay;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.function.Consumer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** Runs the nemesis against etcd, through the JUnit extension. */
@Tag("nodes")
@Timeout(value = 15, unit = MINUTES)
class EtcdNemesisIT {
    @RegisterExtension
    static final RaftRelay RELAY = RaftRelay.between("a", "b", "c");

    @Test
    void shouldRaiseNoAlarm(@TempDir Path directory) throws Exception {
        HttpClient http =
                HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
        List<Process> processes = new ArrayList<>();
        for (String member : RELAY.members()) {
            processes.add(RELAY.startEtcd(member, directory));
        }

        runWhileWriting(RELAY, RELAY.members(), member -> {
            HttpRequest put = HttpRequest.newBuilder(RELAY.client(member).resolve("/v3/kv/put"))
                    .POST(BodyPublishers.ofString("{\"key\": \"aw==\", \"value\": \"dg==\"}"))
                    .timeout(Duration.ofSeconds(2))
                    .build();
            http.sendAsync(put, BodyHandlers.discarding());
        });

        // They must not write to the directory while it is deleted.
        processes.forEach(process -> process.destroyForcibly().onExit().join());
    }

    static <T> void runWhileWriting(RaftRelay relay, List<T> members, Consumer<T> write) throws Exception {
        ScheduledExecutorService writer = Executors.newSingleThreadScheduledExecutor();
        try {
            var writes = writer.scheduleWithFixedDelay(() -> members.forEach(write), 0, 100, MILLISECONDS);

            System.out.println(relay.runNemesisRounds(1));

            assertThat(writes.isDone()).as("the writer has failed").isFalse();
        } finally {
            writer.shutdownNow();
        }
    }
}
