package dev.rafthttp.internal.peer.receive;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.rafthttp.internal.concurrent.Invariants;
import org.jspecify.annotations.Nullable;

/**
 * The right to deliver one lane's messages to Raft. The lane's streams share the permit, so that a new stream cannot
 * overtake the last message of its predecessor. Only the newest stream waits for the permit, because older streams are
 * closed. Thread-safe.
 */
final class DeliveryPermit {
    @GuardedBy("this") private @Nullable StreamReceiver holder;

    @GuardedBy("this") private @Nullable StreamReceiver waiter;

    /**
     * Acquires the permit. If that fails, the stream is resumed when the permit is released.
     *
     * @throws dev.rafthttp.internal.error.PeerException if the stream is closed
     */
    synchronized boolean tryAcquire(StreamReceiver stream) {
        // Check under the lock, so that a replaced stream cannot displace its successor as the waiter.
        stream.failIfClosed();
        if (holder != null) {
            waiter = stream;
            return false;
        }
        holder = stream;
        waiter = null;
        return true;
    }

    void release(StreamReceiver stream) {
        StreamReceiver next;
        synchronized (this) {
            assert stream.equals(holder) : Invariants.violation("a stream releases a permit that it does not hold");
            next = waiter;
            waiter = null;
            holder = null;
        }
        if (next != null) {
            next.resume();
        }
    }

    synchronized @Nullable StreamReceiver holder() {
        return holder;
    }
}
