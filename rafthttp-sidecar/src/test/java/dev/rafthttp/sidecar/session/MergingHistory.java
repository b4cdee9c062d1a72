package dev.rafthttp.sidecar.session;

import static org.assertj.core.api.Assertions.assertThat;

import dev.rafthttp.admin.json.RoutedMessage;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.raftpb.MessageType;
import dev.rafthttp.sidecar.session.RaftNodes.Report;
import dev.rafthttp.sidecar.session.RaftNodes.State;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * One seeded history of two Raft clusters in lockstep. The subject's messages pass through a {@link Merger}. The
 * control gets the original messages instead, some of which are lost. After every step both must be in the same state.
 */
final class MergingHistory {
    private static final int STEPS_PER_PHASE = 300;
    private static final int MAX_HEARTBEATS_TO_CATCH_UP = 50;

    private final SplittableRandom random;
    private final RaftNodes subject;
    private final RaftNodes control;
    private final Set<String> seen;
    private final List<Node> nodes = List.of(new Node(1), new Node(2), new Node(3));
    private final List<Packet> network = new ArrayList<>();
    private final Map<String, String> appliedByIndex = new HashMap<>();
    private int proposals;

    /** A message on the network, and the messages from which it was merged. */
    private record Packet(Message message, List<Message> parts) {}

    /** A node with the two queues of a sidecar's client. */
    private static final class Node {
        final long id;
        final List<Message> urgent = new ArrayList<>();
        final List<Message> bulk = new ArrayList<>();
        State state = new State(false, 0, 0, 0, 0);

        Node(long id) {
            this.id = id;
        }
    }

    /** @param seen receives the situations that occur */
    MergingHistory(long seed, RaftNodes subject, RaftNodes control, Set<String> seen) {
        this.random = new SplittableRandom(seed);
        this.subject = subject;
        this.control = control;
        this.seen = seen;
    }

    void run() throws IOException {
        int maxMessageBytes = List.of(0, 40, 1 << 10).get(random.nextInt(3));
        for (Node node : nodes) {
            command(node, "start", maxMessageBytes);
        }
        for (int phase = 0; phase < 4; phase++) {
            catchUp();
            Node isolated = random.nextBoolean() ? anyNode() : new Node(0);
            // Its queue of entries is not read in this phase, so it can collect those of several terms.
            Node congested = random.nextBoolean() ? newest() : new Node(0);
            for (int step = 0; step < STEPS_PER_PHASE; step++) {
                step(isolated, congested);
            }
        }
        catchUp();
    }

    private Node anyNode() {
        return nodes.get(random.nextInt(nodes.size()));
    }

    private Node node(long id) {
        return nodes.get((int) id - 1);
    }

    private void step(Node isolated, Node congested) throws IOException {
        Node node = anyNode();
        int choice = random.nextInt(100);
        if (choice < 2 || (choice < 10 && node.equals(congested) && !node.state.isLeader())) {
            command(node, "campaign", "");
        } else if (choice < 4) {
            command(node, "compact", "");
        } else if (choice < 10) {
            command(node, "tick", "");
        } else if (choice < 28 && node.state.isLeader()) {
            command(node, "propose", "p" + proposals++);
        } else if (choice >= 28 && choice < 45) {
            read(node.urgent);
        } else if (choice >= 45 && choice < 58 && !node.equals(congested)) {
            read(node.bulk);
        } else if (choice >= 58 && !network.isEmpty()) {
            Packet packet = network.remove(random.nextInt(6) == 0 ? random.nextInt(network.size()) : 0);
            Message message = packet.message;
            if (message.getFrom() != isolated.id && message.getTo() != isolated.id && random.nextInt(12) > 0) {
                deliver(packet);
            } else if (random.nextBoolean()) {
                command(node(message.getFrom()), "unreachable", message.getTo());
            }
        }
    }

    /** Heals the network, and requires every follower to catch up through heartbeats alone. */
    private void catchUp() throws IOException {
        drain();
        while (!newest().state.isLeader()) {
            command(anyNode(), "campaign", "");
            drain();
        }
        Node leader = newest();
        for (int i = 0; nodes.stream().anyMatch(node -> node.state.commit() < leader.state.lastIndex()); i++) {
            assertThat(i).as("heartbeats until all nodes have committed").isLessThan(MAX_HEARTBEATS_TO_CATCH_UP);
            seen.add("catch-up by heartbeats");
            command(leader, "tick", "");
            drain();
        }
    }

    private Node newest() {
        return nodes.stream()
                .max(Comparator.comparingLong((Node node) -> node.state.term())
                        .thenComparing(node -> node.state.isLeader()))
                .orElseThrow();
    }

    private void drain() throws IOException {
        do {
            while (!network.isEmpty()) {
                deliver(network.remove(0));
            }
            for (Node node : nodes) {
                read(node.urgent);
                read(node.bulk);
            }
        } while (!network.isEmpty());
    }

    /** Passes a queue through a merger, like one read of a session. */
    private void read(List<Message> queue) {
        Map<Long, Deque<List<Message>>> parts = new HashMap<>();
        List<Message> results = new ArrayList<>();
        AtomicBoolean isMerged = new AtomicBoolean();
        Merger merger = new Merger(to -> Integer.MAX_VALUE, type -> isMerged.set(true), m -> results.add(m.message()));
        for (Message message : queue) {
            merger.add(RoutedMessage.of(message));
            Deque<List<Message>> toMember = parts.computeIfAbsent(message.getTo(), any -> new ArrayDeque<>());
            if (!isMerged.getAndSet(false)) {
                toMember.add(new ArrayList<>());
            }
            toMember.getLast().add(message);
        }
        merger.flush();
        queue.clear();
        results.forEach(result -> network.add(new Packet(
                result, Objects.requireNonNull(parts.get(result.getTo())).remove())));
    }

    private void deliver(Packet packet) throws IOException {
        Message message = packet.message;
        Node receiver = node(message.getTo());
        State before = receiver.state;
        Report report = subject.step(message);
        Report expected = report;
        for (Message part : partsWithSameEffect(packet, before, report)) {
            expected = checkApplied(control.step(part));
        }
        accept(receiver, report, expected);
        if (receiver.state.lastIndex() < before.lastIndex()) {
            seen.add("conflicting log truncated");
        }
        for (Message part : packet.parts) {
            if (isSuccess(part) && report.state().isLeader() && part.getTerm() == before.term()) {
                assertThat(report.matched().get((int) part.getFrom() - 1))
                        .as("match index after %s", packet)
                        .isGreaterThanOrEqualTo(part.getIndex());
            }
        }
    }

    /** Returns the parts that reach the control. The others are lost, and so are all responses but the last. */
    private List<Message> partsWithSameEffect(Packet packet, State before, Report report) {
        Message message = packet.message;
        List<Message> parts = packet.parts;
        if (parts.size() == 1) {
            seen.add(message.getType().name());
            return parts;
        }
        if (message.getType() == MessageType.MsgAppResp) {
            seen.add("merged responses");
            return parts.subList(parts.size() - 1, parts.size());
        }
        if (report.sent().stream().noneMatch(MergingHistory::isSuccess)) {
            seen.add("merged appends rejected");
            return parts.subList(0, 1);
        }
        if (message.getIndex() < before.commit()) {
            if (message.getIndex() + message.getEntriesCount() > before.lastIndex()) {
                seen.add("new entries discarded below the commit index");
            }
            return parts.subList(0, 1);
        }
        seen.add("merged appends accepted");
        return parts;
    }

    private static boolean isSuccess(Message message) {
        return message.getType() == MessageType.MsgAppResp && !message.getReject();
    }

    private void command(Node node, String command, Object argument) throws IOException {
        accept(node, subject.run(node.id, command, argument), checkApplied(control.run(node.id, command, argument)));
    }

    private void accept(Node node, Report report, Report expected) {
        assertThat(report.state()).as("state of node %d", node.id).isEqualTo(expected.state());
        assertThat(report.sent()).as("messages of node %d", node.id).isEqualTo(expected.sent());
        node.state = checkApplied(report).state();
        for (Message message : report.sent()) {
            switch (message.getType()) {
                case MsgSnap -> network.add(new Packet(message, List.of(message)));
                case MsgApp -> node.bulk.add(message);
                default -> node.urgent.add(message);
            }
        }
    }

    private Report checkApplied(Report report) {
        for (String entry : report.applied()) {
            String index = entry.substring(0, entry.indexOf('='));
            assertThat(entry).as("applied entry").isEqualTo(appliedByIndex.computeIfAbsent(index, any -> entry));
        }
        return report;
    }
}
