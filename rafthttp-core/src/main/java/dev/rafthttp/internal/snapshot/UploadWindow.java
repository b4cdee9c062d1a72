package dev.rafthttp.internal.snapshot;

import static dev.rafthttp.internal.snapshot.UploadRequest.MAX_PARTS;
import static dev.rafthttp.internal.snapshot.UploadRequest.MIN_PART_BYTES;

import java.util.concurrent.TimeUnit;

/**
 * How many bytes of an upload may be in flight, and how large its parts are. The window doubles with each round trip
 * while parts are confirmed quickly, and shrinks when they queue. So it fills a long link, and on a slow one no part
 * takes longer than a proxy or the next reset allows. Belongs to the upload's owner.
 */
final class UploadWindow {
    private static final int MIN_BYTES = 2 * MIN_PART_BYTES;
    private static final int FIRST_BYTES = MAX_PARTS * MIN_PART_BYTES;

    /** How long a part may take beyond three round trips, which a new connection needs, for the window to grow. */
    private static final long QUEUE_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

    private int maxPartBytes;
    private int bytes = FIRST_BYTES;
    private long roundTripNanos = Long.MAX_VALUE;

    UploadWindow(int maxPartBytes) {
        this.maxPartBytes = maxPartBytes;
    }

    int partBytes() {
        return Math.min(maxPartBytes, Math.max(MIN_PART_BYTES, bytes / MAX_PARTS));
    }

    /** Whether another part may be sent beside those in flight. */
    boolean allows(int parts, long bytesInFlight) {
        return parts < MAX_PARTS && bytesInFlight < bytes;
    }

    /** The shortest time that a request has taken. */
    long roundTripNanos() {
        return roundTripNanos;
    }

    void limitParts(int limit) {
        maxPartBytes = Math.max(MIN_PART_BYTES, Math.min(maxPartBytes, limit));
        resize(bytes);
    }

    /** A request with so many bytes has succeeded. */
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

    /** The link may have become much slower. */
    void timedOut() {
        resize(MIN_BYTES);
    }

    private void resize(int wanted) {
        bytes = Math.max(MIN_BYTES, Math.min(wanted, MAX_PARTS * maxPartBytes));
    }
}
