package dev.rafthttp.nemesis.run;

import static dev.rafthttp.raftpb.MessageType.MsgApp;
import static dev.rafthttp.raftpb.MessageType.MsgAppResp;
import static dev.rafthttp.raftpb.MessageType.MsgVote;
import static dev.rafthttp.raftpb.MessageType.MsgVoteResp;

import dev.rafthttp.MemberId;
import dev.rafthttp.admin.events.EventLog;
import dev.rafthttp.admin.json.RoutedMessage;
import dev.rafthttp.nemesis.TestChain;
import dev.rafthttp.nemesis.faults.FaultInjector;
import dev.rafthttp.nemesis.safety.SafetyWatch;
import dev.rafthttp.raftpb.Entry;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.raftpb.MessageType;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.LongPredicate;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;

/**
 * A nemesis on virtual time, with members that send the messages of a minimal Raft whenever the run sleeps. A test
 * scripts their defects and stops. Member a wins the first election.
 */
final class ScriptedCluster implements RunClock, AutoCloseable {
    private static final long TICK_MILLIS = 20;

    final SafetyWatch safety = new SafetyWatch(new EventLog());
    final Nemesis nemesis;
    final List<String> progress = new CopyOnWriteArrayList<>();
    final Map<MemberId, String> names = new TreeMap<>();

    /** The forwarded proposals that have passed the fault rules. */
    final List<Message> proposals = new CopyOnWriteArrayList<>();

    /** The members that the transports know. */
    final Set<MemberId> peers = new HashSet<>();

    /** Whether the leader of a term appends entries after its first. */
    LongPredicate writesInTerm = term -> true;

    UnaryOperator<Message.Builder> alteration = message -> message;
    boolean countsOldVotes;
    boolean countsOldAcknowledgements;
    boolean alwaysTruncates;

    /** What a restart does to a node's stored state. */
    Consumer<Node> onRestart = node -> {};

    /** The members that report each entry that they know to be committed. */
    Set<String> applying = Set.of();

    int votesToWin;
    int copiesToCommit;

    private final FaultInjector faults = new FaultInjector();
    private final Map<Long, Node> nodes = new TreeMap<>();
    private final Queue<Message> inFlight = new ConcurrentLinkedQueue<>();
    private final Map<Integer, Runnable> stepActions = new HashMap<>();
    private final TreeMap<Long, Runnable> timers = new TreeMap<>();
    private final Random random = new Random(1);
    private long nowMillis;

    ScriptedCluster(Path directory, String... members) {
        nemesis = new Nemesis(faults, safety, new Roster.Membership(this::peersOf, any -> true), this, directory);
        nemesis.reportProgressTo(line -> {
            progress.add(line);
            stepActions.forEach((step, action) -> {
                if (line.startsWith("nemesis: " + step + ". ")) {
                    action.run();
                }
            });
        });
        for (String name : members) {
            names.put(MemberId.parse(name), name);
        }
        peers.addAll(names.keySet());
        votesToWin = members.length / 2 + 1;
        copiesToCommit = votesToWin;
        startOver();
    }

    /** Starts all nodes with empty logs. */
    void startOver() {
        inFlight.clear();
        names.forEach((id, name) -> {
            nodes.put(id.value(), new Node(id.value()));
            setRunning(name, true);
        });
        node("a").deadline = 0;
    }

    void setRunning(String member, boolean isRunning) {
        node(member).isRunning = isRunning;
        nemesis.setRunning(MemberId.parse(member), isRunning);
    }

    /** Makes this a test cluster instead of a relay. */
    void enableHistory() {
        nemesis.enableHistory(names.keySet(), routed -> inFlight.add(routed.message()));
    }

    void control(NodeControl.Action action, List<String> members) {
        for (String member : members) {
            if (action == NodeControl.Action.START) {
                node(member).stepDown();
                node(member).resetTimer();
                onRestart.accept(node(member));
            }
            setRunning(member, action == NodeControl.Action.START);
        }
    }

    /** Makes the others forget a member, which falls silent. */
    void remove(String member) {
        nodes.remove(node(member).id);
    }

    void atStep(int number, Runnable action) {
        stepActions.put(number, action);
    }

    void after(long millis, Runnable action) {
        timers.put(nowMillis + millis, action);
    }

    /** Shows a message to the nemesis and the checker, without delivering it. */
    void observe(Message message) {
        nemesis.observe(RoutedMessage.of(message));
    }

    void propose(long number) {
        pass(node("b").to(0xa, MessageType.MsgProp).setIndex(number).build());
    }

    boolean hasRuleFor(Message message) {
        List<Message> sent = new ArrayList<>();
        faults.intercept(new TestChain(RoutedMessage.of(message), sent::add, any -> {}));
        return sent.size() != 1;
    }

    private Set<MemberId> peersOf(MemberId member) {
        return peers.stream().filter(peer -> !peer.equals(member)).collect(Collectors.toSet());
    }

    private Node node(String member) {
        return nodes.get(MemberId.parse(member).value());
    }

    @Override
    public long nanoTime() {
        return TimeUnit.MILLISECONDS.toNanos(nowMillis);
    }

    @Override
    public void sleep(long millis) {
        nowMillis += TICK_MILLIS;
        while (!timers.isEmpty() && timers.firstKey() <= nowMillis) {
            timers.pollFirstEntry().getValue().run();
        }
        nodes.values().stream().filter(node -> node.isRunning).forEach(Node::tick);
        applying.forEach(member -> nemesis.applied(MemberId.parse(member), node(member).commit, "same"));
        for (Message message = inFlight.poll(); message != null; message = inFlight.poll()) {
            Node receiver = nodes.get(message.getTo());
            if (receiver != null && receiver.isRunning) {
                if (safety.historyReport().isPresent()) {
                    nemesis.delivered(RoutedMessage.of(message));
                }
                receiver.receive(message);
            }
        }
    }

    private void pass(Message message) {
        Collection<Message> next = message.getType() == MessageType.MsgProp ? proposals : inFlight;
        faults.intercept(new TestChain(RoutedMessage.of(message), next::add, any -> {}));
    }

    @Override
    public void close() {
        faults.close();
    }

    final class Node {
        final long id;

        /** The term of each entry. */
        final List<Long> log = new ArrayList<>(List.of(0L));

        final Set<Long> votes = new HashSet<>();
        final Map<Long, Integer> matched = new HashMap<>();
        boolean isRunning;
        boolean isLeader;
        long term;
        long vote;
        long commit;
        long deadline;

        Node(long id) {
            this.id = id;
            resetTimer();
        }

        void resetTimer() {
            deadline = nowMillis + 200 + random.nextInt(200);
        }

        int lastIndex() {
            return log.size() - 1;
        }

        List<Long> others() {
            return nodes.keySet().stream().filter(other -> other != id).toList();
        }

        void tick() {
            if (isLeader) {
                lead();
            } else if (nowMillis >= deadline) {
                enter(term + 1);
                vote = id;
                votes.add(id);
                resetTimer();
                others().forEach(other ->
                        emit(to(other, MsgVote).setIndex(lastIndex()).setLogTerm(log.get(lastIndex()))));
            }
        }

        void lead() {
            if (log.get(lastIndex()) != term || writesInTerm.test(term)) {
                log.add(term);
            }
            matched.put(id, lastIndex());
            matched.values().stream()
                    .sorted(Comparator.reverseOrder())
                    .skip(copiesToCommit - 1)
                    .findFirst()
                    .filter(index -> log.get(index) == term)
                    .ifPresent(index -> commit = index);
            for (long other : others()) {
                // An append that starts at an acknowledged entry always fits the follower's log.
                int previous = matched.getOrDefault(other, 0);
                Message.Builder append = to(other, MsgApp)
                        .setIndex(previous)
                        .setLogTerm(log.get(previous))
                        .setCommit(commit);
                for (int index = previous + 1; index <= lastIndex(); index++) {
                    append.addEntries(Entry.newBuilder().setIndex(index).setTerm(log.get(index)));
                }
                emit(append);
            }
        }

        void enter(long newTerm) {
            term = newTerm;
            vote = 0;
            stepDown();
        }

        void stepDown() {
            isLeader = false;
            votes.clear();
            matched.clear();
        }

        void receive(Message message) {
            if (message.getTerm() > term) {
                enter(message.getTerm());
            }
            boolean ignoresTerm = (countsOldVotes && message.getType() == MsgVoteResp)
                    || (countsOldAcknowledgements && message.getType() == MsgAppResp && isLeader);
            boolean isStale = message.getTerm() < term && !ignoresTerm;
            if (isStale || message.getReject()) {
                return;
            }
            switch (message.getType()) {
                case MsgVote -> considerVote(message);
                case MsgVoteResp -> isLeader |= votes.add(message.getFrom()) && votes.size() >= votesToWin;
                case MsgApp -> append(message);
                default -> matched.merge(message.getFrom(), (int) Math.min(message.getIndex(), lastIndex()), Math::max);
            }
        }

        void considerVote(Message request) {
            long lastTerm = log.get(lastIndex());
            boolean isUpToDate = request.getLogTerm() > lastTerm
                    || (request.getLogTerm() == lastTerm && request.getIndex() >= lastIndex());
            if (vote == 0 && isUpToDate) {
                vote = request.getFrom();
                resetTimer();
                emit(to(vote, MsgVoteResp));
            }
        }

        void append(Message request) {
            resetTimer();
            int index = (int) request.getIndex();
            for (Entry entry : request.getEntriesList()) {
                index++;
                if (alwaysTruncates || index > lastIndex() || log.get(index) != entry.getTerm()) {
                    log.subList(index, log.size()).clear();
                    log.add(entry.getTerm());
                }
            }
            commit = Math.max(commit, Math.min(index, request.getCommit()));
            emit(to(request.getFrom(), MsgAppResp).setIndex(index));
        }

        Message.Builder to(long receiver, MessageType type) {
            return Message.newBuilder()
                    .setType(type)
                    .setFrom(id)
                    .setTo(receiver)
                    .setTerm(term);
        }

        void emit(Message.Builder draft) {
            Message message = alteration.apply(draft).build();
            observe(message);
            pass(message);
        }
    }
}
