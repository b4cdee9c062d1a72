package dev.rafthttp.system.clients;

import static org.assertj.core.api.Assertions.assertThat;

import dev.rafthttp.testkit.Checkout;
import dev.rafthttp.testkit.Toolchains;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.function.ThrowingConsumer;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/** Follows docs/guides/sidecar.md to move a cluster from etcd's rafthttp package to sidecars and back. */
@Tag("nodes")
class GoRaftMigrationIT {
    private static final String MODULE = "examples/etcd-raft";

    private final List<RaftMember> members = new ArrayList<>();

    @TempDir(cleanup = CleanupMode.ON_SUCCESS)
    private Path directory;

    @AfterEach
    void close() {
        members.forEach(RaftMember::close);
    }

    @Test
    @Timeout(value = 15, unit = TimeUnit.MINUTES)
    void shouldKeepAcknowledgedWritesWhenClusterMovesToSidecarsAndBack() throws Throwable {
        Path withEtcd = build("with-etcd", "tests/bench/peers/etcd-raft/store.mod");
        Path withSidecar = build("with-sidecar", MODULE + "/go.mod");
        for (String id : List.of("1", "2", "3")) {
            members.add(new RaftMember(id, directory));
        }
        String urls = StoreCluster.urls(members);
        for (RaftMember member : members) {
            member.startNode(withEtcd, urls, "--node=etcd");
        }

        Writers writers = new Writers(members);
        try (writers) {
            writers.awaitProgress();
            moveEach(member -> {
                startSidecar(member, "etcd");
                member.startNode(withSidecar, urls);
            });
            for (String dialect : List.of("push", "etcd")) {
                members.forEach(RaftMember::killSidecar);
                members.forEach(member -> startSidecar(member, dialect));
                members.forEach(GoRaftMigrationIT::awaitCatchUp);
                writers.awaitProgress();
            }
            moveEach(member -> member.startNode(withEtcd, urls, "--node=etcd"));
        }

        System.out.println("migration: " + writers);
        for (RaftMember member : members) {
            writers.acknowledged().parallelStream()
                    .forEach(key -> assertThat(member.requestUntilOk("GET", "/kv/" + key, ""))
                            .as("%s on %s", key, member)
                            .isEqualTo("value"));
        }
    }

    private Path build(String name, String moduleFile) {
        Path program = directory.toAbsolutePath().resolve(name);
        Toolchains.go(MODULE, "build", "-modfile=" + Checkout.resolve(moduleFile), "-o", program)
                .check();
        return program;
    }

    /** Restarts the members, the leader last. The first one needs a snapshot from the other kind of transport. */
    private void moveEach(ThrowingConsumer<RaftMember> start) throws Throwable {
        awaitCatchUp(members.get(0));
        String leader = members.get(0).leader();
        List<RaftMember> order = new ArrayList<>(members);
        order.sort(Comparator.comparing(member -> member.id().equals(leader)));
        for (RaftMember member : order) {
            member.close();
            if (member.equals(order.get(0))) {
                new StoreCluster(members)
                        .forceSnapshot(Integer.parseInt(order.get(2).id()));
            }
            start.accept(member);
            awaitCatchUp(member);
        }
    }

    private void startSidecar(RaftMember member, String dialect) {
        Stream<String> peers = members.stream()
                .filter(each -> !each.equals(member))
                .map(each -> "--peer=" + each.id() + "=" + each.peers());
        member.startSidecar(Stream.concat(peers, Stream.of("--peer-dialect=" + dialect, "--server-version=3.7.0"))
                .toArray(String[]::new));
    }

    /** A member acknowledges a write only after it has applied the log up to that write. */
    private static void awaitCatchUp(RaftMember member) {
        member.requestUntilOk("PUT", "/kv/key", "value");
    }
}
