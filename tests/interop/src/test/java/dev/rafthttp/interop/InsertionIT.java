package dev.rafthttp.interop;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.rafthttp.testkit.AcknowledgedWrites;
import dev.rafthttp.testkit.Command;
import dev.rafthttp.testkit.Jvm;
import dev.rafthttp.testkit.WriteLoad;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Follows the steps of "Into a running cluster" in docs/guides/relay.md while clients are writing. */
@Tag("etcd")
class InsertionIT {
    private static final URI NODE = URI.create("http://127.0.0.1:2381");
    private static final int TARGET_PORT_OFFSET = 10_000;
    private static final int FIRST_FRONTEND_PORT = 11_380;

    @TempDir(factory = InMemoryTempDirFactory.class, cleanup = CleanupMode.ON_SUCCESS)
    private Path directory;

    private final List<Relay> relays = new ArrayList<>();

    @ParameterizedTest
    @EnumSource(names = {"DIRECT_ON_ONE_HOST", "DIRECT_ON_HOSTS"})
    void shouldInsertRelaysWithoutLosingWrites(Topology.Form form) throws IOException {
        boolean isOnOneHost = form == Topology.Form.DIRECT_ON_ONE_HOST;
        AcknowledgedWrites written = new AcknowledgedWrites();
        try (EtcdCluster cluster =
                EtcdCluster.start(EtcdRelease.forTests(), form, directory, EtcdCluster.STABLE_LEADER_FLAGS)) {
            try (WriteLoad load = Puts.start(cluster, cluster.members(), written, "inserting")) {
                if (isOnOneHost) {
                    startRelayForAll(cluster);
                } else {
                    cluster.members().forEach(member -> startRelayBeside(cluster, member));
                }
                relays.forEach(Relay::awaitReady);
                await().atMost(ClusterScenarios.TIMEOUT).untilAsserted(() -> {
                    Command.Result early = status(cluster.member("a"));
                    assertThat(early.stdout()).contains("b cannot be routed");
                    assertThat(early.status()).isEqualTo(3);
                });

                for (EtcdMember member : cluster.members()) {
                    URI frontend = isOnOneHost ? member.urls().real() : loopbackFrontend(cluster, member);
                    if (!isOnOneHost) {
                        cluster.etcdctlWithRetry(
                                List.of("member", "update", cluster.idOf(member), "--peer-urls=" + frontend));
                    }
                    member.process().kill();
                    member.restartAt(member.urls().withReal(target(frontend)));
                    cluster.awaitHealthy();
                    load.awaitMore(100, ClusterScenarios.TIMEOUT);
                }

                for (EtcdMember member : cluster.members()) {
                    await().atMost(Duration.ofMinutes(2))
                            .untilAsserted(() -> assertThat(status(member).stdout())
                                    .contains("No problems detected; the leader is"));
                }
                load.awaitMore(200, ClusterScenarios.TIMEOUT);
            }
            cluster.assertSameHash();
            Puts.assertRetained(written, cluster.client(cluster.member("a")));
        } finally {
            Closeables.closeAll(relays);
        }
    }

    private void startRelayForAll(EtcdCluster cluster) {
        String targets = cluster.members().stream()
                .map(member -> targets(member, member.urls().real()))
                .collect(Collectors.joining(","));
        startRelay(cluster.member("a").urls().host(), "--targets=" + targets);
    }

    private void startRelayBeside(EtcdCluster cluster, EtcdMember member) {
        String uplinks = cluster.members().stream()
                .filter(other -> !other.equals(member))
                .map(other -> other.name() + "=" + uplink(other))
                .collect(Collectors.joining(","));
        startRelay(
                member.urls().host(),
                "--local=" + member.name(),
                "--listen-uplink=" + uplink(member),
                "--uplinks=" + uplinks,
                "--targets=" + targets(member, loopbackFrontend(cluster, member)));
    }

    private void startRelay(Host host, String... options) {
        List<String> all = new ArrayList<>(List.of(options));
        all.add("--target-port-offset=" + TARGET_PORT_OFFSET);
        relays.add(new Relay(host, NODE, all, directory.resolve("relay-" + host.name())));
    }

    /** Returns the member's new and old listen URL. */
    private static String targets(EtcdMember member, URI frontend) {
        return member.name() + "=" + target(frontend) + "," + member.name() + "="
                + member.urls().real();
    }

    private static URI loopbackFrontend(EtcdCluster cluster, EtcdMember member) {
        return URI.create(
                "http://127.0.0.1:" + (FIRST_FRONTEND_PORT + cluster.members().indexOf(member)));
    }

    private static URI target(URI frontend) {
        return URI.create("http://127.0.0.1:" + (frontend.getPort() + TARGET_PORT_OFFSET));
    }

    private static String uplink(EtcdMember member) {
        return "http://" + member.urls().host().address() + ":2480";
    }

    private static Command.Result status(EtcdMember member) {
        List<String> command = new ArrayList<>(member.urls().host().prefix());
        command.addAll(Jvm.rafthttp(List.of("status")).words());
        return Command.of(command).timeout(ClusterScenarios.TIMEOUT).run();
    }
}
