package dev.rafthttp.system.dist;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.gson.Gson;
import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import com.google.protobuf.ByteString;
import dev.rafthttp.ClusterId;
import dev.rafthttp.MemberId;
import dev.rafthttp.RaftCallback;
import dev.rafthttp.raftpb.Entry;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.raftpb.MessageType;
import dev.rafthttp.sidecarclient.SidecarClient;
import dev.rafthttp.testkit.Checkout;
import dev.rafthttp.testkit.ChildProcess;
import dev.rafthttp.testkit.Command;
import dev.rafthttp.testkit.FreeUrls;
import dev.rafthttp.testkit.SidecarLauncher;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.regex.Pattern;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.yaml.snakeyaml.Yaml;

/**
 * Fills and drains the queues of a sidecar that runs in a cgroup. The resource settings, heap size and probes come from
 * the Kubernetes manifest. Prints the startup time and peak memory usage.
 */
@Tag("service")
@Timeout(value = 10, unit = TimeUnit.MINUTES)
class ResourceLimitsIT {
    private static final ByteString DATA = ByteString.copyFrom(new byte[1 << 20]);
    private static final Duration TIMEOUT = Duration.ofMinutes(4);
    private static final Pattern OVERFLOW = Pattern.compile("reason=\"(memory_limit|queue_full)\".*} [1-9]");

    @TempDir
    private static Path directory;

    private static Path home;
    private static JsonObject container;

    private final List<URI> peers = List.of(FreeUrls.next(), FreeUrls.next());
    private final List<URI> apis = List.of(FreeUrls.next(), FreeUrls.next());
    private final ScheduledExecutorService load = Executors.newSingleThreadScheduledExecutor();
    private final CompletableFuture<Void> resumed = new CompletableFuture<>();
    private final AtomicLong receivedBytes = new AtomicLong();

    @BeforeAll
    @Timeout(value = 10, unit = TimeUnit.MINUTES)
    static void install() throws IOException {
        home = Distribution.unpack(directory);
        Distribution.createCache(home);
        Object manifest =
                new Yaml().load(Files.readString(Checkout.resolve("deploy/kubernetes/base/statefulset.yaml")));
        container = at(new Gson().toJsonTree(manifest), "spec.template.spec.initContainers")
                .getAsJsonArray()
                .get(0)
                .getAsJsonObject();
    }

    @AfterEach
    void stopLoad() {
        load.shutdownNow();
    }

    /**
     * Returns the CPU limits to test. The manifest sets no limit, but on a fully loaded machine a container receives
     * only the CPU that it requests.
     */
    static LongStream millicores() {
        return LongStream.of(quantity("resources.requests.cpu", "m"), 250).distinct();
    }

    @ParameterizedTest(name = "{0}m")
    @MethodSource("millicores")
    void shouldPassProbesAndStayWithinMemoryLimitWhenQueuesFill(long millicores) throws Exception {
        long memoryBytes = quantity("resources.limits.memory", "Gi") << 30;
        try (Cgroup cgroup = new Cgroup(millicores, memoryBytes);
                ChildProcess peer = start(2, Stream.of(home.resolve("bin/rafthttp")))) {
            peer.awaitHealthy(apis.get(1));
            long startNanos = System.nanoTime();
            try (ChildProcess sidecar = start(1, cgroup.exec(home.resolve("bin/rafthttp")));
                    SidecarClient node = node(1);
                    SidecarClient peerNode = node(2)) {
                probe(cgroup, "startupProbe");
                long startMillis = TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - startNanos);
                node.start();
                peerNode.start();
                probe(cgroup, "readinessProbe");

                load.scheduleWithFixedDelay(
                        () -> {
                            node.send(append(1, 2));
                            peerNode.send(append(2, 1));
                        },
                        0,
                        20,
                        TimeUnit.MILLISECONDS);
                // Both nodes are stalled, so the send queues overflow once the receive queues are full.
                for (URI api : apis) {
                    Command metrics = Command.of("curl", "--silent", api.resolve("/metrics"));
                    await().atMost(TIMEOUT)
                            .pollInterval(Duration.ofSeconds(2))
                            .until(() -> OVERFLOW.matcher(metrics.check()).find());
                }
                probe(cgroup, "livenessProbe");
                resumed.complete(null);
                await().atMost(TIMEOUT).until(() -> receivedBytes.get() > memoryBytes / 2 || !sidecar.isAlive());
                probe(cgroup, "livenessProbe");

                assertThat(cgroup.peakBytes()).isLessThan(memoryBytes);
                System.out.printf(
                        "%dm: startup probe passed after %d ms, peak memory %d MiB%n",
                        millicores, startMillis, cgroup.peakBytes() >> 20);
            }
        }
    }

    /** Runs a probe in the cgroup, failing once the probe's failure threshold is reached. */
    private void probe(Cgroup cgroup, String name) {
        JsonObject probe = container.getAsJsonObject(name);
        int attempts =
                probe.has("failureThreshold") ? probe.get("failureThreshold").getAsInt() : 3;
        List<JsonElement> words = at(probe, "exec.command").getAsJsonArray().asList();
        Stream<Object> healthcheck = Stream.concat(
                cgroup.exec("timeout", probe.get("timeoutSeconds"), Checkout.resolve("deploy/docker/healthcheck")),
                words.stream().skip(1).map(JsonElement::getAsString));
        Command command = Distribution.command(home, healthcheck).env("RAFTHTTP_LISTEN_NODE", apis.get(0));
        Duration period = Duration.ofSeconds(probe.get("periodSeconds").getAsLong());
        await(name)
                .pollDelay(Duration.ZERO)
                .pollInterval(period)
                .atMost(period.multipliedBy(attempts))
                .until(() -> command.run().status() == 0);
    }

    private ChildProcess start(int id, Stream<?> launcher) throws IOException {
        List<String> arguments = SidecarLauncher.member(String.valueOf(id), "1")
                .peers(peers)
                .listenNode(apis.get(id - 1))
                .arguments();
        JsonElement javaOptions = container.getAsJsonArray("env").asList().stream()
                .filter(variable -> at(variable, "name").getAsString().equals("JAVA_OPTS"))
                .findFirst()
                .orElseThrow();
        Path workDirectory = Files.createTempDirectory(directory, "sidecar");
        return Distribution.command(home, Stream.concat(launcher, arguments.stream()))
                .in(workDirectory)
                .env("JAVA_OPTS", at(javaOptions, "value").getAsString())
                .start(workDirectory.resolve("log"));
    }

    private SidecarClient node(int id) {
        RaftCallback stalling = envelope -> {
            receivedBytes.addAndGet(DATA.size());
            return resumed;
        };
        return SidecarClient.builder(apis.get(id - 1), new MemberId(id), new ClusterId(1))
                .build(stalling);
    }

    private static Message append(long from, long to) {
        return Message.newBuilder()
                .setType(MessageType.MsgApp)
                .setFrom(from)
                .setTo(to)
                .setTerm(1)
                .addEntries(Entry.newBuilder().setTerm(1).setIndex(1).setData(DATA))
                .build();
    }

    /** Returns a quantity from the manifest, asserting that it uses {@code unit}. */
    private static long quantity(String path, String unit) {
        String quantity = at(container, path).getAsString();
        assertThat(quantity).endsWith(unit);
        return Long.parseLong(quantity.replace(unit, ""));
    }

    private static JsonElement at(JsonElement root, String path) {
        JsonElement element = root;
        for (String key : path.split("\\.", -1)) {
            element = element.getAsJsonObject().get(key);
        }
        return element;
    }
}
