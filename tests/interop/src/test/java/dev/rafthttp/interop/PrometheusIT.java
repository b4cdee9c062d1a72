package dev.rafthttp.interop;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import dev.rafthttp.ClusterId;
import dev.rafthttp.MemberId;
import dev.rafthttp.RaftCallback;
import dev.rafthttp.sidecarclient.SidecarClient;
import dev.rafthttp.testkit.Checkout;
import dev.rafthttp.testkit.ChildProcess;
import dev.rafthttp.testkit.Command;
import dev.rafthttp.testkit.FreeUrls;
import dev.rafthttp.testkit.SidecarLauncher;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Scrapes a relay's API, and the metrics ports of two sidecars on Unix sockets, with a real Prometheus server. Checks
 * the alert rules in docs/prometheus and runs every query of the dashboard in docs/grafana.
 */
@Tag("etcd")
class PrometheusIT {
    private static final Duration TIMEOUT = Duration.ofMinutes(3);
    private static final Path DASHBOARD = Checkout.resolve("docs/grafana/rafthttp.json");

    private final URI peerA = FreeUrls.next();
    private final URI peerB = FreeUrls.next();
    private final URI metricsA = FreeUrls.next();
    private final URI metricsB = FreeUrls.next();

    private final List<SidecarClient> nodes = new ArrayList<>();
    private EtcdRelease release;

    @TempDir(factory = InMemoryTempDirFactory.class)
    private Path directory;

    @BeforeEach
    void findPrograms() {
        Command.find("prometheus");
        Command.find("promtool");
        release = EtcdRelease.forTests();
    }

    @AfterEach
    void closeNodes() {
        Closeables.closeAll(nodes);
    }

    private URI socketOf(String id) {
        return URI.create("unix:" + directory.resolve(id + ".sock"));
    }

    private ChildProcess sidecar(String id, URI metrics) {
        return SidecarLauncher.member(id, "1")
                .peer("a", peerA)
                .peer("b", peerB)
                .listenNode(socketOf(id))
                .options("--listen-metrics-urls=" + metrics)
                .snapshotDir(TestDirectories.create(directory.resolve("sidecar-" + id)))
                .fromClassPath()
                .start(directory.resolve("sidecar-" + id + ".log"));
    }

    private void attachNode(ChildProcess sidecar, String id, URI metrics) throws InterruptedException {
        sidecar.awaitHealthy(metrics);
        SidecarClient node = SidecarClient.builder(socketOf(id), MemberId.parse(id), new ClusterId(1))
                .build(envelope -> RaftCallback.ACCEPTED);
        nodes.add(node);
        node.start();
        assertThat(node.awaitConnected(TIMEOUT)).isTrue();
    }

    /** Returns whether the inactive-peer alert is firing for the given instance and peer. */
    private static boolean isFiring(Prometheus prometheus, URI instance, String remote)
            throws IOException, InterruptedException {
        return !prometheus
                .query("ALERTS{alertname='RafthttpPeerInactive', alertstate='firing', instance='%s', Remote='%s'}"
                        .formatted(instance.getAuthority(), remote))
                .isEmpty();
    }

    private static List<String> expressions(JsonObject dashboard) {
        List<String> expressions = new ArrayList<>();
        for (JsonElement panel : dashboard.getAsJsonArray("panels")) {
            if (panel.getAsJsonObject().has("targets")) {
                for (JsonElement target : panel.getAsJsonObject().getAsJsonArray("targets")) {
                    expressions.add(target.getAsJsonObject().get("expr").getAsString());
                }
            }
        }
        return expressions;
    }

    private void assertValidMetrics(URI node) throws IOException, InterruptedException {
        String text = HttpClient.newHttpClient()
                .send(HttpRequest.newBuilder(node.resolve("/metrics")).build(), BodyHandlers.ofString())
                .body();
        assertThat(text).contains("etcd_network_active_peers");
        Path metrics = Files.writeString(directory.resolve("metrics"), text);
        assertThat(Command.of("bash", "-c", "promtool check metrics <\"$0\" 2>&1", metrics.toString())
                        .timeout(TIMEOUT)
                        .check())
                .isEmpty();
    }

    @Test
    void shouldPassRuleTests() {
        String tests = Checkout.resolve("docs/prometheus/rules-test.yml").toString();

        assertThat(Command.of("promtool", "test", "rules", tests)
                        .timeout(TIMEOUT)
                        .check())
                .contains("SUCCESS");
    }

    @Test
    void shouldFireAlertWhenPeerStops() throws Exception {
        try (EtcdCluster cluster = EtcdCluster.start(release, Topology.Form.ONE_RELAY, directory.resolve("etcd"));
                ChildProcess a = sidecar("a", metricsA);
                ChildProcess b = sidecar("b", metricsB)) {
            attachNode(a, "a", metricsA);
            attachNode(b, "b", metricsB);
            URI relay = cluster.topology().relays().get(0).node();
            EtcdMember stopping = cluster.followers().get(0);
            String stoppingId = cluster.idOf(stopping);
            try (Prometheus prometheus =
                    new Prometheus(List.of(relay, metricsA, metricsB), directory.resolve("prometheus"))) {
                // Expect eight active peers: two for each of the relay's three member proxies, and one for each of the
                // two sidecars.
                await().atMost(TIMEOUT)
                        .until(() -> prometheus
                                        .query("etcd_network_active_peers == 1")
                                        .size()
                                == 8);
                assertThat(a.isAlive()).isTrue();
                assertValidMetrics(relay);
                assertValidMetrics(metricsA);
                for (String expression : expressions(
                        JsonParser.parseString(Files.readString(DASHBOARD)).getAsJsonObject())) {
                    prometheus.query(expression.replace("$instance", ".*").replace("$__rate_interval", "1m"));
                }
                await().atMost(TIMEOUT)
                        .until(() -> !isFiring(prometheus, relay, stoppingId) && !isFiring(prometheus, metricsA, "b"));

                stopping.process().kill();
                b.kill();

                await().atMost(TIMEOUT)
                        .until(() -> isFiring(prometheus, relay, stoppingId) && isFiring(prometheus, metricsA, "b"));
            }
        }
    }
}
