package dev.rafthttp.sidecar.messages;

import dev.rafthttp.MemberId;
import dev.rafthttp.internal.codec.DecodedSize;
import dev.rafthttp.internal.peer.SendQueue.MessageClass;
import dev.rafthttp.raftpb.Message;
import java.util.ArrayDeque;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * The messages of one peer and class in the {@link NodeInbox}, in their order: first those that are admitted, then those that are
 * backpressured. Guarded by the lock of the inbox.
 */
final class PeerQueue {
    private final Flow flow;
    private final ArrayDeque<Message> waiting = new ArrayDeque<>();
    private final ArrayDeque<Backpressured> backpressured = new ArrayDeque<>(0);
    private long bytes;
    private long turn;

    /** The messages that stay in order among themselves. */
    record Flow(MemberId peer, MessageClass messageClass) {}

    /** A message that waits for capacity, and the stage for which its stream or post waits. */
    private record Backpressured(Message message, CompletableFuture<Void> taken) {}

    /** @param turn the turn of the first message */
    PeerQueue(Flow flow, long turn) {
        this.flow = flow;
        this.turn = turn;
    }

    Flow flow() {
        return flow;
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
    void add(Message message, int weight) {
        waiting.add(message);
        bytes += weight;
    }

    /** Adds a message that does not fit. Returns its stage. */
    CompletableFuture<Void> addBackpressured(Message message) {
        CompletableFuture<Void> taken = new CompletableFuture<>();
        backpressured.add(new Backpressured(message, taken));
        return taken;
    }

    /** The first message that is backpressured; null if there is none. */
    @Nullable Message firstBackpressured() {
        Backpressured first = backpressured.peek();
        return first == null ? null : first.message;
    }

    /** Admits the first message that is backpressured. Adds its stage to a list. */
    void admit(List<CompletableFuture<Void>> stages) {
        stages.add(backpressured.element().taken);
        Backpressured first = backpressured.remove();
        add(first.message, DecodedSize.weight(first.message));
    }

    /** Removes the first message, which must be admitted. */
    Message remove() {
        Message first = waiting.remove();
        int weight = DecodedSize.weight(first);
        bytes -= weight;
        turn += weight + Long.BYTES;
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
