package dev.rafthttp.internal.util;

/**
 * Lets other threads have the core while one stream passes many bytes. When all cores are busy, Linux lets a thread that has
 * just been woken wait for the end of another thread's time slice, which takes milliseconds. That thread may be the one with a
 * heartbeat. On a core for which no thread waits, a yield returns at once. See ADR 2.
 *
 * <p>Belongs to the thread that writes or reads the stream.
 */
public final class Yielder {
    /** Measured: with half of it, large messages are 8 % slower. With twice as much, heartbeats wait twice as long. */
    static final int BYTES_BETWEEN_YIELDS = 1 << 20;

    /** Smaller pieces do not count. They come from a stream that is not busy, whose thread is about to sleep anyway. */
    static final int SMALLEST_PIECE_BYTES = 16 << 10;

    private final Runnable yielding;
    private long bytes;

    public Yielder() {
        this(Thread::yield);
    }

    Yielder(Runnable yielding) {
        this.yielding = yielding;
    }

    /** This thread is about to write or read a piece of so many bytes. It may yield first. */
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
