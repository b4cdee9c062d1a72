package dev.rafthttp.sidecar.messages;

import dev.rafthttp.Envelope;
import dev.rafthttp.Lane;
import dev.rafthttp.MemberId;
import dev.rafthttp.internal.peer.SendQueue.MessageClass;
import dev.rafthttp.raftpb.MessageType;
import dev.rafthttp.sidecarclient.protocol.NodeFrames;
import dev.rafthttp.support.Messages;
import java.util.ArrayDeque;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * The messages of one peer, group and class in the {@link NodeInbox}, in their order: first those that are admitted, then those that are
 * backpressured. Guarded by the lock of the inbox.
 */
final class PeerQueue {
    private final Flow flow;
    private final ArrayDeque<Envelope> waiting = new ArrayDeque<>(1);
    private final ArrayDeque<Backpressured> backpressured = new ArrayDeque<>(0);
    private long bytes;
    private long turn;

    /** The messages that stay in order among themselves. */
    record Flow(MemberId peer, long group, MessageClass messageClass) {
        static Flow of(Envelope envelope) {
            MessageType type = envelope.message().getType();
            if (envelope.group() == Envelope.NO_GROUP) {
                return new Flow(envelope.peer(), Envelope.NO_GROUP, MessageClass.of(type));
            }
            return new Flow(
                    envelope.peer(),
                    envelope.group(),
                    Lane.inGroup(type) == Lane.MSGAPP ? MessageClass.BULK : MessageClass.URGENT);
        }
    }

    /** A message that waits for capacity, and the stage for which its stream or post waits. */
    private record Backpressured(Envelope message, CompletableFuture<Void> taken) {}

    /** @param turn the turn of the first message */
    PeerQueue(Flow flow, long turn) {
        this.flow = flow;
        this.turn = turn;
    }

    Flow flow() {
        return flow;
    }

    boolean isInGroup() {
        return flow.group != Envelope.NO_GROUP;
    }

    /** When the next message is due. It grows by the bytes of each message that is removed. */
    long turn() {
        return turn;
    }

    /** How many messages are admitted. */
    int size() {
        return waiting.size();
    }

    /** The bytes of the messages that are admitted. */
    long bytes() {
        return bytes;
    }

    boolean isEmpty() {
        return waiting.isEmpty() && backpressured.isEmpty();
    }

    /** Admits a message. No message may be backpressured. */
    void add(Envelope message, int weight) {
        waiting.add(message);
        bytes += weight;
    }

    /** Adds a message that does not fit. Returns its stage. */
    CompletableFuture<Void> addBackpressured(Envelope message) {
        CompletableFuture<Void> taken = new CompletableFuture<>();
        backpressured.add(new Backpressured(message, taken));
        return taken;
    }

    /** The first message that is backpressured; null if there is none. */
    @Nullable Envelope firstBackpressured() {
        Backpressured first = backpressured.peek();
        return first == null ? null : first.message;
    }

    /** Admits the first message that is backpressured. Adds its stage to a list. */
    void admit(List<CompletableFuture<Void>> stages) {
        stages.add(backpressured.element().taken);
        Backpressured first = backpressured.remove();
        add(first.message, Messages.weight(first.message.message()));
    }

    /** Removes the first message, which must be admitted. */
    Envelope remove() {
        Envelope first = waiting.remove();
        int weight = Messages.weight(first.message());
        bytes -= weight;
        turn += weight + NodeFrames.overhead(flow.group);
        return first;
    }

    /** Removes the messages that are backpressured, and adds their stages to a list. */
    void refuse(List<CompletableFuture<Void>> stages) {
        backpressured.forEach(each -> stages.add(each.taken));
        backpressured.clear();
    }

    @Override
    public String toString() {
        return "queue of " + flow + ": " + waiting.size() + " messages, " + backpressured.size() + " backpressured";
    }
}
