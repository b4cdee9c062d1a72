package dev.rafthttp.microraft;

import static org.assertj.core.api.Assertions.assertThat;

import dev.rafthttp.microraft.SimulatedCluster.Member;
import dev.rafthttp.raftpb.MessageType;
import io.microraft.MembershipChangeMode;
import io.microraft.Ordered;
import io.microraft.QueryPolicy;
import io.microraft.RaftConfig;
import io.microraft.RaftEndpoint;
import io.microraft.exception.CannotReplicateException;
import io.microraft.exception.IndeterminateStateException;
import io.microraft.report.RaftGroupMembers;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Writes and reads at all members while messages are lost or late, and members crash, campaign, join and leave. A
 * write's result is its position in the list, and a read's is the length, so the order in real time is easy to check.
 * A {@link LivenessPhase} follows the faults. No member may stop with a failure, for example as if its log were lost.
 */
class LinearizabilityTest extends Simulation {
    /** The highest result so far. Every call that begins later must see it. */
    private int highestResult;

    private final Map<String, Integer> positions = new HashMap<>();
    private final Set<String> notApplied = new HashSet<>();
    private final List<String> violations = new ArrayList<>();
    private final List<WordList> states = new ArrayList<>();
    private final List<CompletableFuture<?>> calls = new ArrayList<>();
    private SimulatedLinks links;
    private long lastId;
    private int reads;

    static IntStream seeds() {
        return IntStream.range(0, 9);
    }

    @ParameterizedTest
    @MethodSource("seeds")
    void shouldServeWhileFaultsLastAndBeLinearizable(int seed) {
        int voters = 3 + seed % 3;
        cluster = new SimulatedCluster(voters, seed * 1_000_003L);
        cluster.config = RaftConfig.newBuilder()
                .setCommitCountToTakeSnapshot(40)
                .setMaxPendingLogEntryCount(cluster.random.nextBoolean() ? 10 : 20)
                .build();
        cluster.stateMachines = id -> {
            states.add(new TwoChunks());
            return states.get(states.size() - 1);
        };
        cluster.hasLanesOfGroups = cluster.random.nextBoolean();
        if (cluster.random.nextInt(4) == 0) {
            removeDigests();
        } else if (cluster.random.nextBoolean()) {
            sendOneChunkAtATime();
        }
        links = new SimulatedLinks(cluster, cluster.random.nextInt(4) > 0);
        lastId = voters;
        cluster.start();

        for (int phase = 0; phase < 40; phase++) {
            injectFault(voters);
            for (int i = 0; i < 25; i++) {
                call(any(cluster.members()), cluster.random.nextInt(6), 1 + cluster.random.nextInt(3000));
                cluster.runFor(Duration.ofNanos(cluster.random.nextInt(i % 5 == 0 ? 150_000_000 : 2_000_000)));
            }
            cluster.sent.clear();
        }
        if (seed % 8 == 7) {
            fillLogAndReplaceLeaders();
        }
        new LivenessPhase(cluster, links, (member, isWrite) -> call(member, isWrite ? 1 : 4, 5000)).run();
        cluster.members().forEach(member -> member.setBlocked(false));
        cluster.members().stream().filter(Member::isStopped).forEach(Member::kill);
        heal();

        cluster.runUntil(() -> calls.stream().allMatch(CompletableFuture::isDone));
        cluster.runUntil(
                () -> cluster.members().stream().anyMatch(member -> member.leads() && member.member.isCaughtUp()));
        cluster.runFor(Duration.ofSeconds(20));
        Member leader =
                cluster.members().stream().filter(Member::leads).findAny().orElseThrow();
        List<String> history = leader.state.words;
        assertThat(violations).isEmpty();
        assertThat(cluster.everyMember()).noneMatch(member -> member.failure.isDone());
        assertThat(history).doesNotHaveDuplicates().noneMatch(notApplied::contains);
        positions.forEach(
                (word, position) -> assertThat(history.get(position - 1)).isEqualTo(word));
        states.forEach(state -> assertThat(state.words).isEqualTo(history.subList(0, state.words.size())));
        leader.node()
                .getCommittedMembers()
                .getMembers()
                .forEach(member -> assertThat(cluster.member(MemberEndpoint.idOf(member)).state.words)
                        .isEqualTo(history));
        assertThat(Math.min(reads, positions.size()))
                .as("successful calls of each kind")
                .isGreaterThan(20);
    }

    private CompletableFuture<?> call(Member member, int kind, int writeTimeoutMillis) {
        String word = "w" + calls.size();
        int floor = highestResult;
        boolean isWrite = kind < 3;
        CompletableFuture<Ordered<Integer>> call = switch (kind) {
            case 0 -> member.node().replicate(word);
            case 1, 2 -> member.member.replicate(word, Duration.ofMillis(writeTimeoutMillis));
            case 3 ->
                member.node().query(WordList.LENGTH, QueryPolicy.LEADER_LEASE, Optional.empty(), Optional.empty());
            default -> member.read();
        };
        calls.add(call.whenComplete((result, failure) -> {
            if (result != null) {
                if (result.getResult() < floor + (isWrite ? 1 : 0)) {
                    violations.add(word + " of kind " + kind + " returned " + result.getResult() + " after " + floor);
                }
                highestResult = Math.max(highestResult, result.getResult());
                if (isWrite) {
                    positions.put(word, result.getResult());
                } else {
                    reads++;
                }
            } else if (failure instanceof CannotReplicateException) {
                notApplied.add(word);
            } else if (kind != 0 && kind != 3 && !(isWrite && failure instanceof IndeterminateStateException)) {
                violations.add(word + " failed with " + failure);
            }
        }));
        return call;
    }

    private void injectFault(int voters) {
        Random random = cluster.random;
        Member victim = any(cluster.members());
        Member leader =
                cluster.members().stream().filter(Member::leads).findAny().orElse(victim);
        victim.store.isContended = random.nextBoolean();
        switch (random.nextInt(13)) {
            case 0 -> cluster.losing = message -> random.nextInt(10) == 0;
            case 11 ->
                cluster.losing = message ->
                        message.getType() == MessageType.MsgAppResp && message.getIndex() > leader.state.applied;
            case 12 -> {
                for (int i = 0; i < 30; i++) {
                    call(leader, 1, 3000);
                }
            }
            case 1 -> {
                cluster.losing = SimulatedCluster.touching(leader);
                cluster.members().forEach(member -> member.reportDown(leader));
            }
            case 2 -> cluster.delayMicros = message -> random.nextInt(random.nextInt(30) == 0 ? 1_500_000 : 3000);
            case 3 -> kill(random.nextBoolean() ? victim : leader);
            case 4 -> leader.member.transferLeadership();
            case 5 -> cluster.members().forEach(member -> member.reportDown(any(cluster.members())));
            case 6, 7 -> changeMembership(leader, voters);
            default -> heal();
        }
    }

    /** Stops all commits just before a snapshot, where the log has the least room, and lets further terms begin. */
    private void fillLogAndReplaceLeaders() {
        heal();
        cluster.runFor(Duration.ofSeconds(20));
        Member leader = latestLeader();
        int interval = cluster.config.getCommitCountToTakeSnapshot();
        for (int i = 0; i < 2 * interval && leader.state.applied % interval != interval - 1; i++) {
            cluster.await(call(leader, 1, 3000));
        }
        cluster.losing =
                message -> message.getType() == MessageType.MsgAppResp && message.getIndex() > leader.state.applied;
        for (int i = 0; i < 30; i++) {
            call(leader, 1, 3000);
        }
        for (int terms = 1 + cluster.random.nextInt(3); terms > 0; terms--) {
            cluster.runFor(Duration.ofSeconds(1));
            Member former = latestLeader();
            long last = former.store.lastIndex();
            cluster.losing = message ->
                    (message.getTo() == former.id && message.getType() != MessageType.MsgHeartbeat && former.leads())
                            || (message.getType() == MessageType.MsgAppResp && message.getIndex() > last);
            cluster.members().stream().filter(member -> member != former).forEach(member -> member.reportDown(former));
        }
        cluster.runFor(Duration.ofSeconds(1));
    }

    private Member latestLeader() {
        return cluster.members().stream()
                .max(Comparator.comparing(Member::leads).thenComparing(Member::term))
                .orElseThrow();
    }

    private void kill(Member member) {
        if (cluster.members().size() > 1 && !member.isStopped()) {
            member.kill();
        }
    }

    private void changeMembership(Member leader, int voters) {
        RaftGroupMembers members = leader.node().getCommittedMembers();
        Optional<RaftEndpoint> learner = members.getMembers().stream()
                .filter(member -> !members.getVotingMembers().contains(member))
                .findAny();
        if (members.getVotingMembers().size() > voters) {
            change(
                    leader,
                    MemberEndpoint.idOf(any(List.copyOf(members.getVotingMembers()))),
                    MembershipChangeMode.REMOVE_MEMBER);
        } else if (learner.isPresent()) {
            change(leader, MemberEndpoint.idOf(learner.get()), MembershipChangeMode.ADD_OR_PROMOTE_TO_FOLLOWER);
        } else {
            change(leader, cluster.start(++lastId).id, MembershipChangeMode.ADD_LEARNER);
        }
    }

    private void heal() {
        cluster.losing = message -> false;
        cluster.delayMicros = message -> 100 + cluster.random.nextInt(500);
        links.healAll();
        cluster.everyMember().stream()
                .filter(member -> !cluster.members().contains(member))
                .forEach(member -> cluster.start(member.id));
    }

    private <T> T any(List<T> choices) {
        return choices.get(cluster.random.nextInt(choices.size()));
    }

    /** Keeps transfers short. */
    private static final class TwoChunks extends WordList {
        @Override
        public void takeSnapshot(long index, Consumer<Object> chunks) {
            chunks.accept(String.join(" ", words.subList(0, words.size() / 2)));
            chunks.accept(String.join(" ", words.subList(words.size() / 2, words.size())));
        }

        @Override
        public void installSnapshot(long index, List<Object> chunks) {
            super.installSnapshot(
                    index,
                    chunks.stream()
                            .<Object>flatMap(chunk -> Stream.of(((String) chunk).split(" ")))
                            .toList());
        }
    }
}
