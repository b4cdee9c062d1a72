package dev.rafthttp.sidecarclient;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.rafthttp.raftpb.Message;
import java.util.ArrayDeque;
import java.util.Queue;
import org.jspecify.annotations.Nullable;

/**
 * An urgent and a bulk queue with one consumer. Each is bounded in bytes, but accepts an element of any size when it is
 * empty. Thread-safe.
 */
final class MessageQueues<T> {

    /** The heap that a decoded message needs beyond its encoding. A default queue must hold 100,000 heartbeats. */
    private static final int OVERHEAD_BYTES = 256;

    private final long maxBytes;
    private final Lane<T> urgent = new Lane<>();
    private final Lane<T> bulk = new Lane<>();

    @GuardedBy("this") private boolean isClosed;

    private record Element<T>(T value, long bytes) {}

    private static final class Lane<T> {
        private final Queue<Element<T>> elements = new ArrayDeque<>();
        private long bytes;
    }

    MessageQueues(long maxBytes) {
        this.maxBytes = maxBytes;
    }

    static long weight(Message message) {
        return (long) message.getSerializedSize() + OVERHEAD_BYTES;
    }

    /**
     * Returns false if the queue is full or closed.
     *
     * @param bytes the element's weight, or 0 for an element that always fits
     */
    synchronized boolean offer(T value, long bytes, boolean isUrgent) {
        Lane<T> lane = isUrgent ? urgent : bulk;
        if (isClosed || (bytes > 0 && lane.bytes > 0 && lane.bytes + bytes > maxBytes)) {
            return false;
        }
        lane.elements.add(new Element<>(value, bytes));
        lane.bytes += bytes;
        notifyAll();
        return true;
    }

    /** Returns the next element, urgent ones first, or null if there is none. */
    synchronized @Nullable T poll() {
        Lane<T> lane = urgent.elements.isEmpty() ? bulk : urgent;
        Element<T> next = lane.elements.poll();
        if (next == null) {
            return null;
        }
        lane.bytes -= next.bytes;
        return next.value;
    }

    /** Waits for the next element. Returns null once the queues are closed and empty. */
    synchronized @Nullable T take() throws InterruptedException {
        while (!isClosed && urgent.elements.isEmpty() && bulk.elements.isEmpty()) {
            wait();
        }
        return poll();
    }

    /** Rejects further elements. */
    synchronized void close() {
        isClosed = true;
        notifyAll();
    }

    /** Closes the queues and drops their elements. */
    synchronized void discard() {
        close();
        urgent.elements.clear();
        bulk.elements.clear();
    }
}
