package dev.rafthttp.internal.snapshot.send;

/**
 * Chooses the size of an upload's next part. The link is idle for a round trip after each part, so parts should be
 * large. But a proxy limits their size and duration, and loses a whole part if it buffers requests. Not thread-safe.
 */
final class PartSize {

    private static final int MIN_BYTES = 15 << 10;

    /** Fits in the body limit of 1 MB that many proxies have. */
    private static final int COMMON_LIMIT_BYTES = 960 << 10;

    /** The growth per part until the first failure. It fills a fast link after three parts. */
    private static final int INITIAL_GROWTH = 16;

    private long bytes = COMMON_LIMIT_BYTES / INITIAL_GROWTH;
    private long maxBytes = 1 << 30;
    private int growth = INITIAL_GROWTH;

    long bytes() {
        return bytes;
    }

    /** Moves toward the size that would have taken {@code targetNanos}. */
    void succeeded(long nanos, long targetNanos) {
        resize((long) (bytes * Math.min(growth, (double) targetNanos / Math.max(1, nanos))));
    }

    /** Shrinks the parts after a failure, so that several of them fit between two such failures. */
    void failed(long writtenBytes) {
        growth = 2;
        resize(writtenBytes / 4);
    }

    /** Starts again with the smallest part, because the link may have become much slower. */
    void timedOut() {
        failed(0);
    }

    /** Lowers the limit for the rest of the upload, after a 413. */
    void tooLarge(long partBytes) {
        maxBytes = partBytes > COMMON_LIMIT_BYTES ? Math.max(COMMON_LIMIT_BYTES, partBytes / 4) : partBytes / 2;
        resize(maxBytes);
    }

    private void resize(long wanted) {
        bytes = Math.max(MIN_BYTES, Math.min(wanted, maxBytes));
    }
}
