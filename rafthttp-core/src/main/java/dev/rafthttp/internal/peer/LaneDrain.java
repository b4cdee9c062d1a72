package dev.rafthttp.internal.peer;

import dev.rafthttp.internal.codec.FrameBuffer;
import dev.rafthttp.internal.util.Clock;
import dev.rafthttp.spi.StreamType;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * Decides which thread drains a lane. It makes sure that no request is overlooked, and that no failure stops the lane.
 * Its role is that of Jetty's {@code IteratingCallback}: a subclass defines the steps.
 *
 * <h2>Who writes</h2>
 *
 * A lane has no thread of its own. It has a token, {@link #draining}. The thread that changes it from false to true
 * owns the lane's state, except for what is declared thread-safe, until it gives the token back.
 *
 * <ul>
 *   <li>A sender queues its message and tries to take the token. If the lane is idle, it gets the token, and encodes
 *       and writes the message itself. This has the lowest latency, because no other thread is involved. A sender that
 *       has just written many other lanes leaves this one to the {@link WriteScheduler}.
 *   <li>While a write is under way, the token stays taken, and senders only queue. The thread that completes the write
 *       continues the drain. So batches form when the network is slower than the senders.
 *   <li>On loopback and on fast networks, writes complete at once, and no batches would form. A lane that was written
 *       less than {@link #BUSY_WITHIN_NANOS} ago is therefore left to the writeScheduler. While they wake up, messages
 *       gather.
 *   <li>A sender writes at most {@link #SENDER_BATCHES} batches, and a thread that has completed a write
 *       {@link #SELECTOR_BATCHES}. Then the writeScheduler take over.
 *   <li>The peer closes a stream that is silent. So if the writeScheduler do not reach a lane in time, the timer's thread writes one
 *       batch.
 * </ul>
 *
 * <h2>Why no request is overlooked</h2>
 *
 * <ol>
 *   <li>A requester first publishes its request, in the queue (whose offer ends with a full fence) or in a volatile
 *       field. Then it reads the token.
 *   <li>The owner first frees the token. Then it reads the queue and those fields ({@link #hasWork}).
 *   <li>One of the two therefore sees the other: the requester takes the free token, or the owner takes it back.
 *   <li>After the token is free, another thread may become the owner and change the lane's state while the former owner
 *       still reads it. That does no harm, because the new owner reads the requests again after its own drain.
 * </ol>
 *
 * <h2>What happens on failures</h2>
 *
 * If a step throws anything, {@link #failed} ends the stream. Then the token is freed, or the drain continues.
 */
abstract class LaneDrain {
    /**
     * A lane that was written less than this long ago is busy: its sender is likely to send again before a write is
     * complete.
     */
    public static final long BUSY_WITHIN_NANOS = 50_000;

    /**
     * How many {@linkplain FrameBuffer#isFull full} batches, or pieces of a large message, a sender may write at a
     * time.
     */
    public static final int SENDER_BATCHES = 4;

    /** How many of them a drainer may write before it drains the next lane. While many lanes wait, it writes one. */
    public static final int BATCHES = 8;

    /** How many of them the thread may write that has completed a write. It is a selector, for which others wait. */
    static final int SELECTOR_BATCHES = 1;

    private final StreamType type;
    private final Clock clock;
    private final WriteScheduler writeScheduler;
    private final AtomicBoolean draining = new AtomicBoolean();
    /** Whether the token waits for a drainer. The thread that changes this from true to false owns the token. */
    private final AtomicBoolean handedOver = new AtomicBoolean();

    private final Runnable drainTask = this::drainInTurn;
    private volatile long lastWriteNanos;

    LaneDrain(StreamType type, Clock clock, WriteScheduler writeScheduler) {
        this.type = type;
        this.clock = clock;
        this.writeScheduler = writeScheduler;
        this.lastWriteNanos = clock.nanoTime() - BUSY_WITHIN_NANOS;
    }

    // The steps. They are called by the owner of the token.

    /** Does what was requested, and prepares what is to be written next. Returns false if there is nothing to write. */
    abstract boolean prepare();

    /**
     * Writes what was prepared. Returns false if the write is still under way; its completion will call {@link #drain}.
     */
    abstract boolean write();

    /** Whether there is a request that has not been done. Called without the token. */
    abstract boolean hasWork();

    /** Whether a drain could write anything now. */
    abstract boolean mayWrite();

    /** Ends the stream because a step threw. Must not throw. */
    abstract void failed(Throwable failure);

    /**
     * The writeScheduler could not take the lane. This thread drains it instead, and the stream stays open. Must not throw.
     */
    abstract void notHandedOver(Throwable failure);

    /**
     * Makes sure that a thread drains the lane: the one that does so already, this one if the lane was idle, or a
     * drainer.
     */
    final void signal() {
        if (!draining.get() && draining.compareAndSet(false, true)) {
            if (!mayWrite() || isForSender(clock.nanoTime()) || !handOver()) {
                drain(SENDER_BATCHES);
            }
        }
    }

    private boolean isForSender(long now) {
        return now - lastWriteNanos >= BUSY_WITHIN_NANOS && writeScheduler.letSenderWrite(now);
    }

    /** Gives the token to the writeScheduler. Returns false if they cannot take it. */
    private boolean handOver() {
        handedOver.set(true);
        try {
            writeScheduler.execute(type, drainTask);
            return true;
        } catch (RuntimeException | Error e) {
            notHandedOver(e);
            return !takeOver();
        }
    }

    private boolean takeOver() {
        return handedOver.compareAndSet(true, false);
    }

    private void drainInTurn() {
        if (takeOver()) {
            drain(writeScheduler.areBehind() ? 1 : BATCHES);
        }
    }

    /** Writes once, if the lane waits for a drainer and was last written before this time. */
    final void drainIfSilentSince(long nanos) {
        if (lastWriteNanos - nanos < 0 && takeOver()) {
            drain(1);
        }
    }

    /**
     * Drains the lane. The caller owns the token. Afterwards the token is free, or belongs to a write under way or to
     * the writeScheduler.
     *
     * @param writes how many writes this thread may make
     */
    final void drain(int writes) {
        int left = writes;
        do {
            try {
                while (prepare()) {
                    if (left <= 0 && handOver()) {
                        return;
                    }
                    left--;
                    if (!write()) {
                        return;
                    }
                }
            } catch (Throwable e) {
                // Throwable, because code in other languages may throw what is neither a RuntimeException nor an Error.
                failed(e);
            }
            draining.set(false);
        } while (hasWork() && draining.compareAndSet(false, true));
    }

    /** The operating system has all bytes of a batch. */
    final void wrote(long nowNanos) {
        lastWriteNanos = nowNanos;
        writeScheduler.wrote(nowNanos);
    }
}
