package dev.rafthttp.cli.trace;

import dev.rafthttp.admin.json.Routed;
import dev.rafthttp.sidecarclient.protocol.NodeFrames;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.io.PrintStream;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** Sends the messages of a trace in their order, those that are due together in one post. Belongs to one thread. */
final class Replay implements TraceReader.Sink {
    /** Enough for a post to be cheap, and little enough for its response to come soon. */
    private static final int MAX_POST_BYTES = 256 << 10;

    private final ReplayTarget target;
    private final boolean isFast;
    private final PrintStream err;
    private final CountDownLatch stop;
    private final ByteArrayOutputStream due = new ByteArrayOutputStream();
    private @Nullable Instant firstTime;
    private long startNanos;
    private long sent;
    private long dropped;

    /**
     * @param isFast whether to leave out the times between the messages
     * @param stop ends the replay when it reaches 0
     */
    Replay(ReplayTarget target, boolean isFast, PrintStream err, CountDownLatch stop) {
        this.target = target;
        this.isFast = isFast;
        this.err = err;
        this.stop = stop;
    }

    @Override
    public boolean message(long line, Instant time, Routed routed) throws IOException {
        if (!target.wants(routed)) {
            return stop.getCount() > 0;
        }
        if (!isFast && isStoppedBefore(time)) {
            return false;
        }
        due.writeBytes(NodeFrames.toBytes(List.of(target.envelope(routed))));
        sent++;
        if (due.size() > MAX_POST_BYTES) {
            flush();
        }
        return stop.getCount() > 0;
    }

    /** Waits until a message is due. */
    private boolean isStoppedBefore(Instant time) throws IOException {
        if (firstTime == null) {
            firstTime = time;
            startNanos = System.nanoTime();
        }
        long waitNanos = Duration.between(firstTime, time).toNanos() - (System.nanoTime() - startNanos);
        if (waitNanos <= 0) {
            return false;
        }
        flush();
        try {
            return stop.await(waitNanos, TimeUnit.NANOSECONDS);
        } catch (InterruptedException e) {
            throw interrupted();
        }
    }

    /** Sends what is due. */
    void flush() throws IOException {
        if (due.size() == 0) {
            return;
        }
        try {
            dropped += target.post(due.toByteArray());
            due.reset();
        } catch (InterruptedException e) {
            throw interrupted();
        } catch (IOException e) {
            throw new IOException(target + ": " + e.getMessage(), e);
        }
    }

    private static InterruptedIOException interrupted() {
        Thread.currentThread().interrupt();
        return new InterruptedIOException("interrupted");
    }

    @Override
    public void gap(String what) {
        err.println("rafthttp trace replay: " + what);
    }

    /** How many messages were sent, for people. */
    @Override
    public String toString() {
        return sent + " messages sent to " + target
                + (dropped == 0 ? "" : ", which has dropped " + dropped + " of them");
    }
}
