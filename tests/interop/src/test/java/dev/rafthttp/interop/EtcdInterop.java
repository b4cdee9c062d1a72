package dev.rafthttp.interop;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.rafthttp.testkit.AcknowledgedWrites;
import dev.rafthttp.testkit.Command;
import dev.rafthttp.testkit.WriteLoad;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;

/** The full set of scenarios, run against every topology without TLS. */
abstract class EtcdInterop extends CoreInterop {
    EtcdInterop(Topology.Form form) {
        super(form);
    }

    @Test
    @Order(10)
    void shouldReplicateWritesFromAllMembers() {
        Puts.complete(cluster, cluster.members(), written, "all", 2_000, 64);
    }

    @Test
    @Order(30)
    void shouldAcceptWritesDuringLeadershipTransfer() {
        EtcdMember next = cluster.followers().get(0);
        try (WriteLoad load = Puts.start(cluster, cluster.members(), written, "handed-over")) {
            awaitPuts(load, 200);
            cluster.transferLeadershipTo(next);
            awaitPuts(load, 200);
        }
    }

    @Test
    @Order(40)
    void shouldRenewLeaseThroughFollower() {
        Etcdctl follower = cluster.etcdctl(cluster.followers().get(0));
        String lease = follower.run("lease", "grant", "60").split(" ")[1];
        long granted = System.nanoTime();
        follower.run("put", "--lease=" + lease, "leased", "here");

        // Renew the lease until its remaining TTL is longer than it would be without a renewal.
        await("lease TTL to be extended")
                .atMost(Duration.ofSeconds(55))
                .pollInterval(Duration.ofMillis(200))
                .until(() -> {
                    follower.run("lease", "keep-alive", "--once", lease);
                    long elapsed = TimeUnit.NANOSECONDS.toSeconds(System.nanoTime() - granted);
                    return secondsLeft(lease) > 60 - elapsed;
                });

        follower.run("lease", "revoke", lease);
        assertThat(follower.run("get", "leased")).isEmpty();
    }

    @Test
    @Order(60)
    void shouldReconnectWhenPeerUrlChanges() {
        EtcdMember moving = cluster.followers().get(0);
        audit.markDisrupted(moving);

        cluster.move(moving);

        cluster.awaitHealthy();
        assertThat(cluster.advertised(moving))
                .isEqualTo(Set.of(moving.urls().frontend().toString()));
        Puts.complete(cluster, List.of(moving), written, "moved", 200, 64);
    }

    @Test
    @Order(90)
    void shouldRestoreClusterFromSnapshot() {
        Path saved = directory.resolve("saved.db");
        cluster.etcdctl(cluster.leader()).run("snapshot", "save", saved.toString());
        EtcdCluster.Preparation restore = (member, data, bootstrap) -> {
            List<String> command = new ArrayList<>(List.of(
                    release.snapshotTool(),
                    "snapshot",
                    "restore",
                    saved.toString(),
                    "--name=" + member.name(),
                    "--data-dir=" + data,
                    "--initial-advertise-peer-urls=" + member.frontend()));
            command.addAll(bootstrap);
            Command.of(command).timeout(TIMEOUT).check();
        };

        try (EtcdCluster restored =
                EtcdCluster.start(release, form, "restored", directory.resolve("restored"), restore)) {
            LogAudit restoredAudit = new LogAudit(restored);
            AcknowledgedWrites newWrites = new AcknowledgedWrites();
            Puts.complete(restored, restored.members(), newWrites, "after-the-restore", 200, 64);

            restored.assertSameHash();
            Puts.assertRetained(written, restored.client(restored.leader()));
            Puts.assertRetained(newWrites, restored.client(restored.leader()));
            restoredAudit.assertNoUnexpectedWarnings();
        }
    }

    private long secondsLeft(String lease) {
        return cluster.etcdctl()
                .json("lease", "timetolive", lease)
                .getAsJsonObject()
                .get("ttl")
                .getAsLong();
    }
}
