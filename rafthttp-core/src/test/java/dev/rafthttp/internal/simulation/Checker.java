package dev.rafthttp.internal.simulation;

import com.google.protobuf.ByteString;
import dev.rafthttp.Lane;
import dev.rafthttp.raftpb.Entry;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.raftpb.MessageType;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.stream.IntStream;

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

    /** @param lane the lane that its link has chosen */
    private record Sent(Message message, Link link, Sender sender, Lane lane) {}

    /** Messages that stay in order. MsgApp and MsgProp are both bulk, but proposals wait in a queue of their own at the receiver. */
    private record Order(Link link, Sender sender, Lane lane, MessageType type) {}

    private final World world;

    /** By their numbers, which they carry as {@code commit}. */
    private final List<Sent> sent = new ArrayList<>();

    private final BitSet arrived = new BitSet();

    private final Map<Order, Integer> last = new HashMap<>();
    private final Map<Link, Long> nextIndex = new HashMap<>();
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
        Message.Builder message = Message.newBuilder()
                .setFrom(link.owner.id.value())
                .setTo(link.to.value())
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
                long index = nextIndex.merge(link, world.chance(8) ? 5L : 1L, Long::sum);
                message.setType(MessageType.MsgApp)
                        .setLogTerm(1)
                        .setIndex(index)
                        .addEntries(entry.setIndex(index + 1));
            }
        }
        Message built = message.build();
        sent.add(new Sent(built, link, sender, link.peer.laneOf(built)));
        return built;
    }

    /** The number that the next message gets. */
    int nextNumber() {
        return sent.size();
    }

    void arrived(Member receiver, Message message) {
        int number = (int) message.getCommit();
        Sent given = sent.get(number);
        world.note(number);
        world.require(given.link.to.equals(receiver.id), () -> describe(number) + " came to member " + receiver.id);
        world.require(
                withDefaults(given.message).equals(withDefaults(message)), () -> describe(number) + " was altered");
        world.require(!arrived.get(number), () -> describe(number) + " was delivered twice");
        arrived.set(number);
        given.link.arrived(message);
        Lane lane = given.lane;
        saw(message.getType() + " on " + lane.label());
        if (lane != Lane.PIPELINE) {
            Integer before = last.put(new Order(given.link, given.sender, lane, message.getType()), number);
            world.require(
                    before == null || before < number, () -> describe(number) + " was overtaken by number " + before);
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
        IntStream.range(from, sent.size())
                .filter(number -> !arrived.get(number))
                .forEach(number -> world.require(
                        sent.get(number).link.mayHaveLost(),
                        () -> describe(number) + " has not arrived, although there is no fault: "
                                + sent.get(number).link.peer));
    }

    private String describe(int number) {
        Sent given = sent.get(number);
        return given.message.getType() + " number " + number + " from member " + given.link.owner.id + " to "
                + given.link.to;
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
