package dev.rafthttp.sidecarclient;

import dev.rafthttp.Envelope;
import dev.rafthttp.sidecarclient.protocol.NodeFrames;
import dev.rafthttp.support.FairQueue;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Objects;

/** Messages that wait to be written to one connection. Any thread offers; one thread takes. Guarded by its own lock. */
final class OutgoingQueue {
    /** For one peer, group and class: far more than Raft has under way. */
    static final int MAX_MESSAGES = 4096;

    static final long MAX_BYTES = 64L << 20;

    private final FairQueue queue = new FairQueue(MAX_MESSAGES, MAX_BYTES, System::nanoTime);
    private boolean closed;

    /**
     * Adds a message.
     *
     * @param dropped gets the messages that do not fit, which may include this one
     * @return false if the queue is closed
     */
    synchronized boolean offer(Envelope envelope, Collection<Envelope> dropped) {
        if (closed) {
            return false;
        }
        if (!queue.offer(envelope, dropped)) {
            dropped.add(envelope);
        }
        notifyAll();
        return true;
    }

    /** Waits for messages, and takes about so many bytes of them. Returns none once the queue is closed. */
    synchronized List<Envelope> take(int bytes) throws InterruptedException {
        while (!closed && queue.messages() == 0) {
            wait();
        }
        List<Envelope> some = new ArrayList<>();
        for (long left = bytes; left > 0 && queue.messages() > 0; ) {
            Envelope next = Objects.requireNonNull(queue.poll());
            left -= next.message().getSerializedSize() + NodeFrames.overhead(next.group());
            some.add(next);
        }
        return some;
    }

    /** Takes no further messages, and drops those that wait; returns their number. */
    synchronized int close() {
        closed = true;
        notifyAll();
        return queue.drain().size();
    }
}
