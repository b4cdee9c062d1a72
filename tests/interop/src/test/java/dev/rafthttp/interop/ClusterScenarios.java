package dev.rafthttp.interop;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.rafthttp.testkit.AcknowledgedWrites;
import dev.rafthttp.testkit.Command;
import dev.rafthttp.testkit.WriteLoad;
import dev.rafthttp.tls.PeerTls;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.regex.Pattern;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs scenarios on one cluster. After each scenario it checks that all members are healthy and consistent, that no
 * acknowledged put was lost, and that the audits of the relays and of etcd's logs pass.
 *
 * <p>The cluster is replaced after a failed scenario, which may have left its membership half changed.
 */
final class ClusterScenarios implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(ClusterScenarios.class);
    static final Duration TIMEOUT = Duration.ofMinutes(3);

    /** The number of puts that forces a snapshot. A leader retains only 5,000 entries for slow followers. */
    private static final int PUTS_TO_FORCE_SNAPSHOT = 6_000;

    private static final Pattern CLOSED_FOR_RENEWAL = Pattern.compile("so that the peer redials");
    private static final Pattern DIAL_TIMEOUT =
            Pattern.compile("did not (respond|accept the stream) within|failed to reopen|timed out|(?i:timeout)");

    /** The scenarios in the order in which they must run. Those after {@link #NO_DROPS} disrupt members. */
    enum Scenario {
        WRITES(ClusterScenarios::writeThroughAllMembers),
        LARGE_VALUES(ClusterScenarios::writeLargeValues),
        CERTIFICATE_RENEWAL(ClusterScenarios::renewRelayCertificates),
        LEADERSHIP_TRANSFER(ClusterScenarios::transferLeadership),
        LEASE_RENEWAL(ClusterScenarios::renewLeaseThroughFollower),
        NO_DROPS(scenarios -> scenarios.relays.assertNoDropsSinceStartup()),
        SNAPSHOT(ClusterScenarios::catchUpBySnapshot),
        MEMBERSHIP(ClusterScenarios::addPromoteAndRemoveMember),
        URL_CHANGE(ClusterScenarios::changePeerUrl),
        LEADER_CRASH(ClusterScenarios::killLeader),
        RESTORE(ClusterScenarios::restoreFromSnapshot),
        RELAY_CRASH(ClusterScenarios::killRelay);

        private final Consumer<ClusterScenarios> steps;

        Scenario(Consumer<ClusterScenarios> steps) {
            this.steps = steps;
        }
    }

    private final Topology.Form form;
    private final EtcdRelease release = EtcdRelease.forTests();
    private Path directory;
    private AcknowledgedWrites written;
    private EtcdCluster cluster;
    private LogAudit audit;
    private RelayAudit relays;
    private boolean isReusable;
    private int clusterCount;

    ClusterScenarios(Topology.Form form) {
        this.form = form;
    }

    /** @param directory contains the cluster's files, and must exist until this object is closed */
    void run(Scenario scenario, Path directory) {
        this.directory = directory;
        if (!isReusable) {
            replaceCluster();
        }
        isReusable = false;
        audit = new LogAudit(cluster);

        scenario.steps.accept(this);

        relays.assertInvariants();
        cluster.awaitHealthy();
        cluster.assertSameHash();
        Puts.assertRetained(written, cluster.client(cluster.members().get(0)));
        audit.assertNoUnexpectedWarnings();
        isReusable = true;
    }

    private void replaceCluster() {
        close();
        written = new AcknowledgedWrites();
        // A low snapshot count makes the leader compact its log sooner. Compaction still retains 5,000 entries.
        cluster = EtcdCluster.start(
                release, form, directory.resolve("cluster-" + ++clusterCount), "--snapshot-count=100");
        relays = new RelayAudit(cluster);
    }

    private void writeThroughAllMembers() {
        Puts.complete(cluster, cluster.members(), written, "all", 2_000, 64);
    }

    private void writeLargeValues() {
        for (EtcdMember member : cluster.members()) {
            Puts.complete(cluster, List.of(member), written, "megabyte/" + member.name(), 1, 1 << 20);
        }
    }

    /** Renews the relay certificates under load, and checks that no member marks a peer as inactive. */
    private void renewRelayCertificates() {
        // etcd logs these warnings even when a stream is closed cleanly or replaced.
        audit.allow("(lost|closed|established) TCP streaming connection");
        int members = cluster.members().size();
        int streams = 2 * members * (members - 1);
        long dialTimeouts = loggedByRelays(DIAL_TIMEOUT);

        try (WriteLoad load = Puts.start(cluster, cluster.members(), written, "renewed")) {
            awaitPuts(load, 100);
            cluster.topology().certificates().renewRelayCertificates();
            await().atMost(TIMEOUT.plus(PeerTls.DEFAULT_RENEWAL))
                    .until(() -> loggedByRelays(CLOSED_FOR_RENEWAL) >= streams);
            await("both ends of every stream to reconnect")
                    .atMost(TIMEOUT)
                    .until(() -> audit.lines().stream()
                                    .filter(line -> line.message().startsWith("established TCP streaming connection"))
                                    .count()
                            >= 2L * streams);
            awaitPuts(load, 100);
        }
        if (loggedByRelays(DIAL_TIMEOUT) > dialTimeouts) {
            // A relay's dial timed out. etcd may already have accepted that stream and will then log it as lost.
            cluster.members().forEach(audit::markDisrupted);
        }
    }

    private void transferLeadership() {
        EtcdMember next = cluster.followers().get(0);
        try (WriteLoad load = Puts.start(cluster, cluster.members(), written, "handed-over")) {
            awaitPuts(load, 200);
            cluster.transferLeadershipTo(next);
            awaitPuts(load, 200);
        }
    }

    private void renewLeaseThroughFollower() {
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

    /** Must be the first test to send a snapshot, because etcd suspends log compaction for 30 s after sending one. */
    private void catchUpBySnapshot() {
        EtcdMember follower = cluster.followers().get(0);
        List<EtcdMember> others = new ArrayList<>(cluster.members());
        others.remove(follower);
        audit.markDisrupted(follower);
        // The follower has no peers while it restores the snapshot.
        audit.allow("failed to find remote peer in cluster");
        follower.process().kill();
        Puts.complete(cluster, others, written, "snapshot", PUTS_TO_FORCE_SNAPSHOT, 1_000);

        follower.restart();

        cluster.awaitHealthy();
        cluster.assertSameHash();
        assertThat(audit.lines())
                .as("leader sent a snapshot")
                .anyMatch(line -> line.message().equals("sent database snapshot to writer"))
                .as("follower applied the snapshot")
                .anyMatch(line ->
                        line.member().equals(follower.name()) && line.message().equals("applied snapshot"));
    }

    private void addPromoteAndRemoveMember() {
        // etcd rejects membership changes until all members have been connected for 5 s, so the test retries rejected
        // changes.
        audit.allow("rejecting member (add|promote|remove) request.*unhealthy cluster");
        List<EtcdMember> voters = List.copyOf(cluster.members());
        EtcdMember added = cluster.addLearner("d");
        // Keep writing. Since etcd 3.7, a member that joins from a large snapshot rejects all messages until it
        // receives a new entry.
        try (WriteLoad load = Puts.start(cluster, voters, written, "joining")) {
            audit.markDisrupted(added);
            awaitPuts(load, 1);
        }
        // The new member rejects dials from its peers until it has read the membership from the log.
        audit.allow("failed to find remote peer in cluster");
        // Peers reject the removed member's messages until it learns of its removal.
        audit.allow(
                "rejected stream from remote peer because it was removed|rejected Raft message from removed member");
        audit.allow("failed to process Raft message.*cannot process message from removed member");
        // Requests to the removed member can arrive after it has stopped Raft, or block until they are canceled.
        audit.allowFrom(added, "failed to process Raft message.*(raft: stopped|context canceled)");
        // The test may try to promote the learner before it has caught up.
        audit.allow("rejecting promote learner|failed to promote a member.*in sync with leader");
        audit.allow("the member has been permanently removed|data-dir used by this member must be removed");
        cluster.promote(added);
        cluster.awaitHealthy();
        Puts.complete(cluster, cluster.members(), written, "with-four", 500, 64);
        cluster.assertSameHash();

        cluster.remove(added);

        assertThat(added.process().exitsWithin(TIMEOUT))
                .as("removed member exited")
                .isTrue();
        Puts.complete(cluster, cluster.members(), written, "with-three", 500, 64);
    }

    private void changePeerUrl() {
        EtcdMember moving = cluster.followers().get(0);
        audit.markDisrupted(moving);

        cluster.move(moving);

        cluster.awaitHealthy();
        assertThat(cluster.advertised(moving))
                .isEqualTo(Set.of(moving.urls().frontend().toString()));
        Puts.complete(cluster, List.of(moving), written, "moved", 200, 64);
    }

    private void killLeader() {
        EtcdMember leader = cluster.leader();
        audit.markDisrupted(leader);
        try (WriteLoad load = Puts.start(cluster, cluster.members(), written, "leader-killed")) {
            awaitPuts(load, 500);
            leader.process().kill();
            awaitPuts(load, 500);
            leader.restart();
            awaitPuts(load, 500);
        }
    }

    private void restoreFromSnapshot() {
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

    private void killRelay() {
        cluster.members().forEach(audit::markDisrupted);
        Relay relay = cluster.topology().relays().get(0);
        try (WriteLoad load = Puts.start(cluster, cluster.members(), written, "relay-killed")) {
            awaitPuts(load, 500);
            relay.process().kill();
            relay.restart();
            long restarted = System.nanoTime();
            relay.awaitReady();
            long ready = System.nanoTime();
            cluster.awaitHealthy();
            long healthy = System.nanoTime();
            LOG.info(
                    "{}: all members healthy {} ms after relay restart ({} ms after it was ready)",
                    form,
                    TimeUnit.NANOSECONDS.toMillis(healthy - restarted),
                    TimeUnit.NANOSECONDS.toMillis(healthy - ready));
            awaitPuts(load, 500);
        }
    }

    private long loggedByRelays(Pattern line) {
        return cluster.topology().relays().stream()
                .mapToLong(relay -> relay.logged(line))
                .sum();
    }

    private long secondsLeft(String lease) {
        return cluster.etcdctl()
                .json("lease", "timetolive", lease)
                .getAsJsonObject()
                .get("ttl")
                .getAsLong();
    }

    static void awaitPuts(WriteLoad load, int count) {
        load.awaitMore(count, TIMEOUT);
    }

    @Override
    public void close() {
        EtcdCluster stopped = cluster;
        cluster = null;
        if (stopped != null) {
            stopped.close();
        }
    }
}
