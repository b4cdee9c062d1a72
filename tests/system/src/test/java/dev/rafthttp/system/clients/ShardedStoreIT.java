package dev.rafthttp.system.clients;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.gson.Gson;
import com.google.gson.JsonObject;
import com.google.gson.reflect.TypeToken;
import dev.rafthttp.system.Loopback;
import dev.rafthttp.testkit.AcknowledgedWrites;
import dev.rafthttp.testkit.Soak;
import dev.rafthttp.testkit.WriteLoad;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.awaitility.core.ConditionFactory;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests examples/etcd-raft/sharded with 1,000 groups, three members and 10 Hz heartbeats. The sidecars run in their own
 * network namespace so that their traffic can be measured. Each test prints its measurements.
 */
@Tag("nodes")
@Timeout(value = 15, unit = TimeUnit.MINUTES)
class ShardedStoreIT {
    private static final int GROUPS = 1_000;

    /**
     * A group count small enough that all leadership transfers finish within the store's 2 s timeout, even on a loaded
     * machine.
     */
    private static final int FEW_GROUPS = 30;

    private static final Duration IDLE = Soak.of(Duration.ofMinutes(5));
    private static final int CLIENTS = 48;
    private static final int WRITES_PER_PHASE = 200;

    /** Pads the values so that each phase of the test writes more than 1 MiB. */
    private static final String PADDING = "-".repeat(8_000);

    /** Contains the member logs. Kept if the test fails. */
    @TempDir(cleanup = CleanupMode.ON_SUCCESS)
    private Path directory;

    private final List<RaftMember> members = new ArrayList<>();
    private Loopback network;
    private Path program;

    @BeforeEach
    void prepare() throws IOException {
        program = ExampleStore.SHARDED.build(directory);
        network = new Loopback();
        for (String id : List.of("a", "b", "c")) {
            members.add(new RaftMember(
                    id,
                    directory,
                    URI.create("unix:" + directory.resolve(id + ".sock").toAbsolutePath())));
        }
    }

    @AfterEach
    void close() {
        members.forEach(RaftMember::close);
        network.close();
    }

    @Test
    void shouldKeepIdleGroupsStableWithLowTraffic() throws IOException {
        for (RaftMember member : members) {
            // Use an election timeout that is longer than any pause on a loaded machine, but much shorter than the
            // test.
            start(member, "30s");
        }
        awaitLeaders();
        long elections = elections();
        long firstBytes = network.ipBytes();
        long firstHeartbeats = heartbeats();
        long start = System.nanoTime();

        await().during(IDLE)
                .atMost(IDLE.plus(RaftMember.TIMEOUT))
                .pollInterval(Duration.ofSeconds(5))
                .failFast(() -> assertThat(elections()).as("elections").isEqualTo(elections))
                .until(this::allGroupsHaveLeader);

        double seconds = (System.nanoTime() - start) / 1e9;
        double bytes = (network.ipBytes() - firstBytes) / seconds / GROUPS;
        double heartbeats = (heartbeats() - firstHeartbeats) / seconds / GROUPS;
        System.out.printf(
                "%d idle groups for %.0f s: %.1f IP bytes and %.1f heartbeat messages (nominally 40)"
                        + " per group per second; %d elections at the start, %d later%n",
                GROUPS, seconds, bytes, heartbeats, elections, elections() - elections);
        assertThat(elections()).isEqualTo(elections);
        assertThat(bytes).isPositive().isLessThanOrEqualTo(200);
    }

    @Test
    void shouldKeepAcknowledgedWritesWhenMemberIsKilledAndRestarted() throws IOException {
        for (RaftMember member : members) {
            start(member, "10s");
        }
        awaitLeaders();
        RaftMember victim = members.get(1);
        List<RaftMember> survivors =
                members.stream().filter(member -> member != victim).toList();
        AcknowledgedWrites writes = new AcknowledgedWrites();
        List<WriteLoad.Client> clients = IntStream.range(0, CLIENTS)
                .mapToObj(i -> client(members.get(i % members.size()), writes))
                .toList();

        try (WriteLoad load = WriteLoad.start(clients, Duration.ofMillis(200))) {
            load.awaitMore(WRITES_PER_PHASE, RaftMember.TIMEOUT);
            long led = count(victim, "leading");
            victim.close();
            int written = Math.toIntExact(load.acknowledged() + load.failed());
            long killed = System.nanoTime();
            eventually("leaders among the survivors")
                    .until(() -> survivors.stream()
                                    .mapToLong(each -> count(each, "leading"))
                                    .sum()
                            == GROUPS);
            System.out.printf(
                    "killed the leader of %d of %d groups: all had a leader again after %.1f s"
                            + " (election timeout 10 to 20 s)%n",
                    led, GROUPS, (System.nanoTime() - killed) / 1e9);
            // The store compacts its log once the log has doubled and grown by another 1 MiB. Write enough to trigger a
            // compaction, so that the killed member needs snapshots to catch up.
            load.awaitMore(written + WRITES_PER_PHASE, RaftMember.TIMEOUT);

            start(victim, "10s");
            load.awaitMore(WRITES_PER_PHASE, RaftMember.TIMEOUT);
            awaitLeaders();
        }

        Map<String, String> stored = eventually("equal replicas")
                .until(
                        () -> members.stream()
                                .map(ShardedStoreIT::entries)
                                .distinct()
                                .toList(),
                        copies -> copies.size() == 1)
                .get(0);
        System.out.printf(
                "%d acknowledged writes, %d lost; 3 equal replicas; %d snapshots installed by the restarted member%n",
                writes.size(), writes.missingFrom(stored).size(), count(victim, "snapshots"));
        assertThat(writes.missingFrom(stored)).isEmpty();
        assertThat(count(victim, "snapshots")).isPositive();
        for (RaftMember member : members) {
            JsonObject safety = member.sidecarJson("/v1/safety");
            System.out.printf("safety at member %s: %s%n", member.id(), safety);
            assertThat(safety.get("messages").getAsLong()).isGreaterThan(GROUPS);
            // Check the log rather than the API, because the log also covers the period before the restart.
            assertThat(Files.readString(directory.resolve(member.id()).resolve("sidecar.log")))
                    .doesNotContain(" violated: ");
        }
    }

    @Test
    void shouldHandOverAllGroupsWhenNodeAndSidecarReceiveSigterm() throws IOException {
        for (RaftMember member : members) {
            // The election timeout is longer than the test, so only a leadership transfer can produce a new leader.
            start(member, "5m", FEW_GROUPS);
        }
        awaitLeaders();
        RaftMember leaving = members.get(0);
        List<RaftMember> others = members.subList(1, members.size());
        IntStream.range(0, FEW_GROUPS).forEach(i -> leaving.requestUntilOk("PUT", "/kv/key-" + i, "before"));
        assertThat(count(leaving, "leading")).isPositive();

        assertThat(leaving.terminate()).containsExactly(0, 0);

        eventually("leaders among the others")
                .until(() -> others.stream()
                                .mapToLong(each -> count(each, "leading"))
                                .sum()
                        == FEW_GROUPS);
        IntStream.range(0, FEW_GROUPS)
                .forEach(i -> assertThat(others.get(0).requestUntilOk("GET", "/kv/key-" + i, ""))
                        .isEqualTo("before"));
    }

    private void start(RaftMember member, String electionTimeout) throws IOException {
        start(member, electionTimeout, GROUPS);
    }

    private void start(RaftMember member, String electionTimeout, int groups) throws IOException {
        String urls =
                members.stream().map(each -> each.id() + "=" + each.peers()).collect(Collectors.joining(","));
        member.startSidecar(network, "--check-safety");
        member.startNode(program, urls, "--groups=" + groups, "--election-timeout=" + electionTimeout);
    }

    private static WriteLoad.Client client(RaftMember member, AcknowledgedWrites writes) {
        return number -> {
            member.put("key-" + number, number + PADDING);
            writes.add("key-" + number, number + PADDING);
        };
    }

    private static Map<String, String> entries(RaftMember member) {
        return new Gson().fromJson(member.requestUntilOk("GET", "/kv/", ""), new TypeToken<Map<String, String>>() {});
    }

    /** Returns an Awaitility condition that polls infrequently, because each status request scans all groups. */
    private static ConditionFactory eventually(String description) {
        return await(description).atMost(RaftMember.TIMEOUT).pollInterval(Duration.ofMillis(500));
    }

    private static long count(RaftMember member, String name) {
        return member.status().get(name).getAsLong();
    }

    private void awaitLeaders() {
        eventually("a leader in each group").until(this::allGroupsHaveLeader);
    }

    private boolean allGroupsHaveLeader() {
        return members.stream().allMatch(member -> count(member, "leaderless") == 0);
    }

    private long elections() {
        return members.stream()
                .mapToLong(member -> count(member, "elections"))
                .max()
                .orElseThrow();
    }

    private long heartbeats() {
        return members.stream().mapToLong(member -> count(member, "heartbeats")).sum();
    }
}
