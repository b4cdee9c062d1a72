package dev.rafthttp.internal.peer;

import org.jspecify.annotations.Nullable;

/**
 * The right of one stream of a lane to give messages to Raft. All streams that a peer opens for the lane share it.
 * Guarded by its own lock, which is not held while Raft takes a message.
 *
 * <p>At most one stream waits for the permit, the newest one: a stream that is replaced is closed, and no longer waits.
 */
final class DeliveryPermit {
    private boolean taken;
    private @Nullable StreamReceiver next;

    /**
     * Takes the permit. If it is not free, the stream is {@linkplain StreamReceiver#resume resumed} when it is.
     *
     * @return whether the permit was free
     * @throws dev.rafthttp.internal.error.PeerUnreachableException if the stream has been closed
     */
    synchronized boolean take(StreamReceiver stream) {
        // Checked within the lock, so that a stream that was replaced never takes the place of the newer one.
        stream.failIfClosed();
        if (taken) {
            next = stream;
            return false;
        }
        taken = true;
        next = null;
        return true;
    }

    void giveBack() {
        StreamReceiver waiting = free();
        if (waiting != null) {
            waiting.resume();
        }
    }

    private synchronized @Nullable StreamReceiver free() {
        StreamReceiver waiting = next;
        next = null;
        taken = false;
        return waiting;
    }
}
