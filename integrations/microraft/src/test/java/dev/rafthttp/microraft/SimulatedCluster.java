package dev.rafthttp.microraft;

import static org.assertj.core.api.Assertions.fail;
import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;

import dev.rafthttp.ClusterId;
import dev.rafthttp.Envelope;
import dev.rafthttp.Lane;
import dev.rafthttp.MemberId;
import dev.rafthttp.RaftCallback;
import dev.rafthttp.RaftTransportException;
import dev.rafthttp.microraft.internal.node.Timers;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.raftpb.MessageType;
import io.microraft.Ordered;
import io.microraft.RaftConfig;
import io.microraft.RaftEndpoint;
import io.microraft.RaftNode;
import io.microraft.RaftNodeStatus;
import io.microraft.executor.RaftNodeExecutor;
import io.microraft.report.RaftGroupMembers;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.PriorityQueue;
import java.util.Queue;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.LongFunction;
import java.util.function.Predicate;
import java.util.function.ToLongFunction;
import java.util.function.UnaryOperator;
import java.util.stream.LongStream;
import java.util.stream.Stream;

/** Runs real members on the test's thread, with virtual time, a network of lanes, and disks that lose unsynced writes. */
final class SimulatedCluster implements AutoCloseable {
    static final ClusterId CLUSTER = new ClusterId(0xcafe);
    static final Duration TIMEOUT = Duration.ofSeconds(5);

    /** Every message that was sent, including the lost ones. */
    final List<Message> sent = new ArrayList<>();

    final Random random;

    RaftConfig config = RaftConfig.DEFAULT_RAFT_CONFIG;
    OperationCodec codec = OperationCodec.strings();
    LongFunction<WordList> stateMachines = id -> new WordList();
    Consumer<MicroRaftMember.Builder> options = builder -> {};

    /** Selects the messages that are lost without a report. */
    Predicate<Message> losing = message -> false;

    /** Changes the messages in transit. */
    UnaryOperator<Message> rewriting = message -> message;

    ToLongFunction<Message> delayMicros = message -> 100;
    long syncMicros = 200;

    /** Whether forwarded writes and snapshots share the lane of the entries, as with groups. */
    boolean hasLanesOfGroups;

    private final List<MemberEndpoint> founders;
    private final Map<Long, Member> members = new TreeMap<>();
    private final List<Member> processes = new ArrayList<>();
    private final Map<Long, SimulatedStore> stores = new HashMap<>();

    /** When the last message of each lane arrives, by sender, recipient and lane. */
    private final Map<List<Object>, Long> arrivals = new HashMap<>();

    private final Queue<Event> events =
            new PriorityQueue<>(Comparator.comparingLong(Event::nanos).thenComparingLong(Event::number));
    private long nanos;
    private long eventCount;

    private record Event(long nanos, long number, FutureTask<?> task) {}

    SimulatedCluster(int voters, long seed) {
        random = new Random(seed);
        founders =
                LongStream.rangeClosed(1, voters).mapToObj(MemberEndpoint::of).toList();
    }

    SimulatedCluster(int voters) {
        this(voters, 1);
    }

    /** Starts all founders, and returns their leader once all have caught up. */
    Member start() {
        founders.forEach(founder -> start(founder.id().value()));
        return leader();
    }

    /** Starts a new process, with the member's disk. */
    Member start(long id) {
        return start(id, founders);
    }

    /** Like {@link #start(long)}, with the founders that this member is told. */
    Member start(long id, List<MemberEndpoint> itsFounders) {
        Member member = new Member(id, itsFounders);
        members.put(id, member);
        processes.add(member);
        member.inline(member.member::start);
        return member;
    }

    /** Gives a member that is not running an empty disk. */
    void wipe(long id) {
        stores.remove(id);
    }

    List<Member> members() {
        return members.values().stream().filter(member -> !member.isKilled).toList();
    }

    /** Includes the members that are not running. */
    List<Member> everyMember() {
        return List.copyOf(members.values());
    }

    /** Returns the latest membership that any process, also an earlier one, has seen committed. */
    RaftGroupMembers latestCommittedMembers() {
        return processes.stream()
                .map(process -> process.node().getCommittedMembers())
                .max(Comparator.comparingLong(RaftGroupMembers::getLogIndex))
                .orElseThrow();
    }

    Member member(long id) {
        return members.get(id);
    }

    List<Member> followers() {
        return members().stream().filter(member -> !member.leads()).toList();
    }

    /** Waits until all running members have caught up with one leader. */
    Member leader() {
        runUntil(() -> members().stream().filter(Member::leads).count() == 1
                && members().stream().allMatch(member -> member.isStopped() || member.isCurrent()));
        return members().stream().filter(Member::leads).findAny().orElseThrow();
    }

    Duration now() {
        return Duration.ofNanos(nanos);
    }

    void runFor(Duration duration) {
        long end = nanos + duration.toNanos();
        while (!events.isEmpty() && events.element().nanos <= end) {
            step();
        }
        nanos = end;
    }

    /** Returns the virtual time that has passed. */
    Duration runUntil(BooleanSupplier condition) {
        long start = nanos;
        while (!condition.getAsBoolean()) {
            if (nanos - start >= 120_000_000_000L) {
                fail("the condition does not hold after two minutes of virtual time");
            }
            step();
        }
        return Duration.ofNanos(nanos - start);
    }

    <T> CompletableFuture<T> await(CompletableFuture<T> future) {
        runUntil(future::isDone);
        return future;
    }

    private void step() {
        Event event = events.remove();
        nanos = event.nanos;
        event.task.run();
        if (!event.task.isCancelled()) {
            assertDoesNotThrow(() -> event.task.get());
        }
    }

    Future<?> schedule(Runnable task, long delayNanos) {
        FutureTask<?> future = new FutureTask<>(task, null);
        events.add(new Event(nanos + Math.max(0, delayNanos), eventCount++, future));
        return future;
    }

    List<Message> sent(MessageType type) {
        return sent.stream().filter(message -> message.getType() == type).toList();
    }

    static Predicate<Message> touching(Member member) {
        return message -> message.getFrom() == member.id || message.getTo() == member.id;
    }

    private void transmit(Message original) {
        sent.add(original);
        if (losing.test(original)) {
            return;
        }
        Message message = rewriting.apply(original);
        long arrival = arrivals.merge(
                List.of(
                        message.getFrom(),
                        message.getTo(),
                        hasLanesOfGroups ? Lane.inGroup(message.getType()) : Lane.of(message.getType())),
                nanos + 1000 * delayMicros.applyAsLong(message),
                Math::max);
        // The recipient is looked up on arrival, so a late message may reach its next process.
        schedule(() -> deliver(message), arrival - nanos);
    }

    CompletionStage<Void> deliver(Message message) {
        Member recipient = members.get(message.getTo());
        if (recipient == null || recipient.isKilled) {
            members.get(message.getFrom()).callback.reportUnreachable(new MemberId(message.getTo()));
            return RaftCallback.ACCEPTED;
        }
        try {
            return recipient.callback.process(
                    new Envelope(new MemberId(message.getFrom()), Envelope.NO_GROUP, message));
        } catch (Exception refused) {
            recipient.refusals.add(refused);
            return RaftCallback.ACCEPTED;
        }
    }

    @Override
    public void close() {
        members().forEach(Member::killSilently);
    }

    /** One process. */
    final class Member implements RaftNodeExecutor, PeerLink, Timers {
        final long id;
        final MemberEndpoint endpoint;
        final WordList state;
        final SimulatedStore store;
        final MicroRaftMember member;
        final CompletableFuture<RaftTransportException> failure = new CompletableFuture<>();

        /** What the callback has thrown. */
        final List<Exception> refusals = new ArrayList<>();

        private final Queue<Runnable> tasks = new ArrayDeque<>();
        private RaftCallback callback;
        private boolean isKilled;
        private boolean isBlocked;
        private boolean isInline;
        private boolean isRunning;

        private Member(long id, List<MemberEndpoint> founders) {
            this.id = id;
            endpoint = MemberEndpoint.of(id);
            state = stateMachines.apply(id);
            store = stores.computeIfAbsent(
                    id, any -> new SimulatedStore(sync -> SimulatedCluster.this.schedule(sync, 1000 * syncMicros)));
            MicroRaftMember.Builder builder = MicroRaftMember.builder(CLUSTER, endpoint, founders)
                    .raft(raft -> raft.setExecutor(this).setConfig(config).setRandom(random))
                    .onFailure(failure::complete)
                    .link(receiver -> {
                        callback = receiver;
                        return this;
                    });
            builder.options().timers = this;
            options.accept(builder);
            member = builder.build(state, codec, ReplicaStorage.of(store));
        }

        RaftNode node() {
            return member.node();
        }

        int term() {
            return node().getTerm().getTerm();
        }

        boolean isStopped() {
            return node().getStatus() == RaftNodeStatus.TERMINATED;
        }

        boolean leads() {
            return !isStopped() && endpoint.equals(node().getTerm().getLeaderEndpoint());
        }

        /** Unlike {@code isCaughtUp}, this is false from the start of an election until the new term has a commit. */
        boolean isCurrent() {
            RaftEndpoint leader = node().getTerm().getLeaderEndpoint();
            Member known = leader == null ? null : members.get(MemberEndpoint.idOf(leader));
            return known != null
                    && !known.isKilled
                    && known.leads()
                    && known.term() == term()
                    && store.termAt(state.applied) == term()
                    && member.isCaughtUp();
        }

        CompletableFuture<Ordered<Integer>> write(String word) {
            return member.replicate(word, TIMEOUT);
        }

        CompletableFuture<Ordered<Integer>> read() {
            return member.query(WordList.LENGTH, TIMEOUT);
        }

        /** Writes words one after another. */
        void writeAll(String prefix, int count) {
            for (int i = 0; i < count; i++) {
                await(write(prefix + i)).join();
            }
        }

        void reportDown(Member peer) {
            callback.reportDown(peer.endpoint.id());
        }

        void reportUnreachable(Member peer) {
            callback.reportUnreachable(peer.endpoint.id());
        }

        /** Kills the process. Each peer gets the report after the messages that are in transit. */
        void kill() {
            killSilently();
            for (Member peer : members()) {
                long last = Stream.of(Lane.values())
                        .mapToLong(lane -> arrivals.getOrDefault(List.of(id, peer.id, lane), 0L))
                        .max()
                        .orElseThrow();
                SimulatedCluster.this.schedule(() -> peer.reportDown(this), last - nanos);
            }
        }

        void killSilently() {
            if (isKilled) {
                return;
            }
            isKilled = true;
            store.crash(random);
            store.afterWrite = method -> {};
            isBlocked = false;
            inline(member::close);
        }

        void setBlocked(boolean blocked) {
            isBlocked = blocked;
            execute(() -> {});
        }

        /** Runs the node's tasks at once, because the action waits for them. */
        private void inline(Runnable action) {
            isInline = true;
            try {
                action.run();
            } finally {
                isInline = isKilled;
            }
        }

        private void runTasks() {
            isRunning = true;
            while (!isBlocked && !tasks.isEmpty()) {
                tasks.remove().run();
            }
            isRunning = false;
        }

        @Override
        public void execute(Runnable task) {
            tasks.add(task);
            if (isInline && !isRunning) {
                runTasks();
            } else if (!isRunning) {
                SimulatedCluster.this.schedule(this::runTasks, 0);
            }
        }

        @Override
        public void submit(Runnable task) {
            execute(task);
        }

        @Override
        public void schedule(Runnable task, long delay, TimeUnit unit) {
            schedule(() -> execute(task), unit.toNanos(delay));
        }

        @Override
        public Future<?> schedule(Runnable task, long delayNanos) {
            return SimulatedCluster.this.schedule(isKilled ? () -> {} : task, delayNanos);
        }

        @Override
        public long nanoTime() {
            return nanos;
        }

        @Override
        public void start() {}

        @Override
        public void send(Message message) {
            if (!isKilled) {
                transmit(message);
            }
        }

        @Override
        public void close() {}

        @Override
        public String toString() {
            return "member " + id;
        }
    }
}
