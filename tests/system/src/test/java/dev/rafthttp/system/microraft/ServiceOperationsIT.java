package dev.rafthttp.system.microraft;

import static org.assertj.core.api.Assertions.assertThat;

import dev.rafthttp.ClusterId;
import dev.rafthttp.fixture.TestCa;
import dev.rafthttp.microraft.MemberEndpoint;
import dev.rafthttp.microraft.store.MemberStore;
import dev.rafthttp.testkit.ExpectedErrors;
import dev.rafthttp.testkit.FreeUrls;
import dev.rafthttp.tls.PeerTls;
import io.microraft.RaftNodeStatus;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Runs the procedures of docs/guides/service-operations.md under load. No groups means a {@code MicroRaftMember}. */
@Tag("nodes")
class ServiceOperationsIT {
    private static final int NO_SNAPSHOTS = 50_000;

    private final List<MemberEndpoint> founders = List.of(anywhere(1), anywhere(2), anywhere(3));
    private final List<Service> services = new ArrayList<>();

    @TempDir
    Path directory;

    @AfterEach
    void close() throws IOException {
        for (Service service : services) {
            service.close();
        }
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 4})
    void shouldApplyNewKindOfOperationAfterRollingUpgrade(int groups) throws IOException {
        Service service = found(groups, 100);

        service.isUpgraded = true;
        for (MemberEndpoint member : founders) {
            service.restart(member);
            service.awaitWrites(20);
        }
        service.write("new");

        service.assertEqualReplicas();
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 4})
    @ExpectedErrors({"unknown operation", "terminating after a fatal failure"})
    void shouldContinueWhenMemberIsUpgradedAfterNewKindOfOperation(int groups) throws IOException {
        Service service = found(groups, NO_SNAPSHOTS);
        service.isUpgraded = true;
        service.restart(founders.get(0));
        service.restart(founders.get(1));
        service.member(3).transferLeadership();

        service.write("new");
        Service.eventually()
                .until(() -> service.member(3).nodes().values().stream()
                        .allMatch(node -> node.getStatus() == RaftNodeStatus.TERMINATED));
        service.stop(3);
        service.start(3);

        service.assertEqualReplicas();
    }

    /** Members 4 and 5 have joined later. In the end, they are a quorum only if they find each other. */
    @ParameterizedTest
    @CsvSource({"0, true", "0, false", "4, true", "4, false"})
    void shouldKeepQuorumOfLaterMembersWhenAllHaveMoved(int groups, boolean isAtOnce) throws IOException {
        Service service = found(groups, 100);
        for (long replaced : List.of(2L, 3L)) {
            service.stop(replaced);
            service.remove(replaced);
            service.add(anywhere(replaced + 2));
        }
        List<MemberEndpoint> moved = List.of(anywhere(1), anywhere(4), anywhere(5));

        if (isAtOnce) {
            service.stopAll();
            moved.forEach(service::announce);
            for (MemberEndpoint member : moved) {
                service.start(member);
            }
        } else {
            for (MemberEndpoint member : moved) {
                service.announce(member);
                service.restart(member);
            }
        }
        service.awaitWrites(20);
        service.stopAll();
        service.start(4);
        service.start(5);

        service.assertEqualReplicas();
    }

    @ParameterizedTest
    @CsvSource({"0, true", "0, false", "4, true", "4, false"})
    void shouldChangeToHttps(int groups, boolean isAtOnce) throws IOException {
        Service service = found(groups, 100);
        service.stop(3);
        service.remove(3);
        service.add(anywhere(4));
        List<MemberEndpoint> plain = List.copyOf(service.endpoints.values());
        List<MemberEndpoint> secure = plain.stream()
                .map(member -> MemberEndpoint.of(id(member), httpsUrl(member)))
                .toList();
        PeerTls tls = new TestCa("CA").mutual(directory, "member", "127.0.0.1");

        if (isAtOnce) {
            service.stopAll();
        } else {
            service.transport = options ->
                    options.dialTls(PeerTls.trustOnly(tls.trustedCaFile().orElseThrow()));
            for (MemberEndpoint member : plain) {
                service.endpoints.put(
                        id(member),
                        MemberEndpoint.of(id(member), member.urls().get(0).toString(), httpsUrl(member)));
            }
            for (MemberEndpoint member : plain) {
                service.restart(member);
            }
            service.transport = options ->
                    options.tls(tls.toBuilder().allowUnauthenticatedClients().build());
            for (MemberEndpoint member : secure) {
                service.restart(member);
            }
        }
        service.transport = options -> options.tls(tls);
        secure.forEach(member -> service.endpoints.put(id(member), member));
        for (MemberEndpoint member : secure) {
            if (isAtOnce) {
                service.start(member);
            } else {
                service.restart(member);
            }
        }

        service.assertEqualReplicas();
    }

    private static String httpsUrl(MemberEndpoint member) {
        return member.urls().get(0).toString().replace("http:", "https:");
    }

    /** Without snapshots, the log has the removal of member 3, which returns. With them, one is always near. */
    @ParameterizedTest
    @CsvSource({"0, 20", "0, " + NO_SNAPSHOTS, "1, 20", "32, 20", "32, " + NO_SNAPSHOTS})
    void shouldRestoreEveryAppliedWriteFromBackupAfterMemberWasReplaced(int groups, int snapshotEvery)
            throws IOException {
        Service old = found(groups, snapshotEvery);
        old.stop(3);
        old.remove(3);
        old.add(anywhere(4));
        old.awaitWrites(200);

        Set<String> applied = old.member(4).words();
        old.member(4).store().backup(directory.resolve("backup"));
        old.assertEqualReplicas();
        old.close();

        Service restored = restore(directory.resolve("backup"), founders.get(0), groups, snapshotEvery);
        assertThat(restored.member(1).words().containsAll(applied)).isTrue();
        restored.startLoad();
        restored.add(founders.get(1));
        restored.add(founders.get(2));
        // The others are a quorum only if both vote, also after a restart.
        restored.restart(founders.get(2));
        restored.stop(1);
        restored.assertEqualReplicas();
    }

    @ParameterizedTest
    @CsvSource({"0, true", "0, false", "4, true"})
    void shouldRestoreSurvivorAndIgnoreOldMemberWhenQuorumIsLost(int groups, boolean survivorLeads) throws IOException {
        Service old = found(groups, 100);
        old.awaitWrites(150);
        MemberEndpoint survivor = founders.stream()
                .filter(member -> survivorLeads
                        == old.member(id(member)).nodes().values().stream().anyMatch(Service::isLeader))
                .findFirst()
                .orElseThrow();
        List<MemberEndpoint> lost =
                founders.stream().filter(member -> !member.equals(survivor)).toList();
        Service.Member last = old.member(id(survivor));
        // Once the first is gone, the survivor has acknowledged every write that completes.
        old.stop(id(lost.get(0)));
        old.awaitWrites(50);
        old.stop(id(lost.get(1)));
        old.close();

        Service restored = restore(old.data(id(survivor)), survivor, groups, 100);
        restored.acknowledged.addAll(old.acknowledged);
        restored.acknowledged.addAll(last.words());
        restored.assertEqualReplicas();

        // An old member returns, and dials the restored one's address.
        old.start(id(lost.get(0)));
        restored.startLoad();
        restored.add(lost.get(1));
        restored.add(anywhere(id(lost.get(0))));
        restored.assertEqualReplicas();
        assertThat(old.member(id(lost.get(0))).nodes().values())
                .allMatch(node -> node.getTerm().getLeaderEndpoint() == null);
    }

    private Service found(int groups, int snapshotEvery) throws IOException {
        Service service = new Service(directory.resolve("old"), new ClusterId(0xcafe), founders, groups);
        services.add(service);
        service.snapshotEvery = snapshotEvery;
        service.found();
        service.startLoad();
        return service;
    }

    private Service restore(Path source, MemberEndpoint voter, int groups, int snapshotEvery) throws IOException {
        Path root = directory.resolve("restored");
        ClusterId cluster = MemberStore.restore(source, root.resolve("data-" + id(voter)), voter);
        Service service = new Service(root, cluster, List.of(voter), groups);
        services.add(service);
        service.snapshotEvery = snapshotEvery;
        service.start(voter);
        service.awaitCaughtUp();
        return service;
    }

    private static MemberEndpoint anywhere(long id) {
        return MemberEndpoint.of(id, FreeUrls.next().toString());
    }

    private static long id(MemberEndpoint member) {
        return member.id().value();
    }
}
