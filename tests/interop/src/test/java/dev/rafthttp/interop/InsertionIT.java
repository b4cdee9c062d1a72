package dev.rafthttp.interop;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.rafthttp.testkit.AcknowledgedWrites;
import dev.rafthttp.testkit.Command;
import dev.rafthttp.testkit.Jvm;
import dev.rafthttp.testkit.WriteLoad;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Executes the plan printed by {@code rafthttp insert} while clients are writing. */
@Tag("etcd")
class InsertionIT {
    private static final URI NODE = URI.create("http://127.0.0.1:2381");

    @TempDir(factory = InMemoryTempDirFactory.class, cleanup = CleanupMode.ON_SUCCESS)
    private Path directory;

    private final List<Relay> relays = new ArrayList<>();

    @ParameterizedTest
    @EnumSource(names = {"DIRECT_ON_ONE_HOST", "DIRECT_ON_HOSTS"})
    void shouldInsertRelaysWithoutLosingWrites(Topology.Form form) throws IOException {
        AcknowledgedWrites written = new AcknowledgedWrites();
        try (EtcdCluster cluster =
                EtcdCluster.start(EtcdRelease.forTests(), form, directory, EtcdCluster.STABLE_LEADER_FLAGS)) {
            Path list = Files.writeString(
                    directory.resolve("list.json"), cluster.etcdctl().run("member", "list", "-w", "json"));
            String plan = Jvm.rafthttp(List.of("insert")).stdin(list).check();
            String[] steps = plan.replace("\\\n", "").split("\n\n", -1);
            try (WriteLoad load = Puts.start(cluster, cluster.members(), written, "inserting")) {
                startRelays(cluster, commands(steps[1]));
                await().atMost(ClusterScenarios.TIMEOUT).untilAsserted(() -> {
                    Command.Result early = status(cluster.member("a"));
                    assertThat(early.stdout()).contains("b cannot be routed");
                    assertThat(early.status()).isEqualTo(3);
                });

                moveMembers(cluster, commands(steps[2]), load);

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

    private static List<List<String>> commands(String step) {
        return step.lines()
                .filter(line -> !line.startsWith("#"))
                .map(line -> List.of(line.split(" +")))
                .toList();
    }

    /** Runs each relay command on its member's host. The plan lists the commands in member name order. */
    private void startRelays(EtcdCluster cluster, List<List<String>> commands) {
        for (List<String> words : commands) {
            Host host = cluster.members().get(relays.size()).urls().host();
            relays.add(
                    new Relay(host, NODE, words.subList(2, words.size()), directory.resolve("relay-" + host.name())));
        }
        relays.forEach(Relay::awaitReady);
    }

    private static void moveMembers(EtcdCluster cluster, List<List<String>> commands, WriteLoad load) {
        Iterator<EtcdMember> members = cluster.members().iterator();
        for (List<String> words : commands) {
            switch (words.get(0)) {
                case "etcdctl" -> cluster.etcdctlWithRetry(words.subList(1, words.size()));
                case "etcd" -> {
                    EtcdMember member = members.next();
                    member.process().kill();
                    member.restartAt(member.urls().withReal(URI.create(words.get(words.size() - 1))));
                }
                case "until" -> {
                    cluster.awaitHealthy();
                    load.awaitMore(100, ClusterScenarios.TIMEOUT);
                }
                default -> throw new AssertionError("unknown command in plan: " + words);
            }
        }
    }

    private static Command.Result status(EtcdMember member) {
        List<String> command = new ArrayList<>(member.urls().host().prefix());
        command.addAll(Jvm.rafthttp(List.of("status")).words());
        return Command.of(command).timeout(ClusterScenarios.TIMEOUT).run();
    }
}
