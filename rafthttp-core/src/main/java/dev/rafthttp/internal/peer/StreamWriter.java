package dev.rafthttp.internal.peer;

import dev.rafthttp.DropReason;
import dev.rafthttp.Lane;
import dev.rafthttp.PeerStatus.LaneStatus;
import dev.rafthttp.PeerUnreachableException;
import dev.rafthttp.internal.codec.FrameBuffer;
import dev.rafthttp.internal.codec.FrameEncoder;
import dev.rafthttp.internal.config.TransportConfig;
import dev.rafthttp.internal.peer.SendQueue.MessageClass;
import dev.rafthttp.internal.stats.BatchCounter;
import dev.rafthttp.internal.stats.PeerStats;
import dev.rafthttp.internal.util.Clock;
import dev.rafthttp.internal.util.Yielder;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.raftpb.MessageType;
import dev.rafthttp.spi.StreamType;
import java.nio.ByteBuffer;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/**
 * Writes one lane of one peer; etcd's {@code streamWriter}. It takes messages from the lane's queue, encodes them in
 * batches, and writes the batches to the attached stream. {@link LaneDrain} decides which thread does so.
 *
 * <h2>What the lane does with messages</h2>
 *
 * <ul>
 *   <li>{@link Phase#ATTACHED}: the lane writes them.
 *   <li>{@link Phase#CONNECTING}, from the end of a stream until the next dial has succeeded or failed: the lane keeps
 *       them. A stream that is {@linkplain OutboundStream#finish finished} counts as ended when all is written,
 *       although the other end still reads.
 *   <li>{@link Phase#DETACHED}: the lane takes no messages, and drops those that waited as
 *       {@link DropReason#STREAM_LOST}. If the peer dials the lane's streams, the lane is detached whenever no stream
 *       is attached, because nobody knows when the peer will dial. Only after a finished stream does it wait, for
 *       the time of one dial.
 * </ul>
 *
 * <h2>What the lane does with failures</h2>
 *
 * Anything that is thrown while the lane is drained closes the stream, and is entered in the statistics. The messages have
 * the same fate as after any other end of a stream: those that were taken from the queue are in doubt, and the others
 * wait for the next stream. Each step changes the lane's state before it calls code that may throw, so that no step
 * fails twice.
 */
public final class StreamWriter extends LaneDrain {
    private final StreamType type;
    private final Lane lane;
    private final SendQueue queue;
    private final QueueAge age;
    private final Clock clock;
    private final PeerStats stats;
    private final TransportConfig config;
    private final Phase unattached;

    // Requests. Any thread writes them before it reads the token.
    private final AtomicReference<@Nullable Attachment> next = new AtomicReference<>();
    private volatile boolean dialFailed;
    private volatile @Nullable Closing closing;
    private volatile boolean heartbeatDue;

    // Written by the owner of the token. Any thread may read them.
    private volatile @Nullable Attachment current;
    private volatile Phase phase;
    private volatile long endedNanos;

    /** What the lane does with messages. */
    enum Phase {
        CONNECTING,
        ATTACHED,
        DETACHED
    }

    /** Why the lane has been closed. */
    private record Closing(DropReason reason, Throwable cause) {}

    /** @param dialled whether this member dials the lane's streams. If false, the peer does */
    public StreamWriter(
            StreamType type,
            boolean dialled,
            SendQueue queue,
            TransportConfig config,
            Clock clock,
            WriteScheduler writeScheduler,
            PeerStats stats) {
        super(type, clock, writeScheduler);
        this.type = type;
        this.lane = type.lane();
        this.queue = queue;
        this.age = new QueueAge(queue);
        this.clock = clock;
        this.stats = stats;
        this.config = config;
        this.unattached = dialled ? Phase.CONNECTING : Phase.DETACHED;
        this.phase = unattached;
    }

    // Requests.

    /** Whether the lane takes messages now. If false, it would drop them at once. */
    public boolean isUsable() {
        return phase != Phase.DETACHED;
    }

    /** Whether a stream is attached. */
    public boolean isAttached() {
        return phase == Phase.ATTACHED;
    }

    /**
     * Queues a message, and lets a thread write it, perhaps this one. Returns false if the queue is full. Never blocks.
     */
    public boolean offer(Message message, int bytes, MessageClass messageClass) {
        if (!queue.offer(message, bytes, messageClass)) {
            return false;
        }
        signal();
        return true;
    }

    /**
     * As {@link #offer}, but if the queue is full, the message waits for room. The stage is completed when it is
     * queued.
     */
    public CompletionStage<Void> offerWithBackpressure(Message message, int bytes, MessageClass messageClass) {
        CompletionStage<Void> queued = queue.offerWithBackpressure(message, bytes, messageClass);
        signal();
        return queued;
    }

    /**
     * Gives the lane a new stream. If it has one, that is closed first.
     *
     * @param encoder a new encoder, in its initial state
     * @param acknowledged whether the other end sends acknowledgements. If it does, silence means that it is dead
     */
    public OutboundStream attach(StreamSink sink, FrameEncoder encoder, boolean acknowledged) {
        OutboundStream stream = new OutboundStream(this, type, stats, config, clock, sink, encoder, acknowledged);
        Attachment attachment = new Attachment(stream);
        Attachment never = next.getAndSet(attachment);
        if (never != null) {
            never.stream.close(replaced());
        }
        Attachment old = current;
        // As long as the new stream waits to be attached, the current one is older and must be closed. Otherwise the
        // current one may already be the new stream, or an even newer one.
        if (old != null && next.get() == attachment) {
            old.stream.close(replaced());
        }
        signal();
        return stream;
    }

    private static Throwable replaced() {
        return new PeerUnreachableException("replaced by a newer stream of the same kind");
    }

    /** A dial has failed. If no stream is attached, the lane is detached until one is. */
    public void dialFailed() {
        dialFailed = true;
        signal();
    }

    /** {@linkplain OutboundStream#finish Finishes} the stream that is attached, if there is one. */
    public void finish() {
        Attachment attached = current;
        if (attached != null) {
            attached.stream.finish();
        }
    }

    /** Closes the stream that is attached or about to be attached, if there is one. */
    public void detach(Throwable cause) {
        Attachment waiting = next.get();
        Attachment last = waiting == null ? current : waiting;
        if (last != null) {
            last.stream.close(cause);
        }
    }

    /** Closes the lane and its stream. Drops the messages that are queued, and all that still come. */
    public void close(DropReason reason, Throwable cause) {
        closing = new Closing(reason, cause);
        Attachment never = next.getAndSet(null);
        if (never != null) {
            never.stream.close(cause);
        }
        Attachment last = current;
        if (last != null) {
            last.stream.close(cause);
        }
        signal();
    }

    /**
     * Writes a link heartbeat if one is due, closes a silent stream, and enters how long messages wait. To be called
     * several times per heartbeat interval, by one thread at a time.
     *
     * @param mayCut whether silent streams are closed. False if this process itself has just paused, because then the
     *     peer may be alive
     */
    public void tick(boolean mayCut) {
        Attachment attached = current;
        if (attached == null) {
            if (mayCut && isPeersDialOverdue()) {
                dialFailed();
            }
            return;
        }
        OutboundStream stream = attached.stream;
        long now = clock.nanoTime();
        stats.waited(type, age.at(now));
        Optional<Throwable> death = mayCut ? stream.deathBy(now) : Optional.empty();
        if (death.isPresent()) {
            stream.close(death.get());
            return;
        }
        if (heartbeatDue) {
            drainIfSilentSince(now - config.linkHeartbeatInterval().toNanos());
        }
        if (phase == Phase.ATTACHED && stream.isHeartbeatDue(now)) {
            heartbeatDue = true;
            signal();
        }
    }

    /** For how many nanoseconds after a {@link #tick} the lane needs no other; 0 or less if it does. Called by the thread that ticks. */
    public long restNanos(long nowNanos) {
        Attachment attached = current;
        if (attached == null) {
            return awaitsPeersDial() ? 0 : Long.MAX_VALUE;
        }
        return heartbeatDue || queue.messages() > 0 ? 0 : attached.stream.restNanos(nowNanos);
    }

    private boolean isPeersDialOverdue() {
        return awaitsPeersDial()
                && clock.nanoTime() - endedNanos >= config.dialTimeout().toNanos();
    }

    private boolean awaitsPeersDial() {
        return unattached == Phase.DETACHED && phase == Phase.CONNECTING;
    }

    /** The lane at this moment. */
    public LaneStatus status() {
        // A message is under way before it leaves the queue. In this order it is therefore seen at least once.
        int queued = queue.messages();
        Attachment attached = current;
        long underWay = attached == null ? 0 : attached.stream.account().underWay();
        return stats.status(lane, isAttached(), queued, queue.bytes(), underWay);
    }

    @Override
    boolean hasWork() {
        Attachment attached = current;
        if (next.get() != null || dialFailed) {
            return true;
        }
        if (attached != null
                && (heartbeatDue || attached.stream.mustEndBody() || attached.stream.closeCause() != null)) {
            return true;
        }
        if (closing != null && (attached != null || phase != Phase.DETACHED)) {
            return true;
        }
        return phase != Phase.CONNECTING && !queue.isEmpty();
    }

    // The drain: queue, encode, write.

    @Override
    boolean mayWrite() {
        return current != null;
    }

    @Override
    boolean prepare() {
        Attachment attached = settle();
        return attached != null && attached.prepare();
    }

    @Override
    boolean write() {
        return Objects.requireNonNull(current).write();
    }

    /** A stream, and the batch of frames that is being written to it. Belongs to the owner of the token. */
    private final class Attachment {
        private final OutboundStream stream;
        private final FrameBuffer buffer = new FrameBuffer();
        private final BatchCounter sent = new BatchCounter(lane, stats::sent);
        private final Yielder yielder = new Yielder();
        private @Nullable ByteBuffer piece;
        private long startNanos;
        private int messages;
        private int msgApps;

        Attachment(OutboundStream stream) {
            this.stream = stream;
        }

        /**
         * Puts the next piece into {@link #piece}, unless it still holds one. Returns false if there is nothing to
         * write.
         */
        boolean prepare() {
            if (piece != null) {
                return true;
            }
            piece = buffer.next();
            if (piece == null) {
                finish();
                if (stream.isFinishing()) {
                    leave();
                } else {
                    fill();
                    piece = buffer.next();
                }
            }
            return piece != null;
        }

        /**
         * All that the stream has taken is written. Other messages wait for the next stream, as while it is dialled.
         */
        private void leave() {
            phase = Phase.CONNECTING;
            heartbeatDue = false;
            stream.endBody();
        }

        private void finish() {
            if (buffer.size() > 0) {
                long now = clock.nanoTime();
                wrote(now);
                stats.written(now - startNanos, msgApps);
                stream.account().written(messages);
                messages = 0;
                msgApps = 0;
                buffer.clear();
            }
        }

        private void fill() {
            boolean isHeartbeatDue = heartbeatDue;
            heartbeatDue = false;
            try {
                encodeQueued();
            } finally {
                // This includes a message whose encoding failed: it has left the queue, and is in doubt.
                if (messages > 0) {
                    sent.enter();
                    stream.account().sent(messages);
                    queue.release();
                }
            }
            if (isHeartbeatDue) {
                if (messages == 0) {
                    startNanos = clock.nanoTime();
                }
                stream.encoder().encodeLinkHeartbeat(buffer);
                stream.account().linkHeartbeatSent(startNanos);
            }
        }

        private void encodeQueued() {
            FrameEncoder encoder = stream.encoder();
            while (!buffer.isFull() && stream.closeCause() == null) {
                Message message = queue.poll();
                if (message == null) {
                    return;
                }
                if (messages++ == 0) {
                    startNanos = clock.nanoTime();
                }
                if (message.getType() == MessageType.MsgApp) {
                    msgApps++;
                }
                long before = buffer.size();
                try {
                    encoder.encode(message, buffer);
                } finally {
                    sent.add(message.getType(), buffer.size() - before);
                }
            }
        }

        boolean write() {
            ByteBuffer out = Objects.requireNonNull(piece);
            piece = null;
            yielder.before(out.remaining());
            return stream.write(out);
        }

        /** The stream has closed. */
        void end() {
            try {
                if (!stream.hasWriteFailed() && piece == null && buffer.next() == null) {
                    finish();
                }
            } finally {
                stats.unwritten(msgApps);
                stats.inDoubt(lane, stream.account().end());
            }
        }
    }

    // The phases.

    /** Changes the lane's phase as other threads have requested. Returns the open stream; null if there is none. */
    private @Nullable Attachment settle() {
        Attachment attached = current == null ? adoptNext() : current;
        Throwable cause = endOf(attached);
        while (attached != null && cause != null) {
            lose(attached, cause);
            attached = adoptNext();
            cause = endOf(attached);
        }
        if (dialFailed) {
            dialFailed = false;
            if (attached == null) {
                phase = Phase.DETACHED;
            }
        }
        Closing end = closing;
        if (end != null) {
            phase = Phase.DETACHED;
        }
        if (phase == Phase.DETACHED) {
            dropQueued(end == null ? DropReason.STREAM_LOST : end.reason);
        }
        return attached;
    }

    /**
     * Why the current stream has closed; null if it is open. {@link #attach} and {@link #close} close the stream that
     * they find. This method closes a stream that became current while they looked.
     */
    private @Nullable Throwable endOf(@Nullable Attachment attached) {
        if (attached == null) {
            return null;
        }
        Closing end = closing;
        if (end != null) {
            attached.stream.end(end.cause);
        } else if (next.get() != null) {
            attached.stream.end(replaced());
        }
        return attached.stream.closeCause();
    }

    private void lose(Attachment lost, Throwable cause) {
        endedNanos = clock.nanoTime();
        current = null;
        // A stream that waits is attached next. Until then no message takes another lane.
        phase = next.get() == null && !lost.stream.isFinished() ? unattached : Phase.CONNECTING;
        try {
            lost.end();
        } finally {
            if (lost.stream.isFinished()) {
                finished(lost.stream, cause);
            } else {
                stats.detached(type, cause);
            }
        }
    }

    private void finished(OutboundStream stream, Throwable cause) {
        try {
            stats.finished(type, cause);
        } finally {
            stream.left();
        }
    }

    private @Nullable Attachment adoptNext() {
        Attachment attached = next.getAndSet(null);
        if (attached != null) {
            current = attached;
            phase = Phase.ATTACHED;
            heartbeatDue = false;
            attached.stream.opened();
            stats.attached(type);
        }
        return attached;
    }

    private void dropQueued(DropReason reason) {
        for (Message message = queue.poll(); message != null; message = queue.poll()) {
            queue.release();
            stats.dropped(lane, message, reason);
        }
    }

    // Failures.

    @Override
    void failed(Throwable failure) {
        Attachment attached = current;
        try {
            if (attached != null) {
                attached.stream.end(failure);
            }
        } catch (RuntimeException | Error e) {
            // The stream has ended all the same. This method must return, so that the token is freed.
            suppress(e, failure);
        }
        notHandedOver(failure);
    }

    @Override
    void notHandedOver(Throwable failure) {
        try {
            stats.failed(type, failure);
        } catch (RuntimeException | Error e) {
            // Logging needs memory and stack, which may be what is missing. The lane must continue all the same.
            suppress(e, failure);
        }
    }

    @SuppressWarnings("ReferenceEquality") // identity is meant
    private static void suppress(Throwable second, Throwable first) {
        // When there is no memory for a new OutOfMemoryError, the JVM throws the same object again.
        if (second != first) {
            first.addSuppressed(second);
        }
    }

    @Override
    public String toString() {
        Attachment attached = current;
        return lane.label() + " lane, " + phase + ", " + queue.messages() + " messages waiting"
                + (attached == null ? "" : ", " + attached.stream);
    }
}
