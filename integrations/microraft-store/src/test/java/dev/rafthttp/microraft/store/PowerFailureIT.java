package dev.rafthttp.microraft.store;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.rafthttp.microraft.MemberEndpoint;
import dev.rafthttp.microraft.MicroRaftGroups;
import dev.rafthttp.microraft.OperationCodec;
import dev.rafthttp.microraft.fixture.Leaders;
import dev.rafthttp.microraft.fixture.NoOpStateMachine;
import dev.rafthttp.testkit.ExpectedErrors;
import dev.rafthttp.testkit.FreeUrls;
import dev.rafthttp.testkit.Seed;
import dev.rafthttp.testkit.TcpProxy;
import io.microraft.MembershipChangeMode;
import io.microraft.RaftConfig;
import io.microraft.RaftEndpoint;
import io.microraft.RaftNode;
import io.microraft.RaftNodeStatus;
import io.microraft.RaftRole;
import io.microraft.model.log.SnapshotEntry;
import io.microraft.model.persistence.RaftTermPersistentState;
import io.microraft.persistence.RestoredRaftState;
import io.microraft.report.RaftNodeReport;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.awaitility.core.ConditionFactory;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Cuts the power of three members under load, and checks that a quorum of their files holds every acknowledged write and
 * every elected leader's votes. The disks stall one after another, so that a member can run ahead of its disk.
 */
@ExpectedErrors({"cannot write the store", "terminating after a fatal failure"})
class PowerFailureIT {
    private static final int ROUNDS = Integer.getInteger("power.rounds", 4);
    private static final RaftConfig CONFIG = RaftConfig.newBuilder()
            .setLeaderElectionTimeoutMillis(200)
            .setLeaderHeartbeatPeriodSecs(1)
            .setLeaderHeartbeatTimeoutSecs(5)
            .setCommitCountToTakeSnapshot(50)
            .build();

    private final long seed = Seed.or(1);
    private final Random random = new Random(seed);
    private final List<URI> addresses = Stream.generate(FreeUrls::next).limit(3).toList();
    private final List<TcpProxy> links = addresses.stream().map(TcpProxy::new).toList();
    private final List<MemberEndpoint> endpoints = IntStream.range(0, 3)
            .mapToObj(i -> MemberEndpoint.of(i + 1, links.get(i).url().toString()))
            .toList();
    private final List<Member> members = new CopyOnWriteArrayList<>();
    private final Map<Position, String> acknowledged = new ConcurrentHashMap<>();
    private final Set<Election> elections = ConcurrentHashMap.newKeySet();
    private final AtomicLong operations = new AtomicLong();
    private volatile int busyGroups;

    @TempDir
    Path directory;

    private record Member(SimulatedDisk disk, MemberStore store, MicroRaftGroups groups) {}

    private record Position(long group, long index) {}

    private record Election(long group, int term, RaftEndpoint leader) {}

    @AfterEach
    void close() throws IOException {
        stop();
        links.forEach(TcpProxy::close);
    }

    private void stop() throws IOException {
        busyGroups = 0;
        members.forEach(member -> member.disk.powerOff());
        for (Member member : members) {
            member.groups.close();
            member.store.close();
        }
    }

    /** Over a delayed link, several appends are in flight at once. */
    @Tag("stress")
    @ParameterizedTest
    @ValueSource(ints = {1, 32})
    void shouldKeepAcknowledgedWritesAndVotesWhenLinksAreDelayed(int groups) throws IOException {
        links.forEach(link -> link.filter(bytes -> {
            LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(5));
            return true;
        }));

        shouldKeepAcknowledgedWritesAndVotesWhenPowerFails(groups);
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 32})
    void shouldKeepAcknowledgedWritesAndVotesWhenPowerFails(int groups) throws IOException {
        for (int round = 0; round < ROUNDS; round++) {
            start(groups, 3);
            // A single busy group blocks in flush, and many hold their messages.
            for (int phase = random.nextInt(4); phase >= 0; phase--) {
                load(phase % 2 == round % 2 ? groups : 1);
                if (random.nextBoolean()) {
                    members.get(random.nextInt(3)).groups.transferLeadership();
                }
            }
            for (int stalled = 0, first = random.nextInt(3); stalled < 3; stalled++) {
                members.get((first + stalled) % 3).disk.stall();
                if (random.nextInt(4) == 0) {
                    members.get(random.nextInt(3)).groups.transferLeadership();
                }
                awaitWritesOrStandstill(random.nextInt(200));
            }

            assertDurable(cutPower(groups), List.of(0, 1, 2), 2);
        }
        start(groups, 3);
        load(groups);
    }

    /** Member 1 and a second voter shrink to member 1 alone. The learner's acknowledgements still arrive. */
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void shouldKeepAcknowledgedWritesWhenLeaderBecomesOnlyVoter(boolean stallsFirst) throws IOException {
        start(8, 2);
        for (long group = 1; group <= 8; group++) {
            RaftNode first = members.get(0).groups.node(group).orElseThrow();
            long id = group;
            eventually().ignoreExceptions().until(() -> {
                leader(id).orElseThrow().transferLeadership(endpoints.get(0)).join();
                return isLeader(first);
            });
        }
        load(8);

        if (stallsFirst) {
            members.get(0).disk.stall();
        }
        List<CompletableFuture<?>> removals = new ArrayList<>();
        for (long group = 1; group <= 8; group++) {
            removals.add(Leaders.change(
                    members.get(0).groups.node(group).orElseThrow(),
                    endpoints.get(1),
                    MembershipChangeMode.REMOVE_MEMBER));
        }
        if (!stallsFirst) {
            removals.forEach(CompletableFuture::join);
            load(8);
            members.get(0).disk.stall();
        }
        awaitWritesOrStandstill(1000);

        assertDurable(cutPower(8), List.of(0), 1);
    }

    private void start(int groups, int voters) throws IOException {
        members.clear();
        for (MemberEndpoint local : endpoints) {
            Path path = directory.resolve(local.toString());
            SimulatedDisk disk = new SimulatedDisk(path, new Random(random.nextLong()));
            MemberStore store = Models.open(path, local.id(), disk);
            MicroRaftGroups host = MicroRaftGroups.builder(Models.CLUSTER, local, endpoints)
                    .listen("127.0.0.1", addresses.get(endpoints.indexOf(local)).getPort())
                    .build(OperationCodec.strings());
            members.add(new Member(disk, store, host));
            host.start();
            for (long group = 1; group <= groups; group++) {
                host.add(
                        group,
                        store.storage(),
                        raft -> raft.setConfig(CONFIG)
                                .setLocalEndpoint(local)
                                .setInitialGroupMembers(
                                        List.copyOf(endpoints), List.copyOf(endpoints.subList(0, voters)))
                                .setRaftNodeReportListener(this::onReport)
                                .setStateMachine(new NoOpStateMachine()));
            }
        }
        eventually()
                .until(() -> LongStream.rangeClosed(1, groups)
                        .allMatch(group -> members.stream().allMatch(member -> member.groups.isCaughtUp(group))));
    }

    private void onReport(RaftNodeReport report) {
        if (report.getRole() == RaftRole.LEADER) {
            elections.add(
                    new Election((Long) report.getGroupId(), report.getTerm().getTerm(), report.getEndpoint()));
        }
    }

    /** Keeps two writers busy in each of the first groups, and returns after 300 writes. */
    private void load(int groups) {
        int before = busyGroups;
        busyGroups = groups;
        for (int writer = 2 * before; writer < 2 * groups; writer++) {
            write(1 + writer / 2);
        }
        int goal = acknowledged.size() + 300;
        eventually().until(() -> acknowledged.size() >= goal);
    }

    private void write(long group) {
        if (group > busyGroups) {
            return;
        }
        String operation = "write " + operations.incrementAndGet();
        leader(group)
                .map(leader -> leader.replicate(operation))
                .orElseGet(() -> CompletableFuture.failedFuture(new IllegalStateException("no leader")))
                .whenComplete((result, failure) -> {
                    if (failure == null) {
                        acknowledged.merge(
                                new Position(group, result.getCommitIndex()), operation, (a, b) -> a + " and " + b);
                    }
                    CompletableFuture.delayedExecutor(failure == null ? 0 : 5, TimeUnit.MILLISECONDS, Runnable::run)
                            .execute(() -> write(group));
                });
    }

    private void awaitWritesOrStandstill(int writes) {
        int goal = acknowledged.size() + writes;
        AtomicLong seen = new AtomicLong(-1);
        eventually()
                .pollInterval(Duration.ofMillis(50))
                .until(() -> seen.getAndSet(acknowledged.size()) == seen.get() || seen.get() >= goal);
    }

    /** Returns the state of each group on each member. */
    private List<List<RestoredRaftState>> cutPower(int groups) throws IOException {
        stop();
        List<List<RestoredRaftState>> states = new ArrayList<>();
        for (int i = 0; i < 3; i++) {
            members.get(i).disk.loseUnsyncedData();
            MemberEndpoint local = endpoints.get(i);
            List<RestoredRaftState> ofMember = new ArrayList<>();
            try (MemberStore store =
                    MemberStore.open(directory.resolve(local.toString()), Models.CLUSTER, local.id())) {
                for (long group = 1; group <= groups; group++) {
                    ofMember.add(store.open(Models.CLUSTER, local.id(), group, OperationCodec.strings())
                            .restored());
                }
            }
            states.add(ofMember);
        }
        return states;
    }

    private void assertDurable(List<List<RestoredRaftState>> states, List<Integer> voters, int quorum) {
        acknowledged.forEach((position, operation) -> assertThat(voters)
                .as("the voters that hold %s at %s; %s", operation, position, Seed.howToRepeat(seed))
                .filteredOn(voter -> holds(states.get(voter).get((int) position.group - 1), position.index, operation))
                .hasSizeGreaterThanOrEqualTo(quorum));
        for (Election election : elections) {
            assertThat(voters)
                    .as("the voters that remember %s; %s", election, Seed.howToRepeat(seed))
                    .filteredOn(voter -> remembers(states.get(voter).get((int) election.group - 1), election))
                    .hasSizeGreaterThanOrEqualTo(quorum);
        }
    }

    private static boolean holds(RestoredRaftState state, long index, String operation) {
        SnapshotEntry snapshot = state.getSnapshotEntry();
        return (snapshot != null && snapshot.getIndex() >= index)
                || state.getLogEntries().stream()
                        .anyMatch(entry -> entry.getIndex() == index
                                && entry.getOperation().equals(operation));
    }

    private static boolean remembers(RestoredRaftState state, Election election) {
        RaftTermPersistentState term = state.getTermPersistentState();
        return term.getTerm() > election.term
                || (term.getTerm() == election.term && election.leader.equals(term.getVotedFor()));
    }

    private Optional<RaftNode> leader(long group) {
        return members.stream()
                .flatMap(member -> member.groups.node(group).stream())
                .filter(PowerFailureIT::isLeader)
                .findAny();
    }

    private static boolean isLeader(RaftNode node) {
        return node.getStatus() != RaftNodeStatus.TERMINATED
                && node.getLocalEndpoint().equals(node.getTerm().getLeaderEndpoint());
    }

    private static ConditionFactory eventually() {
        return await().atMost(Duration.ofMinutes(1))
                .pollDelay(Duration.ZERO)
                .pollInterval(Duration.ofMillis(5))
                .pollInSameThread();
    }
}
