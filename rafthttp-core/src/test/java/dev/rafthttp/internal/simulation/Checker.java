package dev.rafthttp.internal.simulation;

import com.google.protobuf.ByteString;
import dev.rafthttp.Dialect;
import dev.rafthttp.Envelope;
import dev.rafthttp.Lane;
import dev.rafthttp.MemberId;
import dev.rafthttp.internal.log.LogText;
import dev.rafthttp.internal.peer.PeerParts;
import dev.rafthttp.raftpb.Entry;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.raftpb.MessageType;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.LongPredicate;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Creates all simulated messages and verifies that each is delivered intact, in order, at most once and to the right
 * member.
 */
final class Checker {

    static final ByteString DATA = randomBytes(200 << 10);

    /** The sending threads. Ordering is guaranteed only within one thread. */
    enum Sender {
        RAFT,
        /** A second thread that sends messages in the middle of a simulation step. */
        CONCURRENT,
        RELAY
    }

    /**
     * A sent message.
     *
     * @param lane the lane selected by the link
     * @param inDoubt the link's count of messages in doubt when the message was sent
     * @param missing the number of undelivered copies; only group heartbeats have more than one
     */
    private record Sent(
            Message message, long group, Link link, Sender sender, Lane lane, long inDoubt, AtomicInteger missing) {}

    /** The latest MsgApp that was delivered, and the link's count of messages in doubt at that time. */
    private record Append(int number, long inDoubt) {}

    /**
     * Identifies a sequence of messages that must be delivered in order. For ungrouped messages, the key includes the
     * message type, because the receiver queues proposals separately. The messages of a group must stay in order within
     * a lane regardless of their type.
     */
    private record Order(
            Link link,
            long group,
            Sender sender,
            Lane lane,
            @Nullable MessageType type) {}

    private final World world;

    /** All sent messages, indexed by message number. Each message carries its number in the {@code commit} field. */
    private final List<Sent> sent = new ArrayList<>();

    private final Map<Order, Integer> last = new HashMap<>();
    private final Map<Order, Append> lastAppend = new HashMap<>();
    private final Map<List<Object>, Long> nextIndex = new HashMap<>();
    private final Map<List<MemberId>, AtomicInteger> droppedFromBacklogs = new HashMap<>();
    private final Set<Link> changed = new LinkedHashSet<>();
    private final Map<String, Long> seen = new HashMap<>();

    Checker(World world) {
        this.world = world;
    }

    /** Returns data whose first half is compressible and whose second half is not. */
    private static ByteString randomBytes(int size) {
        byte[] bytes = new byte[size];
        new SplittableRandom(1).nextBytes(bytes);
        for (int i = 0; i < size / 2; i += 64) {
            Arrays.fill(bytes, i, i + 60, (byte) 0);
        }
        return ByteString.copyFrom(bytes);
    }

    /** Creates an ungrouped message with fewer than {@code maxBytes} bytes of entry data. */
    Message newMessage(Link link, Sender sender, int maxBytes) {
        return newMessage(link, Envelope.NO_GROUP, sender, maxBytes);
    }

    /**
     * Creates a message in the given group and returns its envelope. For a heartbeat, sometimes returns two copies of
     * the envelope.
     */
    List<Envelope> newEnvelopes(Link link, long group, int maxBytes) {
        Message message = newMessage(link, group, Sender.RAFT, maxBytes);
        int copies = message.getType() == MessageType.MsgHeartbeat ? 1 + world.random.nextInt(2) : 1;
        sent.get(sent.size() - 1).missing.set(copies);
        return Collections.nCopies(copies, new Envelope(link.to, group, message));
    }

    private Message newMessage(Link link, long group, Sender sender, int maxBytes) {
        Message.Builder message = Message.newBuilder()
                .setFrom(link.owner.id.value() + 100 * group)
                .setTo(link.to.value() + 100 * group)
                .setTerm(1)
                .setCommit(sent.size());
        int bytes = world.random.nextInt(world.chance(4) ? maxBytes : 40);
        int from = world.random.nextInt(DATA.size() - bytes);
        Entry.Builder entry = Entry.newBuilder().setTerm(1).setData(DATA.substring(from, from + bytes));
        switch (world.random.nextInt(5)) {
            case 0, 1 -> message.setType(MessageType.MsgHeartbeat);
            case 2 -> message.setType(MessageType.MsgProp).addEntries(entry);
            default -> {
                // Make most indexes consecutive, so that the encoder uses the compact frame format.
                long index = nextIndex.merge(List.of(link, group), world.chance(8) ? 5L : 1L, Long::sum);
                message.setType(MessageType.MsgApp)
                        .setLogTerm(1)
                        .setIndex(index)
                        .addEntries(entry.setIndex(index + 1));
            }
        }
        Message built = message.build();
        Lane lane = PeerParts.laneOf(link.peer, new Envelope(link.to, group, built));
        sent.add(new Sent(built, group, link, sender, lane, link.inDoubt, new AtomicInteger(1)));
        return built;
    }

    /** Returns the number of the next message. */
    int nextNumber() {
        return sent.size();
    }

    void arrived(Member receiver, long group, Message message) {
        int number = (int) message.getCommit();
        Sent original = sent.get(number);
        world.note(number);
        world.require(
                original.link.to.equals(receiver.id),
                () -> describe(number) + " was delivered to member " + receiver.id);
        world.require(
                withDefaults(original.message).equals(withDefaults(message)), () -> describe(number) + " was altered");
        world.require(original.group == group, () -> describe(number) + " was delivered to group " + group);
        world.require(original.missing.decrementAndGet() >= 0, () -> describe(number) + " was delivered twice");

        original.link.arrived(message);
        Lane lane = original.lane;
        saw(LogText.typeIn(Math.min(group, 1), message) + " on " + lane.label());
        if (lane != Lane.PIPELINE) {
            Integer before = last.put(
                    new Order(
                            original.link,
                            group,
                            original.sender,
                            lane,
                            group == Envelope.NO_GROUP ? message.getType() : null),
                    number);
            world.require(
                    before == null || before <= number,
                    () -> describe(number) + " was delivered after number " + before);
        }
        if (message.getType() == MessageType.MsgApp && original.link.peer.dialect() == Dialect.PUSH) {
            checkNotOvertaken(number, original);
        }
    }

    /** Verifies that a MsgApp is overtaken, on whichever lane, only after it may have been counted as in doubt. */
    private void checkNotOvertaken(int number, Sent append) {
        Append latest = lastAppend.merge(
                new Order(append.link, append.group, append.sender, Lane.MSGAPP, MessageType.MsgApp),
                new Append(number, append.link.inDoubt),
                (earlier, arrived) -> earlier.number > arrived.number ? earlier : arrived);
        world.require(
                latest.number == number || latest.inDoubt > append.inDoubt,
                () -> describe(number) + " was overtaken by number " + latest.number);
    }

    /**
     * Returns a copy of the message with default values set explicitly, because compact frames do not preserve field
     * presence.
     */
    private static Message withDefaults(Message message) {
        return message.toBuilder()
                .setLogTerm(message.getLogTerm())
                .setIndex(message.getIndex())
                .setCommit(message.getCommit())
                .setReject(message.getReject())
                .setRejectHint(message.getRejectHint())
                .build();
    }

    /** Verifies that all messages numbered {@code from} or higher were delivered. */
    void requireArrived(int from) {
        requireArrived(from, group -> true);
    }

    /**
     * Verifies that all messages numbered {@code from} or higher in the matching groups were delivered. See {@link
     * #requireArrived(int)}.
     */
    void requireArrived(int from, LongPredicate groups) {
        IntStream.range(from, sent.size())
                .filter(number -> sent.get(number).missing.get() > 0 && groups.test(sent.get(number).group))
                .forEach(number -> world.require(
                        sent.get(number).link.mayHaveLost(),
                        () -> describe(number) + " was lost without a fault: " + sent.get(number).link.peer));
    }

    /** Verifies that no message numbered from {@code from} up to but excluding {@code to} was delivered. */
    void requireNotArrived(int from, int to) {
        IntStream.range(from, to)
                .forEach(number -> world.require(
                        sent.get(number).missing.get() > 0, () -> describe(number) + " has outlived its addressee"));
    }

    private String describe(int number) {
        Sent original = sent.get(number);
        return LogText.typeIn(original.group, original.message) + " number " + number + " from member "
                + original.link.owner.id + " to " + original.link.to;
    }

    /** Returns the counter of messages that the receiver acknowledged but then dropped from its backlog. */
    AtomicInteger droppedFromBacklog(MemberId sender, MemberId receiver) {
        return droppedFromBacklogs.computeIfAbsent(List.of(sender, receiver), any -> new AtomicInteger());
    }

    /** Marks a link as changed, so that its invariants are checked after the current step. */
    void changed(Link link) {
        changed.add(link);
    }

    void checkChanged() {
        if (!changed.isEmpty()) {
            changed.forEach(Link::check);
            changed.clear();
        }
    }

    /** Counts an occurrence of a scenario, so that tests can assert that the simulation covers it. */
    void saw(String scenario) {
        seen.merge(scenario, 1L, Long::sum);
    }

    Map<String, Long> seen() {
        return seen;
    }
}
