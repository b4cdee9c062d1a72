package dev.rafthttp.kvstore.demo;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import dev.rafthttp.kvstore.command.StopSignal;
import dev.rafthttp.testkit.ChildProcess;
import dev.rafthttp.testkit.Jvm;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.PrintStream;
import java.net.ConnectException;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class DemoIT {
    private static final Duration TIMEOUT = Duration.ofMinutes(2);
    private static final long SEED = 42;

    private final StopSignal stop = new StopSignal();
    private final ByteArrayOutputStream printed = new ByteArrayOutputStream();
    private final PrintStream out = new PrintStream(printed, true, StandardCharsets.UTF_8);

    @Test
    void shouldLoseNoWritesWhenLeaderIsKilledAndRestarted() {
        int status = demo(false).run();

        assertThat(status).as(text()).isZero();
        assertThat(text())
                .containsPattern("killed member \\d \\(the leader\\)")
                .containsPattern("member \\d installed a snapshot")
                .contains("3 (equal), 4,096 keys", "none lost")
                .containsSubsequence("killed member", "are reported as lost", "are open again");
        assertThat(compactPercentOfBusiestLink()).as(text()).isGreaterThan(50);
        assertTransportsAreClosed();
    }

    @Test
    void shouldExitAndCloseTransportsWhenStopped() {
        CompletableFuture<Integer> status = CompletableFuture.supplyAsync(demo(false)::run);
        await().atMost(TIMEOUT).until(() -> text().contains("writes/s"));

        stop.raise();

        assertThat(status).succeedsWithin(TIMEOUT).isEqualTo(0);
        assertThat(text()).contains("stopped before the replicas were compared");
        assertTransportsAreClosed();
    }

    @Test
    void shouldServeKeysAfterRunWithKeepOption() throws Exception {
        CompletableFuture<Integer> status = CompletableFuture.supplyAsync(demo(true)::run);
        await().atMost(TIMEOUT).until(() -> text().contains("cluster is still running"));
        Matcher served =
                Pattern.compile("member \\d serves keys at (http\\S+)\\{key}").matcher(text());

        int members = 0;
        while (served.find()) {
            HttpRequest request = HttpRequest.newBuilder(URI.create(served.group(1) + "writer-0/0"))
                    .build();
            assertThat(HttpClient.newHttpClient()
                            .send(request, BodyHandlers.ofString())
                            .body())
                    .as("member at %s", served.group(1))
                    .startsWith("0.");
            members++;
        }
        assertThat(members).isEqualTo(3);

        stop.raise();
        assertThat(status).succeedsWithin(TIMEOUT).isEqualTo(0);
    }

    @Test
    void shouldKeepDashboardsRunningUnderLightLoad(@TempDir Path directory) throws Exception {
        CompletableFuture<Integer> status = CompletableFuture.supplyAsync(
                new Demo(new DemoOptions(3, Duration.ofSeconds(2), 64, true, true, SEED), out, stop, TIMEOUT)::run);
        await().atMost(TIMEOUT).until(() -> text().contains("cluster is still running"));
        List<String> urls = Pattern.compile("dashboard at (\\S+)")
                .matcher(text())
                .results()
                .map(found -> found.group(1))
                .distinct()
                .toList();

        assertThat(urls).hasSize(3).allSatisfy(url -> {
            long before = await().atMost(TIMEOUT)
                    .until(() -> raftAt(url), raft -> raft.has("commit"))
                    .get("commit")
                    .getAsLong();
            await().atMost(TIMEOUT)
                    .until(
                            () -> raftAt(url),
                            raft -> raft.has("commit") && raft.get("commit").getAsLong() > before + 10);
            assertThat(raftAt(url).getAsJsonObject("quorum").toString()).contains("\"voters\":3", "\"assumed\":false");
        });
        assertThat(Jvm.rafthttp(List.of("status", "--node", urls.get(0))).run().output())
                .contains("seen by member 1", "3 voters");
        try (ChildProcess tap = Jvm.rafthttp(List.of("tap", "--node", urls.get(0), "--type", "MsgApp"))
                .start(directory.resolve("tap.log"))) {
            await().atMost(TIMEOUT).untilAsserted(() -> assertThat(tap.output()).containsPattern("\\d → \\d +MsgApp"));
        }
        stop.raise();
        assertThat(status).succeedsWithin(TIMEOUT).isEqualTo(0);
    }

    private static JsonObject raftAt(String dashboard) throws IOException {
        try (InputStream status = URI.create(dashboard + "v1/status").toURL().openStream()) {
            return JsonParser.parseString(new String(status.readAllBytes(), StandardCharsets.UTF_8))
                    .getAsJsonObject()
                    .getAsJsonObject("raft");
        }
    }

    @Test
    void shouldFailWhenLeaderElectionTimesOut() {
        assertThat(new Demo(options(false), out, stop, Duration.ZERO).run()).isEqualTo(1);
        assertThat(text()).containsPattern("PROBLEM: .* within 0 s");
    }

    /** The number of MsgApps depends on the machine's load. On a link with few of them, the first full frames dominate. */
    private double compactPercentOfBusiestLink() {
        return Pattern.compile("(?m)^  \\d -> \\d +([\\d,]+) +([\\d.]+) %")
                .matcher(text())
                .results()
                .max(Comparator.comparingLong(
                        link -> Long.parseLong(link.group(1).replace(",", ""))))
                .map(link -> Double.parseDouble(link.group(2)))
                .orElseThrow();
    }

    private void assertTransportsAreClosed() {
        Matcher ports = Pattern.compile("loopback ports (.*)").matcher(text());
        assertThat(ports.find()).isTrue();
        assertThat(ports.group(1).split(", "))
                .hasSize(3)
                .allSatisfy(port -> assertThatThrownBy(() -> new Socket("127.0.0.1", Integer.parseInt(port)).close())
                        .isInstanceOf(ConnectException.class));
    }

    private Demo demo(boolean keep) {
        return new Demo(options(keep), out, stop, TIMEOUT);
    }

    private static DemoOptions options(boolean keep) {
        return new DemoOptions(3, Duration.ofSeconds(2), 64, keep, false, SEED);
    }

    private String text() {
        return printed.toString(StandardCharsets.UTF_8);
    }
}
