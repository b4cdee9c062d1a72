package dev.rafthttp.internal.snapshot;

import static dev.rafthttp.internal.snapshot.UploadRequest.MAX_PARTS;
import static dev.rafthttp.internal.snapshot.UploadRequest.MIN_PART_BYTES;

import java.util.concurrent.TimeUnit;

/**
 * The congestion window of an upload, which limits the bytes in flight and the part size. The window doubles with each
 * round trip while parts are confirmed quickly, and shrinks when confirmations are delayed. This saturates high-latency
 * links. On slow links, it keeps parts small enough to complete before a proxy times out or resets the connection.
 * Confined to the upload's executor.
 */
final class UploadWindow {
    private static final int MIN_BYTES = 2 * MIN_PART_BYTES;
    private static final int INITIAL_BYTES = MAX_PARTS * MIN_PART_BYTES;

    /**
     * The tolerated queueing delay. The window grows if a part completes within this delay plus three round-trip times.
     * The additional round trips are allowed because the part may need a new connection.
     */
    private static final long QUEUE_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

    private int maxPartBytes;
    private int bytes = INITIAL_BYTES;
    private long roundTripNanos = Long.MAX_VALUE;

    UploadWindow(int maxPartBytes) {
        this.maxPartBytes = maxPartBytes;
    }

    int partBytes() {
        return Math.min(maxPartBytes, Math.max(MIN_PART_BYTES, bytes / MAX_PARTS));
    }

    /** Returns whether another part may be sent. */
    boolean allows(int parts, long bytesInFlight) {
        return parts < MAX_PARTS && bytesInFlight < bytes;
    }

    /** Returns the shortest request duration so far. */
    long roundTripNanos() {
        return roundTripNanos;
    }

    void limitParts(int limit) {
        maxPartBytes = Math.max(MIN_PART_BYTES, Math.min(maxPartBytes, limit));
        resize(bytes);
    }

    /** Adjusts the window after a successful request. */
    void confirmed(int partBytes, long tookNanos) {
        roundTripNanos = Math.min(roundTripNanos, tookNanos);
        long quick = 3 * roundTripNanos + QUEUE_NANOS;
        if (tookNanos < quick) {
            resize(bytes + partBytes);
        } else if (tookNanos > 2 * quick) {
            resize(bytes - partBytes / 2);
        }
    }

    void failed() {
        resize(bytes / 2);
    }

    /** Resets the window to its minimum, because the link may have become much slower. */
    void timedOut() {
        resize(MIN_BYTES);
    }

    private void resize(int wanted) {
        bytes = Math.max(MIN_BYTES, Math.min(wanted, MAX_PARTS * maxPartBytes));
    }
}
