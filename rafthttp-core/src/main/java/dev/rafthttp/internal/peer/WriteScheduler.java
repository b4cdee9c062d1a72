package dev.rafthttp.internal.peer;

import dev.rafthttp.spi.StreamType;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Decides whether a sender writes a lane itself, and runs the few threads that write all other lanes. There is one for
 * all peers of a transport.
 *
 * <p>A sender that sends to many peers in turn finds every lane idle. If it wrote to all of them itself, each message
 * would be a write of its own. So it may write only a few lanes in a row. The others wait here for a thread, and
 * messages gather in them meanwhile. One wake-up of a thread serves all lanes that wait.
 *
 * <p>Message lanes come before MsgApp lanes, because their heartbeats must not wait until every peer has received its
 * entries. But after a number of message lanes in a row, a MsgApp lane gets its turn.
 *
 * <p>Any thread. Lanes of one type are drained in the order in which they came. A drain must not block.
 */
public final class WriteScheduler {
    private static final Logger LOG = LoggerFactory.getLogger(WriteScheduler.class);

    /**
     * How many lanes senders may write themselves before there is a pause of {@link LaneDrain#BUSY_WITHIN_NANOS}. This
     * is enough for both lanes of each peer in a cluster of five.
     */
    public static final int SENDERS_WRITES = 8;

    /** How many message lanes may be drained in a row while a MsgApp lane waits. */
    public static final int MESSAGE_LANES_IN_A_ROW = 16;

    private final Executor executor;
    private final int maxThreads;
    private final Queue<Runnable> messageLanes = new ConcurrentLinkedQueue<>();
    private final Queue<Runnable> msgAppLanes = new ConcurrentLinkedQueue<>();
    private final AtomicInteger waiting = new AtomicInteger();
    private final AtomicInteger threads = new AtomicInteger();

    // These are not exact if senders race for them. Then a sender makes one write more or less, which does no harm.
    private volatile int sendersWrites;
    private volatile long lastWriteNanos;

    // This is not exact if writeScheduler race for it. Then a lane is drained out of turn, which does no harm.
    private volatile int messageLanesInARow;

    /**
     * @param executor provides the threads. It must start a task even while other tasks block
     * @param maxThreads how many threads may drain at the same time, 1 or more
     * @param nowNanos the current time of the clock
     */
    public WriteScheduler(Executor executor, int maxThreads, long nowNanos) {
        this.executor = executor;
        this.maxThreads = maxThreads;
        this.lastWriteNanos = nowNanos - LaneDrain.BUSY_WITHIN_NANOS;
    }

    /** Uses at most half of the processors, so that the others are free for Raft and for receiving. */
    public static WriteScheduler ofProcessors(Executor executor, long nowNanos) {
        return new WriteScheduler(executor, Math.max(1, Runtime.getRuntime().availableProcessors() / 2), nowNanos);
    }

    /**
     * Whether a sender that has found a lane idle writes the lane itself. If true, the sender must write. While many lanes
     * wait, a pause between writes means that the writeScheduler get no processor, and not that there is little to do.
     */
    public boolean letSenderWrite(long nowNanos) {
        int before = nowNanos - lastWriteNanos < LaneDrain.BUSY_WITHIN_NANOS ? sendersWrites : 0;
        if (before >= SENDERS_WRITES || areBehind()) {
            return false;
        }
        sendersWrites = before + 1;
        lastWriteNanos = nowNanos;
        return true;
    }

    /** Whether more lanes wait than a cluster of five has. */
    boolean areBehind() {
        return waiting.get() > SENDERS_WRITES;
    }

    /** A lane has just been written. */
    public void wrote(long nowNanos) {
        lastWriteNanos = nowNanos;
    }

    /** Drains a lane as soon as a thread is free for it. */
    public void execute(StreamType type, Runnable drain) {
        int lanes = waiting.incrementAndGet();
        try {
            (type == StreamType.MESSAGE ? messageLanes : msgAppLanes).add(drain);
        } catch (RuntimeException | Error e) {
            waiting.decrementAndGet();
            throw e;
        }
        // Each running thread will take one of the waiting lanes. A new thread starts only if it, too, finds one.
        if (lanes > threads.get() && addThread()) {
            start();
        }
    }

    /**
     * Starts a thread that drains the waiting lanes. If the executor has no memory for a thread, the caller's own
     * thread drains them, because otherwise nobody would. Does not throw, because the caller could not know which lanes
     * are already drained.
     */
    private void start() {
        Helper helper = new Helper();
        try {
            executor.execute(helper);
        } catch (RuntimeException | Error e) {
            helper.run();
            LOG.error("no thread could be started to drain lanes; the sender drained them itself", e);
        }
    }

    /** The task of one thread. It runs only once, even if the executor rejects it and then runs it all the same. */
    private final class Helper implements Runnable {
        private final AtomicBoolean begun = new AtomicBoolean();

        @Override
        public void run() {
            if (begun.compareAndSet(false, true)) {
                drainAll();
            }
        }
    }

    private boolean addThread() {
        int running = threads.get();
        return running < maxThreads && threads.compareAndSet(running, running + 1);
    }

    private void drainAll() {
        do {
            Runnable drain = poll();
            while (drain != null) {
                waiting.decrementAndGet();
                run(drain);
                drain = poll();
            }
            threads.decrementAndGet();
            // A lane that came before the decrement was left to this thread, so it looks once more.
        } while (!(messageLanes.isEmpty() && msgAppLanes.isEmpty()) && addThread());
    }

    @SuppressWarnings("NonAtomicVolatileUpdate") // see the field
    private @Nullable Runnable poll() {
        if (messageLanesInARow < MESSAGE_LANES_IN_A_ROW) {
            Runnable messages = messageLanes.poll();
            if (messages != null) {
                messageLanesInARow++;
                return messages;
            }
        }
        messageLanesInARow = 0;
        Runnable msgApps = msgAppLanes.poll();
        return msgApps == null ? messageLanes.poll() : msgApps;
    }

    private static void run(Runnable drain) {
        try {
            drain.run();
        } catch (RuntimeException | Error e) {
            LOG.error("a lane could not be drained", e);
        }
    }

    @Override
    public String toString() {
        return threads + " of " + maxThreads + " writeScheduler at work, " + waiting + " lanes waiting";
    }
}
