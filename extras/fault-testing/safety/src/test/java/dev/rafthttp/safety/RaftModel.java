package dev.rafthttp.safety;

import dev.rafthttp.Envelope;
import dev.rafthttp.MemberId;
import dev.rafthttp.raftpb.Message;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.PriorityQueue;
import java.util.Random;
import java.util.Set;
import java.util.function.ObjLongConsumer;
import java.util.stream.Collectors;

/**
 * A seeded, virtual-time simulation of a five-member Raft cluster. Messages are dropped, delayed, duplicated and
 * reordered, both before and after they are observed. Members restart, links fail in one direction, and voters are
 * demoted and promoted.
 */
final class RaftModel {
    private static final int MEMBERS = 5;
    private static final long TICK_MILLIS = 100;

    private static final int MAX_DELAY_MILLIS = 9_000;

    private record Event(long timeMillis, long number, Runnable action) {}

    private record Link(long from, long to) {}

    private final Random random;
    private final Mutation mutation;
    private final ObjLongConsumer<Message> observer;
    private final PriorityQueue<Event> events =
            new PriorityQueue<>(Comparator.comparingLong(Event::timeMillis).thenComparingLong(Event::number));
    private final List<ModelMember> members = new ArrayList<>();
    private final Set<Link> broken = new HashSet<>();
    private long nowMillis = 1_000_000;
    private long scheduled;
    private long observed;
    private boolean changesVoters = true;
    private Optional<HistoryChecker> history = Optional.empty();

    /** When each member last restarted, as the number of events that had been scheduled. */
    private final Map<Long, Long> restarts = new HashMap<>();

    /** @param observer receives each message and its timestamp */
    RaftModel(long seed, Mutation mutation, ObjLongConsumer<Message> observer) {
        this.random = new Random(seed);
        this.mutation = mutation;
        this.observer = observer;
        boolean preVote = random.nextBoolean();
        for (long id = 1; id <= MEMBERS; id++) {
            members.add(new ModelMember(this, id, MEMBERS, preVote));
        }
        members.forEach(this::tick);
        injectFault();
    }

    /**
     * Runs until the given number of messages has been observed. Stops after a simulated hour, because an injected bug
     * may leave the cluster without a leader.
     */
    void run(long messages) {
        long endMillis = nowMillis + 3_600_000;
        while (observed < messages && nowMillis < endMillis) {
            Event next = events.remove();
            nowMillis = next.timeMillis();
            next.action().run();
        }
    }

    /** Runs like {@link #run}, and checks the members' histories. */
    HistoryReport checkHistory(long messages, boolean withVoterChanges) {
        Set<MemberId> ids =
                members.stream().map(member -> new MemberId(member.id())).collect(Collectors.toSet());
        history = Optional.of(new HistoryChecker(ids, any -> {}));
        changesVoters = withVoterChanges;
        run(messages);
        return history.get().report();
    }

    boolean changesVoters() {
        return changesVoters;
    }

    void restarted(long member) {
        history.ifPresent(checker -> {
            // A history is recorded where messages leave the process, so those that have not left are lost.
            restarts.put(member, scheduled);
            checker.connected(new MemberId(member), HistoryChecker.Start.RECOVERED);
        });
    }

    private void tick(ModelMember member) {
        member.tick();
        after(TICK_MILLIS - 10 + below(20), () -> tick(member));
    }

    private void injectFault() {
        // Pick the leader more often than other members, because the resulting elections expose the most bugs.
        ModelMember member = members.stream()
                .filter(any -> any.isLeader() && !oneIn(3))
                .findAny()
                .orElse(members.get(below(MEMBERS)));
        switch (below(4)) {
            case 0, 1 -> {
                member.stop();
                after(200 + below(3_000), member::restart);
            }
            case 2 -> broken.add(new Link(member.id(), 1 + below(MEMBERS)));
            default -> broken.clear();
        }
        after(200 + below(2_000), this::injectFault);
    }

    private void after(long millis, Runnable action) {
        events.add(new Event(nowMillis + millis, scheduled++, action));
    }

    void send(Message message) {
        if (oneIn(100)) {
            return;
        }
        int times = oneIn(100) ? 2 : 1;
        for (int i = 0; i < times; i++) {
            long decided = scheduled;
            after(randomDelay(), () -> {
                if (decided >= restarts.getOrDefault(message.getFrom(), 0L)) {
                    observe(message);
                }
            });
        }
    }

    private void observe(Message message) {
        observed++;
        observer.accept(message, nowMillis);
        history.ifPresent(checker -> checker.sent(new MemberId(message.getFrom()), Envelope.of(message), nowMillis));
        if (!oneIn(100) && !broken.contains(new Link(message.getFrom(), message.getTo()))) {
            int times = oneIn(100) ? 2 : 1;
            for (int i = 0; i < times; i++) {
                after(randomDelay(), () -> deliver(message));
            }
        }
    }

    private void deliver(Message message) {
        history.ifPresent(
                checker -> checker.delivered(new MemberId(message.getFrom()), Envelope.of(message), nowMillis));
        members.get((int) message.getTo() - 1).receive(message);
    }

    private long randomDelay() {
        if (oneIn(1_000)) {
            return below(MAX_DELAY_MILLIS);
        }
        return 1 + (oneIn(50) ? below(300) : below(3));
    }

    long nowMillis() {
        return nowMillis;
    }

    int below(int bound) {
        return random.nextInt(bound);
    }

    boolean oneIn(int number) {
        return below(number) == 0;
    }

    boolean has(Mutation error) {
        return mutation == error;
    }
}
