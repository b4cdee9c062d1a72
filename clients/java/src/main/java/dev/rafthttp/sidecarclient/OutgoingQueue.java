package dev.rafthttp.sidecarclient;

import dev.rafthttp.Envelope;
import dev.rafthttp.internal.peer.GroupQueue;
import dev.rafthttp.raftpb.Message;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;

/**
 * Messages that wait to be written to one connection, bounded in number and in bytes. Those of groups have a queue for each group. Any thread offers; one thread takes. Guarded by
 * its own lock.
 */
final class OutgoingQueue {
    /** As many as in the sidecar's own queues: far more than Raft has under way to its peers. */
    static final int MAX_MESSAGES = 4096;

    static final long MAX_BYTES = 64L << 20;

    private final ArrayDeque<Message> waiting = new ArrayDeque<>();
    private final GroupQueue groups = new GroupQueue(MAX_MESSAGES, MAX_BYTES);
    private long bytes;
    private boolean closed;

    /** What happens to a message. */
    enum Fate {
        TAKEN,
        FULL,
        CLOSED
    }

    /** Adds a message, if there is capacity. A message above the bound in bytes is accepted if no other message waits. */
    synchronized Fate offer(Message message) {
        if (closed) {
            return Fate.CLOSED;
        }
        int size = message.getSerializedSize();
        if (!waiting.isEmpty() && (waiting.size() >= MAX_MESSAGES || bytes + size > MAX_BYTES)) {
            return Fate.FULL;
        }
        waiting.add(message);
        bytes += size;
        notifyAll();
        return Fate.TAKEN;
    }

    /** Adds a message of a group, if that group has capacity. */
    synchronized Fate offer(Envelope envelope) {
        if (closed) {
            return Fate.CLOSED;
        }
        if (!groups.offer(envelope)) {
            return Fate.FULL;
        }
        notifyAll();
        return Fate.TAKEN;
    }

    /** Waits for messages of either kind. Returns false once the queue is closed. */
    synchronized boolean await() throws InterruptedException {
        while (!closed && waiting.isEmpty() && groups.messages() == 0) {
            wait();
        }
        return !closed;
    }

    /** Takes up to some bytes of the messages of groups, which take turns. */
    Queue<Envelope> takeOfGroups(int budget) {
        Queue<Envelope> some = new ArrayDeque<>();
        groups.poll(some, Integer.MAX_VALUE, budget);
        return some;
    }

    /** Takes up to some bytes of the messages of no group, oldest first. */
    synchronized List<Message> take(int budget) {
        List<Message> some = new ArrayList<>();
        for (int left = budget; left > 0 && !waiting.isEmpty(); ) {
            Message message = waiting.remove();
            int size = message.getSerializedSize();
            bytes -= size;
            left -= size + Long.BYTES;
            some.add(message);
        }
        return some;
    }

    /** Takes no further messages, and drops those that wait; returns their number. */
    synchronized int close() {
        int forgotten = waiting.size() + groups.drain().size();
        waiting.clear();
        bytes = 0;
        closed = true;
        notifyAll();
        return forgotten;
    }
}
