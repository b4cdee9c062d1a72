package dev.rafthttp.system.microraft;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.rafthttp.ClusterId;
import dev.rafthttp.microraft.MemberEndpoint;
import dev.rafthttp.microraft.MicroRaftGroups;
import dev.rafthttp.microraft.MicroRaftMember;
import dev.rafthttp.microraft.OperationCodec;
import dev.rafthttp.microraft.fixture.Leaders;
import dev.rafthttp.microraft.store.MemberStore;
import dev.rafthttp.transport.JettyRaftTransport;
import io.microraft.MembershipChangeMode;
import io.microraft.RaftConfig;
import io.microraft.RaftNode;
import io.microraft.RaftNodeStatus;
import io.microraft.statemachine.StateMachine;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.LongStream;
import org.awaitility.core.ConditionFactory;
import org.jspecify.annotations.Nullable;

/** One cluster of a service that collects words, with the steps of docs/guides/service-operations.md. */
final class Service implements AutoCloseable {
    private static final AtomicLong WORDS = new AtomicLong();

    /** The current URLs, which each start passes to the builder. */
    final Map<Long, MemberEndpoint> endpoints = new ConcurrentHashMap<>();

    final Set<String> acknowledged = ConcurrentHashMap.newKeySet();
    int snapshotEvery = 100;
    Consumer<JettyRaftTransport.Builder> transport = options -> {};

    /** Whether members that start from now on can apply words that begin with {@code new}. */
    boolean isUpgraded;

    private final Path directory;
    private final ClusterId cluster;
    private final List<MemberEndpoint> founders;
    private final List<Long> groups;
    private final Map<Long, Member> members = new ConcurrentHashMap<>();
    private volatile boolean isLoaded;

    /** A running member. It has {@code host} if it runs groups. */
    record Member(
            MemberStore store,
            Map<Long, RaftNode> nodes,
            Map<Long, Words> states,
            @Nullable MicroRaftMember single,
            @Nullable MicroRaftGroups host) {

        Set<String> words() {
            return states.values().stream()
                    .flatMap(state -> state.words.stream())
                    .collect(Collectors.toSet());
        }

        boolean isCaughtUp() {
            return single != null
                    ? single.isCaughtUp()
                    : nodes.keySet().stream().allMatch(Objects.requireNonNull(host)::isCaughtUp);
        }

        void transferLeadership() {
            (single != null
                            ? single.transferLeadership()
                            : Objects.requireNonNull(host).transferLeadership())
                    .join();
        }

        void close() throws IOException {
            if (single != null) {
                single.close();
            } else {
                Objects.requireNonNull(host).close();
            }
            store.close();
        }
    }

    /** @param groupCount 0 for a {@link MicroRaftMember} */
    Service(Path directory, ClusterId cluster, List<MemberEndpoint> founders, int groupCount) {
        this.directory = directory;
        this.cluster = cluster;
        this.founders = founders;
        groups = LongStream.rangeClosed(Math.min(1, groupCount), groupCount)
                .boxed()
                .toList();
        founders.forEach(founder -> endpoints.put(founder.id().value(), founder));
    }

    Path data(long id) {
        return directory.resolve("data-" + id);
    }

    Member member(long id) {
        return Objects.requireNonNull(members.get(id));
    }

    MemberEndpoint endpoint(long id) {
        return Objects.requireNonNull(endpoints.get(id));
    }

    void found() throws IOException {
        for (MemberEndpoint founder : founders) {
            start(founder, MemberStore.create(data(founder.id().value()), cluster, founder.id()));
        }
        awaitCaughtUp();
    }

    void start(long id) throws IOException {
        start(endpoint(id));
    }

    /** @param local has the URL to listen on */
    void start(MemberEndpoint local) throws IOException {
        start(local, MemberStore.open(data(local.id().value()), cluster, local.id()));
    }

    private void start(MemberEndpoint local, MemberStore store) {
        RaftConfig config = ReplicaFixture.config()
                .setLeaderHeartbeatTimeoutSecs(3)
                .setCommitCountToTakeSnapshot(snapshotEvery)
                .build();
        Map<Long, RaftNode> nodes = new HashMap<>();
        Map<Long, Words> states = new HashMap<>();
        groups.forEach(group -> states.put(group, new Words(isUpgraded)));
        if (groups.equals(List.of(0L))) {
            MicroRaftMember single = MicroRaftMember.builder(cluster, local, founders)
                    .currentUrls(endpoints.values())
                    .transport(transport)
                    .raft(raft -> raft.setConfig(config))
                    .build(Objects.requireNonNull(states.get(0L)), OperationCodec.strings(), store.storage());
            nodes.put(0L, single.node());
            members.put(local.id().value(), new Member(store, nodes, states, single, null));
            single.start();
            return;
        }
        MicroRaftGroups host = MicroRaftGroups.builder(cluster, local, List.copyOf(endpoints.values()))
                .transport(transport)
                .build(OperationCodec.strings());
        for (long group : groups) {
            RaftNode node = host.add(
                            group,
                            store.storage(),
                            raft -> raft.setConfig(config)
                                    .setLocalEndpoint(local)
                                    .setInitialGroupMembers(List.copyOf(founders))
                                    .setStateMachine(states.get(group)))
                    .join();
            nodes.put(group, node);
        }
        members.put(local.id().value(), new Member(store, nodes, states, null, host));
        host.start();
    }

    void stop(long id) throws IOException {
        Objects.requireNonNull(members.remove(id)).close();
    }

    void stopAll() throws IOException {
        for (long id : List.copyOf(members.keySet())) {
            stop(id);
        }
    }

    /** One step of a rolling restart. */
    void restart(MemberEndpoint local) throws IOException {
        long id = local.id().value();
        member(id).transferLeadership();
        stop(id);
        start(local);
        awaitCaughtUp();
    }

    /** Notes a member's URLs for later starts, and tells the running hosts of groups. */
    void announce(MemberEndpoint member) {
        endpoints.put(member.id().value(), member);
        members.forEach((id, other) -> {
            if (other.host != null && id != member.id().value()) {
                other.host.addPeer(member);
            }
        });
    }

    void add(MemberEndpoint joining) throws IOException {
        announce(joining);
        start(joining, MemberStore.create(data(joining.id().value()), cluster, joining.id()));
        change(joining, MembershipChangeMode.ADD_LEARNER);
        awaitCaughtUp();
        change(joining, MembershipChangeMode.ADD_OR_PROMOTE_TO_FOLLOWER);
    }

    /** Removes a member that has stopped. */
    void remove(long id) {
        MemberEndpoint removed = Objects.requireNonNull(endpoints.remove(id));
        change(removed, MembershipChangeMode.REMOVE_MEMBER);
        members.values().stream()
                .map(Member::host)
                .filter(Objects::nonNull)
                .forEach(host -> host.removePeer(removed.id()));
    }

    private void change(MemberEndpoint member, MembershipChangeMode mode) {
        onEachLeader(leader -> Leaders.change(leader, member, mode));
    }

    /** Commits a word in every group. */
    void write(String word) {
        onEachLeader(leader -> leader.replicate(word));
        acknowledged.add(word);
    }

    private void onEachLeader(Function<RaftNode, CompletableFuture<?>> call) {
        for (long group : groups) {
            eventually().ignoreException(CompletionException.class).until(() -> {
                onLeader(group, call).join();
                return true;
            });
        }
    }

    private CompletableFuture<?> onLeader(long group, Function<RaftNode, CompletableFuture<?>> call) {
        Optional<RaftNode> leader = members.values().stream()
                .map(member -> Objects.requireNonNull(member.nodes.get(group)))
                .filter(Service::isLeader)
                .findAny();
        return leader.isPresent()
                ? call.apply(leader.get())
                : CompletableFuture.failedFuture(new IllegalStateException("no leader"));
    }

    static boolean isLeader(RaftNode node) {
        return node.getStatus() != RaftNodeStatus.TERMINATED
                && node.getLocalEndpoint().equals(node.getTerm().getLeaderEndpoint());
    }

    /** Keeps one writer busy in each group. */
    void startLoad() {
        isLoaded = true;
        groups.forEach(this::keepWriting);
        awaitWrites(50);
    }

    private void keepWriting(long group) {
        if (!isLoaded) {
            return;
        }
        String word = "w" + WORDS.incrementAndGet();
        var unused = onLeader(group, leader -> leader.replicate(word)).whenComplete((result, failure) -> {
            if (failure == null) {
                acknowledged.add(word);
            }
            CompletableFuture.delayedExecutor(2L * groups.size(), TimeUnit.MILLISECONDS, Runnable::run)
                    .execute(() -> keepWriting(group));
        });
    }

    void awaitWrites(int count) {
        int goal = acknowledged.size() + count;
        eventually().until(() -> acknowledged.size() >= goal);
    }

    void awaitCaughtUp() {
        eventually().until(() -> members.values().stream().allMatch(Member::isCaughtUp));
    }

    /** Ends the load, and checks that the running members become equal, and have every acknowledged word. */
    void assertEqualReplicas() {
        isLoaded = false;
        write("end" + WORDS.incrementAndGet());
        eventually().untilAsserted(() -> {
            for (long group : groups) {
                assertThat(members.values().stream()
                                .map(member -> List.copyOf(Objects.requireNonNull(member.states.get(group)).words))
                                .distinct()
                                .count())
                        .as("different states of group %d", group)
                        .isOne();
            }
            assertThat(members.values()).allMatch(member -> member.words().containsAll(acknowledged));
        });
    }

    static ConditionFactory eventually() {
        return await().atMost(Duration.ofMinutes(2))
                .pollDelay(Duration.ZERO)
                .pollInterval(Duration.ofMillis(10))
                .pollInSameThread();
    }

    @Override
    public void close() throws IOException {
        isLoaded = false;
        stopAll();
    }

    static final class Words implements StateMachine {
        private final ConcurrentLinkedQueue<String> words = new ConcurrentLinkedQueue<>();
        private final boolean isUpgraded;

        Words(boolean isUpgraded) {
            this.isUpgraded = isUpgraded;
        }

        @Override
        public Object runOperation(long commitIndex, Object operation) {
            String word = (String) operation;
            if (word.startsWith("new") && !isUpgraded) {
                throw new UnsupportedOperationException("unknown operation " + word);
            }
            if (!word.isEmpty()) {
                words.add(word);
            }
            return word;
        }

        @Override
        public void takeSnapshot(long commitIndex, Consumer<Object> chunks) {
            List<String> all = new ArrayList<>(words);
            for (int start = 0; start < all.size(); start += 500) {
                chunks.accept(String.join(" ", all.subList(start, Math.min(all.size(), start + 500))));
            }
        }

        @Override
        public void installSnapshot(long commitIndex, List<Object> chunks) {
            words.clear();
            chunks.forEach(chunk -> words.addAll(List.of(((String) chunk).split(" ", -1))));
        }

        @Override
        public Object getNewTermOperation() {
            return "";
        }
    }
}
