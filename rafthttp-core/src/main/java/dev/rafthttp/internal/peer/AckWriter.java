package dev.rafthttp.internal.peer;

import dev.rafthttp.StreamType;
import dev.rafthttp.internal.config.TransportConfig;
import dev.rafthttp.internal.util.Clock;
import dev.rafthttp.internal.util.Flusher;
import dev.rafthttp.internal.util.Mailbox;
import java.io.IOException;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/**
 * Writes the acknowledgements of one push stream: how many messages have been taken from it.
 *
 * <p>No count is queued. The count is read when it is written, after the previous write has ended. A sender that does not read its
 * acknowledgements therefore holds up nothing and costs nothing.
 *
 * <p>Any thread may call it, except for {@link #tick}. The state belongs to the peer's mailbox.
 */
public final class AckWriter {

    /** How many link heartbeats get an acknowledgement each in one write. More than these share the last acknowledgement. */
    private static final int MAX_ACKS = 16;

    /** On a quiet message stream, fewer messages than this wait for the next link heartbeat. Raft's heartbeats alone are fewer. */
    private static final int QUIET_MESSAGES = 8;

    /** The body of the response. */
    @FunctionalInterface
    public interface Output {

        /** As {@link StreamSink#write}. */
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

    /** Ends the response; null unless that is still to be done. */
    private @Nullable Runnable complete;

    private long writtenNanos;
    private long writtenDelivered;
    private long ackedHeartbeats;

    AckWriter(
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

        this.flowingNanos = config.timers().ackInterval().toNanos() - Watchdog.periodNanos(config);
        // On a quiet stream the response to the link heartbeat comes first, and this timer only stands in for it.
        long margin = extensions.isQuiet()
                ? config.timers().ackIdleInterval().toNanos() / 5 * 2
                : -Watchdog.periodNanos(config);
        this.idleNanos = extensions.idleNanos(receiver.type(), config.timers().ackIdleInterval()) + margin;
        this.flowingMessages = extensions.isQuiet() && receiver.type() == StreamType.MESSAGE ? QUIET_MESSAGES : 1;
        this.mailbox = mailbox;
        this.flusher = new Flusher(mailbox, this::step);
        this.writtenNanos = clock.nanoTime();
    }

    /** Begins to write. The headers of the response must have been flushed. Call once. */
    public void start() {
        mailbox.execute(() -> {
            started = true;
            flusher.signal();
        });
    }

    /** A link heartbeat has been read, which is acknowledged at once. */
    void signal() {
        flusher.signal();
    }

    /** Writes an acknowledgement if the next tick would be too late for it. Called in the mailbox. */
    void tick(long nowNanos) {
        long interval = receiver.delivered() - writtenDelivered >= flowingMessages ? flowingNanos : idleNanos;
        if (nowNanos - writtenNanos >= interval || receiver.hasDroppedGroups()) {
            timerDue = true;
            flusher.signal();
        }
    }

    /**
     * Acknowledges the rest, and ends the response. The response is not used afterwards, because the container may reuse it.
     *
     * @param end ends the response
     */
    public void finish(Runnable end) {
        mailbox.execute(() -> {
            complete = end;
            flusher.signal();
        });
    }

    private boolean step() {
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
        return timerDue || receiver.linkHeartbeats() != ackedHeartbeats || (complete != null && hasNews());
    }

    private boolean hasNews() {
        return receiver.delivered() != writtenDelivered || receiver.hasDroppedGroups();
    }

    private void write() {
        Acknowledgement now = receiver.acknowledgement();
        long heartbeats = now.linkHeartbeats();
        long delivered = now.delivered();
        acks.clear();
        if (isFull) {
            acks.putLong(delivered).putLong(now.refused()).putLong(heartbeats);
        } else {
            long count = Math.max(1, Math.min(heartbeats - ackedHeartbeats, MAX_ACKS));
            for (int i = 0; i < count; i++) {
                acks.putLong(delivered);
            }
        }
        // A full list of groups is continued at once.
        timerDue = now.droppedGroups().size() == Acknowledgement.MAX_DROPPED_GROUPS;
        ackedHeartbeats = heartbeats;
        writtenDelivered = delivered;
        writtenNanos = clock.nanoTime();
        try {
            output.write(hasGroups ? withGroups(acks.flip(), now) : acks.flip(), completion);
        } catch (RuntimeException | Error e) {
            // The container has ended the request itself, because of its connection.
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
                // Queued first, so that the response is ended whatever the stream's owner throws.
                mailbox.execute(flusher::resume);
                receiver.close(
                        cause instanceof IOException
                                ? cause
                                : new IOException("the response cannot be written", cause));
            });
        }
    }
}
