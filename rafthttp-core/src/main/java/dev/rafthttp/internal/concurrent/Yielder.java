package dev.rafthttp.internal.concurrent;

/**
 * Yields the CPU periodically during bulk transfers. When all cores are busy, a newly woken thread on Linux may wait
 * several milliseconds for another thread's time slice to end, which can delay a heartbeat. A yield returns immediately
 * if no other thread is waiting. See ADR 2.
 *
 * <p>Confined to the thread that writes or reads the stream.
 */
public final class Yielder {
    /**
     * The number of bytes transferred between yields. In benchmarks, halving this value slowed large messages by 8%,
     * and doubling it doubled the heartbeat delay.
     */
    static final int BYTES_BETWEEN_YIELDS = 1 << 20;

    /**
     * Reads and writes below this size are not counted, because they indicate a lightly loaded stream whose thread will
     * soon sleep anyway.
     */
    static final int SMALLEST_PIECE_BYTES = 16 << 10;

    private final Runnable yielding;
    private long bytes;

    public Yielder() {
        this(Thread::yield);
    }

    Yielder(Runnable yielding) {
        this.yielding = yielding;
    }

    /** Counts the bytes that are about to be read or written, and yields if enough bytes have accumulated. */
    public void before(int pieceBytes) {
        if (pieceBytes < SMALLEST_PIECE_BYTES) {
            return;
        }
        bytes += pieceBytes;
        if (bytes >= BYTES_BETWEEN_YIELDS) {
            bytes = 0;
            yielding.run();
        }
    }
}
