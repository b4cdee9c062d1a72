package dev.rafthttp.internal.peer;

import dev.rafthttp.PeerUnreachableException;
import dev.rafthttp.internal.codec.FrameEncoder;
import dev.rafthttp.internal.config.TransportConfig;
import dev.rafthttp.internal.stats.PeerStats;
import dev.rafthttp.internal.util.Clock;
import dev.rafthttp.spi.Reopening;
import dev.rafthttp.spi.StreamType;
import java.nio.ByteBuffer;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One stream that this member writes, from when it opens until it closes; etcd's {@code outgoingConn}. It knows the
 * stream's sink and format, the write under way, and what the other end has acknowledged. The lane's
 * {@link StreamWriter} decides what is written.
 *
 * <p>Any thread may close the stream and pass acknowledgements. Only the owner of the lane's token writes.
 */
public final class OutboundStream implements StreamSink.WriteCompletion {
    private static final Logger LOG = LoggerFactory.getLogger(OutboundStream.class);

    /**
     * WIRE: a reader takes a silent stream for dead after some time. etcd writes three link heartbeats within that
     * time.
     */
    private static final int HEARTBEATS_PER_READ_TIMEOUT = 3;

    private final LaneDrain drain;
    private final StreamType type;
    private final PeerStats stats;
    private final Clock clock;
    private final StreamSink sink;
    private final FrameEncoder encoder;
    private final boolean acknowledged;
    private final long heartbeatNanos;
    private final long timeoutNanos;
    private final StreamCounters account;
    private final AtomicReference<@Nullable Throwable> closeCause = new AtomicReference<>();

    /** Set when the stream shall take no more messages. */
    private volatile boolean finishing;

    /** Written by the owner of the token. */
    private volatile boolean bodyEnded;

    private volatile long lastAcknowledgementNanos;

    /** When the last link heartbeat was due. Belongs to the thread that asks for it. */
    private long lastHeartbeatNanos;

    private volatile long writeStartNanos;
    private volatile boolean writeFailed;

    /** Whether closing the sink failed. Then the write under way may never complete. */
    private volatile boolean closeFailed;

    /** Whether the write under way completed before {@link StreamSink#write} returned. */
    private final AtomicReference<Write> write = new AtomicReference<>(Write.NONE);

    private enum Write {
        NONE,
        STARTED,
        UNDER_WAY,
        COMPLETED
    }

    /**
     * @param drain continues when a write has completed, and when the stream has been closed
     * @param acknowledged whether the other end sends acknowledgements. If it does, silence means that it is dead
     */
    OutboundStream(
            LaneDrain drain,
            StreamType type,
            PeerStats stats,
            TransportConfig config,
            Clock clock,
            StreamSink sink,
            FrameEncoder encoder,
            boolean acknowledged) {
        this.drain = drain;
        this.type = type;
        this.stats = stats;
        this.clock = clock;
        this.sink = sink;
        this.encoder = encoder;
        this.acknowledged = acknowledged;
        this.timeoutNanos = (acknowledged ? config.streamTimeout() : config.readTimeout()).toNanos();
        this.heartbeatNanos =
                acknowledged ? config.linkHeartbeatInterval().toNanos() : timeoutNanos / HEARTBEATS_PER_READ_TIMEOUT;
        this.account = new StreamCounters(stats, type.lane(), acknowledged);
        this.lastAcknowledgementNanos = clock.nanoTime();
        this.lastHeartbeatNanos = lastAcknowledgementNanos;
    }

    // Writing, by the owner of the token.

    /** The stream is attached from now on. Its time limits begin now. */
    void opened() {
        lastAcknowledgementNanos = clock.nanoTime();
    }

    /** The encoder, whose state depends on what this stream has carried. Belongs to the owner of the token. */
    FrameEncoder encoder() {
        return encoder;
    }

    /** What was sent, and what has been confirmed. */
    StreamCounters account() {
        return account;
    }

    /**
     * Whether a link heartbeat is due. That is so once per interval, also while messages flow, because its round trip
     * shows how long messages take. Called by one thread at a time, with the token or without.
     */
    boolean isHeartbeatDue(long now) {
        boolean isDue = now - lastHeartbeatNanos >= heartbeatNanos;
        if (isDue) {
            lastHeartbeatNanos = now;
        }
        return isDue;
    }

    /** Writes a piece. Returns false if the write is still under way; its completion then owns the token. */
    boolean write(ByteBuffer piece) {
        if (!acknowledged) {
            writeStartNanos = clock.nanoTime();
        }
        write.set(Write.STARTED);
        boolean started = false;
        try {
            sink.write(piece, this);
            started = true;
        } finally {
            if (!started) {
                // Nobody knows what was written. If a completion still comes, it finds no write under way.
                write.set(Write.NONE);
                writeFailed = true;
            }
        }
        // This thread first writes the state of the write, then reads closeFailed. A thread whose close failed first
        // writes closeFailed, then reads the state. One of the two therefore sees the other.
        return !write.compareAndSet(Write.STARTED, Write.UNDER_WAY)
                || closeFailed && write.compareAndSet(Write.UNDER_WAY, Write.NONE);
    }

    /** Whether a write has failed. Then nobody knows how much of the last batch the other end has. */
    boolean hasWriteFailed() {
        return writeFailed;
    }

    @Override
    public void succeeded() {
        completed(LaneDrain.SELECTOR_BATCHES);
    }

    @Override
    public void failed(Throwable cause) {
        writeFailed = true;
        end(cause);
        // This may be a sender's thread, which closed the stream.
        completed(LaneDrain.SENDER_BATCHES);
    }

    private void completed(int writes) {
        if (!write.compareAndSet(Write.STARTED, Write.COMPLETED) && write.compareAndSet(Write.UNDER_WAY, Write.NONE)) {
            drain.drain(writes);
        }
    }

    // What is known of the other end.

    /** Takes an acknowledgement of the other end. An impossible one closes the stream. */
    public void acknowledged(Acknowledgement ack) {
        long now = clock.nanoTime();
        long roundTrip;
        try {
            roundTrip = account.acknowledged(ack, now);
        } catch (PeerUnreachableException impossible) {
            close(impossible);
            return;
        }
        lastAcknowledgementNanos = now;
        if (roundTrip > 0) {
            stats.roundTrip(type, roundTrip);
        }
    }

    /** Why the other end counts as dead now; empty if it does not. */
    Optional<Throwable> deathBy(long now) {
        long silence = silenceAt(now);
        if (silence < timeoutNanos) {
            return Optional.empty();
        }
        String sign = acknowledged ? "no acknowledgement" : "a write has been under way";
        return Optional.of(new PeerUnreachableException(sign + " for " + silence / 1_000_000 + " ms"));
    }

    /** For how long no link heartbeat is due, and the other end cannot reach the last third of its timeout. */
    long restNanos(long now) {
        return Math.min(heartbeatNanos - (now - lastHeartbeatNanos), timeoutNanos / 3 * 2 - silenceAt(now));
    }

    /** For how long the other end has given no sign of life. */
    private long silenceAt(long now) {
        if (acknowledged) {
            return now - lastAcknowledgementNanos;
        }
        // WIRE: etcd's dialect has no acknowledgements. The only sign of a dead reader is a write that does not
        // complete. The state is read before the start time, so that the time is never that of an earlier write.
        return write.get() == Write.UNDER_WAY ? now - writeStartNanos : 0;
    }

    // Ending properly.

    /**
     * Lets the stream take no more messages. When all that it has taken is written, its body ends. The other end then
     * reads the rest. In the push dialect it acknowledges that, and ends its response. Any thread.
     */
    public void finish() {
        finishing = true;
        drain.signal();
    }

    /**
     * The other end has ended its response properly. Any thread.
     *
     * @return false if the stream was not finished by this member. It is then not closed
     */
    public boolean responseEnded() {
        if (!bodyEnded) {
            return false;
        }
        if (closeCause.compareAndSet(null, new Reopening())) {
            drain.signal();
        }
        return true;
    }

    /** Whether the stream takes no more messages. */
    boolean isFinishing() {
        return finishing;
    }

    /** Whether {@link #endBody} is to be called when all is written. */
    boolean mustEndBody() {
        return isFinishing() && !bodyEnded;
    }

    /** All that the stream has taken is written. Called by the owner of the token. */
    void endBody() {
        if (bodyEnded) {
            return;
        }
        bodyEnded = true;
        if (acknowledged) {
            sink.end();
        } else {
            // There is no response to wait for. The reader sees the end at left().
            closeCause.compareAndSet(null, new Reopening());
        }
    }

    /**
     * The lane and its coupler know that the stream is finished. Only now may a reader of etcd's dialect learn it,
     * because it asks for the next stream at once. Called once, by the owner of the token.
     */
    void left() {
        if (!acknowledged) {
            sink.end();
        }
    }

    /** Whether the stream was closed because it was finished. */
    boolean isFinished() {
        return closeCause.get() instanceof Reopening;
    }

    // Closing.

    /**
     * Closes the stream. Messages that were written and not acknowledged are in doubt. Any thread, any number of times.
     */
    public void close(Throwable cause) {
        if (end(cause)) {
            drain.signal();
        }
    }

    /**
     * Closes the stream as {@link #close} does, but does not drain the lane. Returns false if the stream was already
     * closed.
     */
    boolean end(Throwable cause) {
        boolean first = closeCause.compareAndSet(null, cause);
        if (first) {
            try {
                sink.close(cause);
            } catch (Throwable e) {
                LOG.warn("a {} stream did not close cleanly", type.label(), e);
                abandonWrite();
            }
        }
        return first;
    }

    /** Stops waiting for the write under way, which may never complete. */
    private void abandonWrite() {
        writeFailed = true;
        closeFailed = true;
        if (write.compareAndSet(Write.UNDER_WAY, Write.NONE)) {
            drain.drain(LaneDrain.SENDER_BATCHES);
        }
    }

    /** Why the stream has been closed; null if it is open. */
    @Nullable Throwable closeCause() {
        return closeCause.get();
    }

    @Override
    public String toString() {
        Throwable end = closeCause.get();
        return type.label() + " stream on " + sink + ", write " + write.get() + (end == null ? "" : ", closed: " + end);
    }
}
