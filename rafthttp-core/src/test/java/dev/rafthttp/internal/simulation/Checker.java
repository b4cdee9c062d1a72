package dev.rafthttp.internal.simulation;

import com.google.protobuf.ByteString;
import dev.rafthttp.Envelope;
import dev.rafthttp.Lane;
import dev.rafthttp.MemberId;
import dev.rafthttp.internal.util.LogText;
import dev.rafthttp.raftpb.Entry;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.raftpb.MessageType;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.LongPredicate;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** Makes every message, and checks each that arrives: it is unaltered, at its addressee, in order, and there for the first time. */
final class Checker {

    static final ByteString DATA = randomBytes(200 << 10);

    /** The threads that send. Only the messages of one thread have an order. */
    enum Sender {
        RAFT,
        /** Sends while another thread is in the middle of something. */
        CONCURRENT,
        RELAY
    }

    /**
     * @param lane the lane that its link has chosen
     * @param missing how many of its copies have not arrived. Only a heartbeat of a group has more than one
     */
    private record Sent(Message message, long group, Link link, Sender sender, Lane lane, AtomicInteger missing) {}

    /** Messages that stay in order. MsgApp and MsgProp are both bulk, but proposals wait in a queue of their own at the receiver. In a group, all of a lane do. */
    private record Order(
            Link link,
            long group,
            Sender sender,
            Lane lane,
            @Nullable MessageType type) {}

    private final World world;

    /** By their numbers, which they carry as {@code commit}. */
    private final List<Sent> sent = new ArrayList<>();

    private final Map<Order, Integer> last = new HashMap<>();
    private final Map<List<Object>, Long> nextIndex = new HashMap<>();
    private final Map<List<MemberId>, AtomicInteger> droppedFromBacklogs = new HashMap<>();
    private final Set<Link> changed = new LinkedHashSet<>();
    private final Set<String> seen = new HashSet<>();

    Checker(World world) {
        this.world = world;
    }

    /** The first half can be compressed, and the second cannot. */
    private static ByteString randomBytes(int size) {
        byte[] bytes = new byte[size];
        new SplittableRandom(1).nextBytes(bytes);
        for (int i = 0; i < size / 2; i += 64) {
            Arrays.fill(bytes, i, i + 60, (byte) 0);
        }
        return ByteString.copyFrom(bytes);
    }

    /** @param maxBytes of its entry's data */
    Message newMessage(Link link, Sender sender, int maxBytes) {
        return newMessage(link, Envelope.NO_GROUP, sender, maxBytes);
    }

    /** A message of a group, and the same heartbeat several times. */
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
                // Mostly one after the other, which takes the compact frame.
                long index = nextIndex.merge(List.of(link, group), world.chance(8) ? 5L : 1L, Long::sum);
                message.setType(MessageType.MsgApp)
                        .setLogTerm(1)
                        .setIndex(index)
                        .addEntries(entry.setIndex(index + 1));
            }
        }
        Message built = message.build();
        Lane lane = link.peer.laneOf(new Envelope(link.to, group, built));
        sent.add(new Sent(built, group, link, sender, lane, new AtomicInteger(1)));
        return built;
    }

    /** The number that the next message gets. */
    int nextNumber() {
        return sent.size();
    }

    void arrived(Member receiver, long group, Message message) {
        int number = (int) message.getCommit();
        Sent given = sent.get(number);
        world.note(number);
        world.require(given.link.to.equals(receiver.id), () -> describe(number) + " came to member " + receiver.id);
        world.require(
                withDefaults(given.message).equals(withDefaults(message)), () -> describe(number) + " was altered");
        world.require(given.group == group, () -> describe(number) + " came to group " + group);
        world.require(given.missing.decrementAndGet() >= 0, () -> describe(number) + " was delivered twice");

        given.link.arrived(message);
        Lane lane = given.lane;
        saw(LogText.typeIn(Math.min(group, 1), message.getType()) + " on " + lane.label());
        if (lane != Lane.PIPELINE) {
            Integer before = last.put(
                    new Order(
                            given.link,
                            group,
                            given.sender,
                            lane,
                            group == Envelope.NO_GROUP ? message.getType() : null),
                    number);
            world.require(
                    before == null || before <= number, () -> describe(number) + " was overtaken by number " + before);
        }
    }

    /** A compact frame does not say which fields were set to their defaults. */
    private static Message withDefaults(Message message) {
        return message.toBuilder()
                .setLogTerm(message.getLogTerm())
                .setIndex(message.getIndex())
                .setCommit(message.getCommit())
                .setReject(message.getReject())
                .setRejectHint(message.getRejectHint())
                .build();
    }

    /** Requires that all messages from a number on have arrived. */
    void requireArrived(int from) {
        requireArrived(from, group -> true);
    }

    /** The same for some groups. */
    void requireArrived(int from, LongPredicate groups) {
        IntStream.range(from, sent.size())
                .filter(number -> sent.get(number).missing.get() > 0 && groups.test(sent.get(number).group))
                .forEach(number -> world.require(
                        sent.get(number).link.mayHaveLost(),
                        () -> describe(number) + " has not arrived, although there is no fault: "
                                + sent.get(number).link.peer));
    }

    private String describe(int number) {
        Sent given = sent.get(number);
        return LogText.typeIn(given.group, given.message.getType()) + " number " + number + " from member "
                + given.link.owner.id + " to " + given.link.to;
    }

    /** How many messages of a sender a receiver has acknowledged, and then dropped and counted itself. */
    AtomicInteger droppedFromBacklog(MemberId sender, MemberId receiver) {
        return droppedFromBacklogs.computeIfAbsent(List.of(sender, receiver), any -> new AtomicInteger());
    }

    /** A link has to be checked after this step. */
    void changed(Link link) {
        changed.add(link);
    }

    void checkChanged() {
        if (!changed.isEmpty()) {
            changed.forEach(Link::check);
            changed.clear();
        }
    }

    /** Notes that a case has occurred, so that a test can tell that the simulation reaches it. */
    void saw(String what) {
        seen.add(what);
    }

    Set<String> seen() {
        return seen;
    }
}
