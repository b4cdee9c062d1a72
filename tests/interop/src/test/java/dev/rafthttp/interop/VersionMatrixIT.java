package dev.rafthttp.interop;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.awaitility.Awaitility.await;

import dev.rafthttp.testkit.AcknowledgedWrites;
import dev.rafthttp.testkit.WriteLoad;
import io.etcd.jetcd.ByteSequence;
import io.etcd.jetcd.kv.GetResponse;
import io.etcd.jetcd.options.GetOption;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Tests relays with every etcd version, with each pair of consecutive versions, and during upgrades, while recording a
 * client history for a linearizability check. Use {@code -Detcd.clusters=REGEX} to select cases by name.
 */
@Tag("etcd-versions")
class VersionMatrixIT {
    private static final Logger LOG = LoggerFactory.getLogger(VersionMatrixIT.class);
    private static final Duration TIMEOUT = Duration.ofSeconds(120);

    /** The number of puts that forces a snapshot. A leader retains only 5,000 entries for slow followers. */
    private static final int PUTS_TO_FORCE_SNAPSHOT = 6_000;

    private static final int MEGABYTES = 150;

    /**
     * Forces early snapshots to work around an etcd 3.5 bug: without a snapshot, a restarted member can mark live
     * members as removed. See docs/reference/compatibility.md.
     */
    private static final String SNAPSHOTS = "--snapshot-count=100";

    /** The interval of etcd's periodic corruption check. */
    private static final Duration CORRUPTION_CHECK_INTERVAL = Duration.ofSeconds(15);

    /** The minimum number of completed operations for a meaningful linearizability check. */
    private static final int MIN_OPERATIONS = 500;

    private final AcknowledgedWrites written = new AcknowledgedWrites();
    private int loads;
    private List<EtcdRelease> releases;

    @AutoClose
    private EtcdCluster cluster;

    @TempDir(factory = InMemoryTempDirFactory.class, cleanup = CleanupMode.ON_SUCCESS)
    private Path directory;

    static Stream<MatrixPlan> plans() {
        Pattern selected = Pattern.compile(System.getProperty("etcd.clusters", ""));
        return MatrixPlan.all(EtcdRelease.versions()).stream()
                .filter(plan -> selected.matcher(plan.toString()).find());
    }

    @ParameterizedTest(name = "{0}")
    @MethodSource("plans")
    void shouldRemainLinearizableAcrossEtcdVersions(MatrixPlan plan) {
        releases = plan.versions().stream()
                .map(version -> EtcdRelease.of(version).withCorruptionChecks(CORRUPTION_CHECK_INTERVAL))
                .toList();
        cluster = EtcdCluster.start(releases.get(0), plan.form(), directory, SNAPSHOTS);
        int operations;
        try (History history = History.start(cluster, "history")) {
            if (plan.kind() == MatrixPlan.Kind.UPGRADE) {
                upgrade();
            } else {
                if (releases.size() > 1) {
                    replace(cluster.member("c"), releases.get(1));
                }
                faults();
                // Test snapshots before adding a member. A new member receives a snapshot, after which etcd suspends
                // log compaction for 30 s.
                snapshot();
                membershipChanges();
                leases();
                maintenance();
            }
            compareData();
            operations = Porcupine.assertLinearizable(history.write(directory.resolve("history")));
        }
        assertThat(operations).as("completed operations").isGreaterThan(MIN_OPERATIONS);
        step("linearizability check");
        cluster.awaitHealthy();
        cluster.assertSameHash();
        for (EtcdMember member : cluster.members()) {
            Puts.assertRetained(written, cluster.client(member));
        }
        step("acknowledged puts retained and member hashes equal");
        assertThat(cluster.topology().relays()).allSatisfy(relay -> {
            assertThat(RelayStatus.of(relay.status()).undecodable())
                    .as("decode errors and corrupt streams")
                    .isZero();
            assertThat(relay.safety().getAsJsonArray("violations")).isEmpty();
        });
        step("no decode errors or safety violations in the relays");
    }

    private void step(String description) {
        LOG.info("passed: {}", description);
    }

    private WriteLoad load() {
        return Puts.start(cluster, cluster.members(), written, "load-" + ++loads);
    }

    private void replace(EtcdMember member, EtcdRelease release) {
        member.process().process().destroy();
        // Kill the member if it does not exit in time, because etcd may wait indefinitely for client streams to close.
        if (!member.process().exitsWithin(Duration.ofSeconds(10))) {
            member.process().kill();
        }
        member.restartWith(release);
        cluster.awaitHealthy();
    }

    private void faults() {
        try (WriteLoad load = load()) {
            ClusterScenarios.awaitPuts(load, 200);
            EtcdMember leader = cluster.leader();
            leader.process().kill();
            ClusterScenarios.awaitPuts(load, 200);
            leader.restart();
            cluster.awaitHealthy();
            step("leader crash and restart");

            EtcdMember paused = cluster.followers().get(0);
            paused.process().suspend();
            ClusterScenarios.awaitPuts(load, 1_000);
            paused.process().resume();
            cluster.awaitHealthy();
            step("follower pause and resume");

            Relay relay = cluster.topology().relays().get(0);
            relay.process().kill();
            relay.restart();
            relay.awaitReady();
            cluster.awaitHealthy();
            ClusterScenarios.awaitPuts(load, 200);
            step("relay crash and restart");

            EtcdMember next = cluster.followers().get(0);
            cluster.transferLeadershipTo(next);
            ClusterScenarios.awaitPuts(load, 200);
            step("leadership transfer (`move-leader`)");
        }
    }

    private void membershipChanges() {
        EtcdMember added = cluster.addLearner("d");
        cluster.promote(
                added,
                cluster.followers().stream()
                        .filter(member -> member != added)
                        .findFirst()
                        .orElseThrow());
        cluster.awaitHealthy();
        Puts.complete(cluster, cluster.members(), written, "four", 200, 64);
        step("learner addition and promotion through a follower");

        cluster.remove(added);
        assertThat(added.process().exitsWithin(TIMEOUT))
                .as("removed member exited")
                .isTrue();
        step("member removal");

        EtcdMember moving = cluster.followers().get(0);
        cluster.move(moving);
        cluster.awaitHealthy();
        Puts.complete(cluster, List.of(moving), written, "moved", 200, 64);
        step("peer URL change (`member update`)");
    }

    private void leases() {
        Etcdctl follower = cluster.etcdctl(cluster.followers().get(0));
        String lease = follower.run("lease", "grant", "600").split(" ")[1];
        follower.run("put", "--lease=" + lease, "leased", "here");
        follower.run("lease", "keep-alive", "--once", lease);
        assertThat(follower.run("lease", "list")).contains(lease);
        assertThat(follower.run("lease", "timetolive", lease)).contains("granted with TTL(600s)");
        follower.run("lease", "revoke", lease);
        assertThat(follower.run("get", "leased")).isEmpty();
        step("lease grant, renewal, listing and revocation through a follower");
    }

    private void snapshot() {
        EtcdMember follower = cluster.followers().get(0);
        List<EtcdMember> others = new ArrayList<>(cluster.members());
        others.remove(follower);
        follower.process().kill();
        Puts.complete(cluster, others, written, "megabyte", MEGABYTES, 1 << 20);
        Puts.complete(cluster, others, written, "many", PUTS_TO_FORCE_SNAPSHOT, 64);
        follower.restart();
        cluster.awaitHealthy();
        assertThat(LogScan.lines(follower.name(), follower.log(), Instant.EPOCH))
                .as("follower applied a snapshot")
                .anyMatch(line -> line.message().equals("applied snapshot"));
        step("follower catch-up from a snapshot larger than " + MEGABYTES + " MB");
    }

    private void maintenance() {
        cluster.etcdctl().run("compact", Long.toString(revision() - 100));
        cluster.etcdctl().run("defrag", "--command-timeout=60s");
        cluster.awaitHealthy();
        for (EtcdMember member : cluster.members()) {
            assertThat(read(member, true)).isPositive();
        }
        step("compaction, defragmentation and serializable reads");
    }

    /**
     * Waits for etcd's corruption check, in which the leader fetches each member's hash from its peer URL and raises an
     * alarm on a mismatch.
     */
    private void compareData() {
        Instant since = Instant.now();
        String others = "\"number-of-peers-checked\":" + (cluster.members().size() - 1);
        await("corruption check to cover all members")
                .atMost(TIMEOUT)
                .until(() -> cluster.members().stream()
                        .flatMap(member -> LogScan.lines(member.name(), member.log(), since).stream())
                        .anyMatch(line -> line.message().equals("finished peer corruption check")
                                && line.text().contains(others)));
        assertThat(cluster.etcdctl().run("alarm", "list")).isEmpty();
        step("etcd corruption check");
    }

    private long revision() {
        return read(cluster.leader(), false);
    }

    private long read(EtcdMember member, boolean serializable) {
        try {
            GetResponse response = cluster.client(member)
                    .getKVClient()
                    .get(
                            ByteSequence.from("megabyte/00000000", StandardCharsets.UTF_8),
                            GetOption.builder().withSerializable(serializable).build())
                    .get(TIMEOUT.toSeconds(), TimeUnit.SECONDS);
            assertThat(response.getKvs()).hasSize(1);
            return response.getHeader().getRevision();
        } catch (Exception e) {
            throw new IllegalStateException("cannot read from member " + member.name(), e);
        }
    }

    private void upgrade() {
        try (WriteLoad load = load()) {
            // Wait until there have been enough puts for each member to create several snapshots.
            ClusterScenarios.awaitPuts(load, 1_000);
            for (EtcdRelease release : releases.subList(1, releases.size())) {
                replaceAll(load, release);
            }
            step("rolling upgrade under load");
            EtcdRelease newest = releases.get(releases.size() - 1);
            EtcdRelease before = releases.get(releases.size() - 2);
            // Retry the downgrade, because etcd rejects it until the cluster version is raised. That happens a few
            // seconds after the last member is upgraded.
            String target = "3." + before.minor();
            Etcdctl etcdctl = new Etcdctl(
                    newest,
                    cluster.members().stream()
                            .map(member -> member.urls().client())
                            .toList());
            Instant since = Instant.now();
            await("downgrade to " + target)
                    .atMost(TIMEOUT)
                    .untilAsserted(() -> assertThatCode(() -> etcdctl.run("downgrade", "enable", target))
                            .doesNotThrowAnyException());
            // Wait for the schema downgrade, because the older version rejects the data directory until then.
            await("schema downgrade to " + target)
                    .atMost(TIMEOUT)
                    .until(() -> cluster.members().stream()
                            .allMatch(member -> LogScan.lines(member.name(), member.log(), since).stream()
                                    .anyMatch(line -> line.message().equals("The server is ready to downgrade"))));
            replaceAll(load, before);
            step("rolling downgrade by one version (`downgrade enable`)");
        }
    }

    private void replaceAll(WriteLoad load, EtcdRelease release) {
        for (EtcdMember member : cluster.members()) {
            replace(member, release);
            ClusterScenarios.awaitPuts(load, 200);
        }
    }
}
