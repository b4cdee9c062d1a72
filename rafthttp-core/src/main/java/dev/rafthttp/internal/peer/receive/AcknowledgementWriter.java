package dev.rafthttp.internal.peer.receive;

import dev.rafthttp.StreamType;
import dev.rafthttp.internal.concurrent.Clock;
import dev.rafthttp.internal.concurrent.Flusher;
import dev.rafthttp.internal.concurrent.Mailbox;
import dev.rafthttp.internal.config.TransportConfig;
import dev.rafthttp.internal.peer.context.StreamSink;
import dev.rafthttp.internal.protocol.Acknowledgement;
import dev.rafthttp.internal.protocol.Extensions;
import java.io.IOException;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/**
 * Writes the cumulative acknowledgements of one push stream.
 *
 * <p>Acknowledgements are not queued: the counters are read when the previous write completes. A sender that does not
 * read its acknowledgements therefore blocks nothing and uses no memory.
 *
 * <p>Thread-safe, except for {@link #tick}. The peer's mailbox owns the state.
 */
public final class AcknowledgementWriter {

    /**
     * Maximum number of acknowledgements per write. If more link heartbeats are pending, the last acknowledgement
     * covers all of them.
     */
    private static final int MAX_ACKS = 16;

    /**
     * In quiet mode, the message stream delays its acknowledgement until the next link heartbeat, unless at least this
     * many messages have arrived. Raft's heartbeats alone do not reach this threshold.
     */
    private static final int QUIET_MESSAGES = 8;

    /** The response body. */
    @FunctionalInterface
    public interface Output {

        /** See {@link StreamSink#write}. */
        void write(ByteBuffer bytes, StreamSink.WriteCompletion completion);
    }

    private final Output output;
    private final StreamReceiver receiver;
    private final boolean isFull;
    private final boolean hasGroups;
    private final Clock clock;
    private final long flowingNanos;
    private final long idleNanos;
    private final int flowingMessages;
    private final Mailbox mailbox;
    private final Flusher flusher;
    private final Completion completion = new Completion();
    private final ByteBuffer acks = ByteBuffer.allocate(MAX_ACKS * Long.BYTES);

    private boolean started;
    private boolean broken;
    private boolean timerDue;

    /** The action that completes the response; null until {@link #finish} is called. */
    private @Nullable Runnable complete;

    private long writtenNanos;
    private long writtenDelivered;
    private long ackedHeartbeats;

    AcknowledgementWriter(
            Output output,
            StreamReceiver receiver,
            Extensions extensions,
            TransportConfig config,
            Clock clock,
            Mailbox mailbox) {
        this.output = output;
        this.receiver = receiver;
        this.isFull = extensions.hasFullAcks();
        this.hasGroups = extensions.hasGroups();
        this.clock = clock;

        this.flowingNanos = config.timers().ackInterval().toNanos()
                - config.timers().tickPeriod().toNanos();
        // In quiet mode, acknowledgements are normally triggered by link heartbeats, so the timer is only a fallback.
        long margin = extensions.isQuiet()
                ? config.timers().ackIdleInterval().toNanos() / 5 * 2
                : -config.timers().tickPeriod().toNanos();
        this.idleNanos = extensions.idleNanos(receiver.type(), config.timers().ackIdleInterval()) + margin;
        this.flowingMessages = extensions.isQuiet() && receiver.type() == StreamType.MESSAGE ? QUIET_MESSAGES : 1;
        this.mailbox = mailbox;
        this.flusher = new Flusher(mailbox, this::step);
        this.writtenNanos = clock.nanoTime();
    }

    /** Starts writing. Call once, after the response headers have been flushed. */
    public void start() {
        mailbox.execute(() -> {
            started = true;
            flusher.signal();
        });
    }

    /** Acknowledges a received link heartbeat immediately. */
    void signal() {
        flusher.signal();
    }

    /** Writes an acknowledgement if one falls due before the next tick. Called in the mailbox. */
    void tick(long nowNanos) {
        mailbox.assertCurrent();
        long interval = receiver.delivered() - writtenDelivered >= flowingMessages ? flowingNanos : idleNanos;
        if (nowNanos - writtenNanos >= interval || receiver.hasDroppedGroups()) {
            timerDue = true;
            flusher.signal();
        }
    }

    /**
     * Writes the final acknowledgement and completes the response. The response is not accessed afterward, because the
     * container may recycle it.
     *
     * @param end completes the response
     */
    public void finish(Runnable end) {
        mailbox.execute(() -> {
            complete = end;
            flusher.signal();
        });
    }

    private boolean step() {
        mailbox.assertCurrent();
        if (!started) {
            return false;
        }
        if (!broken && isDue()) {
            write();
            return true;
        }
        if (complete != null) {
            started = false;
            complete.run();
        }
        return false;
    }

    private boolean isDue() {
        return timerDue
                || receiver.linkHeartbeats() != ackedHeartbeats
                || (complete != null && hasUnreportedProgress());
    }

    private boolean hasUnreportedProgress() {
        return receiver.delivered() != writtenDelivered || receiver.hasDroppedGroups();
    }

    private void write() {
        Acknowledgement now = receiver.acknowledgement();
        long heartbeats = now.linkHeartbeats();
        long delivered = now.delivered();
        acks.clear();
        if (isFull) {
            acks.putLong(delivered).putLong(now.rejected()).putLong(heartbeats);
        } else {
            long count = Math.max(1, Math.min(heartbeats - ackedHeartbeats, MAX_ACKS));
            for (int i = 0; i < count; i++) {
                acks.putLong(delivered);
            }
        }
        // If the list is full, more groups may be pending, so write again immediately.
        timerDue = now.droppedGroups().size() == Acknowledgement.MAX_DROPPED_GROUPS;
        ackedHeartbeats = heartbeats;
        writtenDelivered = delivered;
        writtenNanos = clock.nanoTime();
        try {
            output.write(hasGroups ? withGroups(acks.flip(), now) : acks.flip(), completion);
        } catch (Throwable e) {
            // The write throws if the connection has failed and the container has already aborted the request.
            completion.failed(e);
        }
    }

    private static ByteBuffer withGroups(ByteBuffer counts, Acknowledgement ack) {
        ByteBuffer groups = ack.encodeGroups();
        return ByteBuffer.allocate(counts.remaining() + Integer.BYTES + groups.remaining())
                .put(counts)
                .putInt(ack.droppedGroups().size())
                .put(groups)
                .flip();
    }

    private final class Completion implements StreamSink.WriteCompletion {

        @Override
        public void succeeded() {
            mailbox.execute(flusher::resume);
        }

        @Override
        public void failed(Throwable cause) {
            mailbox.execute(() -> {
                broken = true;
                // Queue this event first, so that the response is completed even if closing the stream throws.
                mailbox.execute(flusher::resume);
                receiver.close(
                        cause instanceof IOException ? cause : new IOException("cannot write acknowledgement", cause));
            });
        }
    }
}
