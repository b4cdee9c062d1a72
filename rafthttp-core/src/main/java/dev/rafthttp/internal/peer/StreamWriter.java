package dev.rafthttp.internal.peer;

import dev.rafthttp.DropReason;
import dev.rafthttp.Lane;
import dev.rafthttp.PeerStatus.LaneStatus;
import dev.rafthttp.StreamType;
import dev.rafthttp.internal.codec.FrameEncoder;
import dev.rafthttp.internal.config.TransportConfig;
import dev.rafthttp.internal.error.PeerUnreachableException;
import dev.rafthttp.internal.error.Reopening;
import dev.rafthttp.internal.queue.MessageQueue;
import dev.rafthttp.internal.queue.QueuedMessage;
import dev.rafthttp.internal.stats.PeerStats;
import dev.rafthttp.internal.util.Clock;
import dev.rafthttp.internal.util.EventLoopThread;
import dev.rafthttp.internal.util.Flusher;
import dev.rafthttp.internal.util.Mailbox;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/**
 * Writes one lane of one peer; etcd's {@code streamWriter}. It takes messages from the lane's queue, encodes them in batches, and
 * writes the batches to the attached stream.
 *
 * <p>Any thread may call the methods that are not private. They queue a message or post an event; the state belongs to the mailbox.
 *
 * <h2>Who writes</h2>
 *
 * A sender that finds the lane idle writes its message itself, which has the lowest latency. While a write is under way, senders
 * only queue, so batches form when the network is slower than they are. On a fast network writes complete at once, so a lane that
 * was written a moment ago is left to the {@link WriteScheduler}; messages gather while its thread wakes up.
 *
 * <p>A selector's thread, which forwards or responds to what it reads, hands nothing over: it writes once after all its
 * reads.
 */
final class StreamWriter {

    /** After this many writes in a row, of at most 128 KiB each, other lanes get the thread, and a sender gets it back. */
    private static final int WRITES_PER_TURN = 4;

    /** A larger queue may take long to encode, so an event loop leaves it to another thread. */
    private static final int EVENT_LOOP_BYTES = 256 << 10;

    /** What the lane does with messages. */
    private enum Phase {
        /** Queues them until the pending dial has succeeded or failed. */
        CONNECTING,
        /** Writes them. */
        ATTACHED,
        /**
         * Takes none, and drops those that waited. If the peer dials the lane's streams, that is so whenever no stream is attached,
         * because nobody knows when it will. Only after a finished stream does the lane wait, for the time of one dial.
         */
        DETACHED
    }

    private final StreamType type;
    private final Lane lane;
    private final MessageQueue queue;
    private final TransportConfig config;
    private final Clock clock;
    private final WriteScheduler writes;
    private final PeerStats stats;
    private final Mailbox mailbox;
    private final Flusher flusher;
    private final QueueAge age;

    /** Whether a selector's thread will write the lane when it has finished reading. */
    private final AtomicBoolean isFlushDeferred = new AtomicBoolean();

    private final Runnable deferredFlush = this::flushDeferred;

    // Written in the mailbox, and read by senders and for the status.
    private volatile Phase phase;
    private volatile long lastWriteNanos;
    private volatile long underWay;
    private volatile long heardNanos;
    private volatile long idleAllowanceNanos;

    private Phase unattached;
    private @Nullable OutboundStream current;

    /** Why the lane has been closed; null if it is open. */
    private @Nullable Throwable closeCause;

    private long endedNanos;
    private int writesInARow;

    /** @param dialled whether this member dials the lane's streams. If false, the peer does */
    StreamWriter(StreamType type, boolean dialled, PeerEnvironment environment, Mailbox mailbox, PeerStats stats) {
        this.type = type;
        this.lane = type.lane();
        this.config = environment.config();
        this.clock = environment.scheduler();
        this.writes = environment.writeScheduler();
        this.stats = stats;
        this.queue = new MessageQueue(
                environment.memory(),
                config.capacities().queueMessages(),
                clock::nanoTime,
                (envelope, reason) -> stats.dropped(lane, envelope.group(), envelope.message(), reason));
        this.mailbox = mailbox;
        this.flusher = new Flusher(mailbox, this::step);
        this.age = new QueueAge(queue);
        this.unattached = dialled ? Phase.CONNECTING : Phase.DETACHED;
        this.phase = unattached;
        this.lastWriteNanos = clock.nanoTime() - WriteScheduler.BUSY_WITHIN_NANOS;
    }

    // Messages.

    /** Whether the lane takes messages now. If false, it would drop them at once. */
    boolean isUsable() {
        return phase != Phase.DETACHED;
    }

    boolean isAttached() {
        return phase == Phase.ATTACHED;
    }

    /** Queues a message until the next {@link #flush}. Returns false if it was dropped, which has been reported. */
    boolean offer(QueuedMessage message) {
        if (queue.messages() >= config.capacities().queueMessages() || message.size() > EVENT_LOOP_BYTES) {
            // The caller's own unflushed messages must not fill the queue or the budget while the lane is idle.
            flusher.signal();
        }
        return queue.offer(message);
    }

    /** Queues a message and flushes. See {@link MessageQueue#put}. */
    CompletionStage<Void> put(QueuedMessage message) {
        CompletionStage<Void> backpressure = queue.put(message);
        flush();
        return backpressure;
    }

    /** Lets a thread write what is queued, perhaps this one. Never blocks. */
    void flush() {
        if (queue.messages() == 0) {
            return;
        }
        if (!flusher.isIdle()) {
            flusher.signalLater();
        } else if (EventLoopThread.isCurrent()) {
            if (!isFlushDeferred.get() && !isFlushDeferred.getAndSet(true)) {
                EventLoopThread.defer(deferredFlush);
            }
        } else if (!isAttached() || isForSender(clock.nanoTime())) {
            flusher.signal();
        } else {
            flusher.signalLater();
        }
    }

    private void flushDeferred() {
        isFlushDeferred.set(false);
        flusher.signal();
    }

    private boolean isForSender(long now) {
        return now - lastWriteNanos >= WriteScheduler.BUSY_WITHIN_NANOS && writes.letSenderWrite(now);
    }

    /** Writes the next piece. Returns whether it waits for the end of that write. */
    private boolean step() {
        OutboundStream stream = current;
        if (stream != null) {
            try {
                if (writeNext(stream)) {
                    return true;
                }
            } catch (Throwable e) {
                // Nobody knows the encoder's state, or what was written. The next stream has neither problem.
                stats.failed(type, e);
                if (current != null) {
                    end(stream, e, unattached);
                    dropQueued();
                }
            }
        }
        writesInARow = 0;
        if (phase == Phase.DETACHED) {
            dropQueued();
        }
        return false;
    }

    private boolean writeNext(OutboundStream stream) {
        if (!stream.hasPiece()) {
            if (stream.isFinishing()) {
                // Further messages wait for the next stream, as while it is dialled.
                phase = Phase.CONNECTING;
                if (stream.endBody()) {
                    end(stream, new Reopening(), Phase.CONNECTING);
                }
                return false;
            }
            if (EventLoopThread.isCurrent() && queue.bytes() > EVENT_LOOP_BYTES) {
                mailbox.endTurn();
                flusher.signal();
                return false;
            }
            // Counted before they leave the queue, so that the status never misses them.
            underWay = stream.underWay() + queue.messages();
            try {
                stream.fill(queue);
            } finally {
                underWay = stream.underWay();
            }
            if (!stream.hasPiece()) {
                if (queue.messages() > 0) {
                    // The stream has rejected a whole batch.
                    flusher.signal();
                }
                return false;
            }
        }
        if (++writesInARow % WRITES_PER_TURN == 0) {
            mailbox.endTurn();
        }
        stream.writePiece();
        return true;
    }

    private void dropQueued() {
        queue.clear(closeCause == null ? DropReason.STREAM_LOST : DropReason.CLOSED);
    }

    // Streams.

    /**
     * Gives the lane a new stream. If it has one, that is closed first.
     *
     * @param encoder a new encoder, in its initial state
     * @param acknowledged whether the other end sends acknowledgements. If it does, silence means that it is dead
     */
    OutboundStream attach(StreamSink sink, FrameEncoder encoder, boolean acknowledged) {
        return attach(sink, encoder, acknowledged, Extensions.NONE, StreamLimits.UNSTATED);
    }

    OutboundStream attach(
            StreamSink sink, FrameEncoder encoder, boolean acknowledged, Extensions extensions, StreamLimits limits) {
        OutboundStream stream = new OutboundStream(
                new Events(), mailbox, type, stats, config, clock, sink, encoder, acknowledged, extensions, limits);
        mailbox.execute(() -> adopt(stream));
        return stream;
    }

    private void adopt(OutboundStream stream) {
        if (closeCause != null) {
            stream.closeSink(closeCause);
            return;
        }
        if (current != null) {
            // No message may take another lane between the two streams.
            end(current, new PeerUnreachableException("replaced by a newer stream of the same kind"), Phase.CONNECTING);
        }
        current = stream;
        heardNanos = clock.nanoTime();
        idleAllowanceNanos = stream.idleAllowanceNanos();
        phase = Phase.ATTACHED;
        writesInARow = 0;
        stream.opened();
        stats.attached(type);
        flusher.resume();
    }

    /** What a stream tells its lane, in the mailbox. */
    private final class Events implements OutboundStream.Listener {

        @Override
        public void written(long nowNanos) {
            lastWriteNanos = nowNanos;
            writes.wrote(nowNanos);
            queue.recordProgress();
            underWay = Objects.requireNonNull(current).underWay();
            flusher.resume();
        }

        @Override
        public void changed() {
            heardNanos = Objects.requireNonNull(current).lastProgressNanos();
            underWay = Objects.requireNonNull(current).underWay();
            flusher.signal();
        }

        @Override
        public void ended(Throwable cause) {
            lose(cause);
        }

        @Override
        public void droppedByPeer(List<Long> groups) {
            queue.markStalled(stats.peer(), groups, lane);
            groups.forEach(stats::droppedByPeer);
        }
    }

    private void lose(Throwable cause) {
        if (current != null) {
            boolean isRenewal = cause instanceof Reopening;
            end(current, cause, isRenewal ? Phase.CONNECTING : unattached);
            if (!isRenewal) {
                // The next stream may reach a new Raft process, which must not receive the backlog of the old one.
                dropQueued();
            }
            flusher.resume();
        }
    }

    private void end(OutboundStream stream, Throwable cause, Phase next) {
        current = null;
        phase = closeCause == null ? next : Phase.DETACHED;
        endedNanos = clock.nanoTime();
        stream.end(cause);
        underWay = 0;
    }

    /** Switches to streams that this member dials. Messages then wait for the outcome of each dial. */
    void expectDial() {
        mailbox.execute(() -> {
            unattached = Phase.CONNECTING;
            if (current == null && closeCause == null) {
                phase = unattached;
            }
        });
    }

    /** A dial has failed. If no stream is attached, the lane is detached until one is. */
    void dialFailed() {
        mailbox.execute(this::detachIfUnattached);
    }

    private void detachIfUnattached() {
        if (current == null) {
            phase = Phase.DETACHED;
            flusher.signal();
        }
    }

    /** {@linkplain OutboundStream#finish Finishes} the stream that is attached, if there is one. */
    void finish() {
        mailbox.execute(() -> {
            if (current != null) {
                current.finishNow();
            }
        });
    }

    /** Closes the stream that is attached, if there is one. */
    void detach(Throwable cause) {
        mailbox.execute(() -> lose(cause));
    }

    /** Closes the lane and its stream. Drops the messages that are queued, and all that still come. */
    void close(Throwable cause) {
        mailbox.execute(() -> {
            closeCause = cause;
            lose(cause);
            detachIfUnattached();
            queue.close(null);
        });
    }

    /**
     * Writes a link heartbeat if one is due, closes a silent stream, and records how long messages wait.
     *
     * @param nowNanos the time of this call. All signs of life before it are handled first, however long the mailbox waits
     * @param mayCut false if this process itself has just paused, because then a silent peer may be alive
     * @param isPeerHeard whether the streams from the peer bring something
     */
    void tick(long nowNanos, boolean mayCut, boolean isPeerHeard) {
        mailbox.execute(() -> {
            if (current != null) {
                stats.waited(type, age.at(nowNanos));
                current.tick(nowNanos, mayCut, isPeerHeard);
            } else if (mayCut
                    && unattached == Phase.DETACHED
                    && nowNanos - endedNanos >= config.timers().dialTimeout().toNanos()) {
                detachIfUnattached();
            }
        });
    }

    /** For how long a push stream has had no acknowledgement; {@link Long#MAX_VALUE} if none is attached. */
    long silenceNanos(long nowNanos) {
        return isAttached() ? nowNanos - heardNanos : Long.MAX_VALUE;
    }

    /** As {@link #silenceNanos}, less what is normal for an idle stream. */
    long unusualSilenceNanos(long nowNanos) {
        return isAttached() ? nowNanos - heardNanos - idleAllowanceNanos : Long.MAX_VALUE;
    }

    /** The lane at this moment. */
    LaneStatus status() {
        return stats.status(lane, isAttached(), queue.messages(), queue.bytes(), underWay);
    }

    @Override
    public String toString() {
        return lane.label() + " lane, " + phase + ", " + queue.messages() + " messages waiting";
    }
}
