package dev.rafthttp.internal.peer.send;

import dev.rafthttp.Direction;
import dev.rafthttp.DropReason;
import dev.rafthttp.Lane;
import dev.rafthttp.PeerStatus.LaneStatus;
import dev.rafthttp.StreamType;
import dev.rafthttp.internal.codec.FrameEncoder;
import dev.rafthttp.internal.config.TransportConfig;
import dev.rafthttp.internal.error.GracefulClose;
import dev.rafthttp.internal.error.PeerUnreachableException;
import dev.rafthttp.internal.events.InternalEvent;
import dev.rafthttp.internal.peer.common.Extensions;
import dev.rafthttp.internal.peer.common.Incarnation;
import dev.rafthttp.internal.peer.common.PeerEnvironment;
import dev.rafthttp.internal.peer.common.PeerEvents;
import dev.rafthttp.internal.peer.common.PendingEvents;
import dev.rafthttp.internal.peer.common.StreamLimits;
import dev.rafthttp.internal.peer.common.StreamSink;
import dev.rafthttp.internal.peer.common.WriteScheduler;
import dev.rafthttp.internal.queue.MessageQueue;
import dev.rafthttp.internal.queue.QueuedMessage;
import dev.rafthttp.internal.util.Clock;
import dev.rafthttp.internal.util.Flusher;
import dev.rafthttp.internal.util.LogText;
import dev.rafthttp.internal.util.Mailbox;
import dev.rafthttp.internal.util.SelectorThread;
import dev.rafthttp.spi.PeerEvent;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Dequeues the messages of one lane, encodes them and writes them to the attached stream. Corresponds to
 * etcd's {@code streamWriter}.
 *
 * <p>Thread-safe: callers only enqueue a message or post an event, and the mailbox owns the state.
 *
 * <h2>Threading</h2>
 *
 * A sender that finds the lane idle writes on its own thread, for the lowest latency. While a write is in flight,
 * senders only enqueue, so writes are coalesced whenever the network is the bottleneck. On a fast network, writes
 * complete immediately and none would be coalesced. A recently written lane is therefore handed to the {@link
 * WriteScheduler}, and messages accumulate while the scheduler's thread wakes up.
 *
 * <p>If a selector thread sends messages while processing its reads, the lane is not handed off. Instead, the selector
 * thread writes the lane once, after it has finished all its reads.
 */
public final class StreamWriter {

    /**
     * Maximum number of consecutive writes before the thread moves on to other lanes or returns to the sender. Each
     * write is at most 128 KiB.
     */
    private static final int WRITES_PER_TURN = 4;

    /** If the queue exceeds this size, a selector thread hands the encoding off to another thread. */
    private static final int SELECTOR_BYTES = 256 << 10;

    /** Determines how the lane handles messages. */
    private enum Phase {
        /** Messages are queued until the pending dial succeeds or fails. */
        CONNECTING,
        /** Messages are written to the stream. */
        ATTACHED,
        /**
         * Messages are dropped, unless the lane has {@link OrderedPosts}. If the peer dials the streams, the lane is in
         * this phase whenever no stream is attached. After a graceful close, however, the lane enters this phase only
         * if the peer does not redial within one dial timeout.
         */
        DETACHED
    }

    private final StreamType type;
    private final Lane lane;
    private final MessageQueue queue;
    private final TransportConfig config;
    private final Clock clock;
    private final WriteScheduler writes;
    private final PeerEvents events;
    private final PendingEvents pending;
    private final Mailbox mailbox;
    private final Flusher flusher;
    private final @Nullable OrderedPosts posts;

    /** Whether a selector thread will flush the lane after its reads. */
    private final AtomicBoolean isFlushDeferred = new AtomicBoolean();

    private final Runnable deferredFlush = this::flushDeferred;

    // Written in the mailbox, and read by senders and status queries.
    private volatile Phase phase;
    private volatile long lastWriteNanos;
    private volatile long inFlight;
    private volatile long lastAckNanos;
    private volatile long idleAllowanceNanos;

    private Phase unattached;
    private @Nullable OutboundStream current;
    private @Nullable OutboundStream standby;

    /** The incarnation to which the queued messages were sent, or null if it is unknown. */
    private @Nullable Incarnation addressee;

    /** The reason why the lane was closed, or null while it is open. */
    private @Nullable Throwable closeCause;

    private long attachedNanos;
    private long endedNanos;
    private int consecutiveWrites;

    /**
     * @param dials whether this member, rather than the peer, dials the lane's streams
     * @param posts sends the messages that are queued while the lane is detached, or null to drop them
     */
    public StreamWriter(
            StreamType type,
            boolean dials,
            PeerEnvironment environment,
            Mailbox mailbox,
            PeerEvents events,
            @Nullable OrderedPosts posts) {
        this.type = type;
        this.posts = posts;
        this.lane = type.lane();
        this.config = environment.config();
        this.clock = environment.scheduler();
        this.writes = environment.writeScheduler();
        this.events = events;
        this.pending = new PendingEvents(events);
        this.queue = new MessageQueue(
                environment.memory(),
                config.capacities().queueMessages(),
                clock::nanoTime,
                (envelope, reason) -> events.dropped(lane, envelope, reason));
        this.mailbox = mailbox;
        this.flusher = new Flusher(mailbox, this::step);
        this.unattached = dials ? Phase.CONNECTING : Phase.DETACHED;
        this.phase = unattached;
        this.lastWriteNanos = clock.nanoTime() - WriteScheduler.BUSY_WITHIN_NANOS;
    }

    /** Returns whether a stream is attached or expected. */
    public boolean isUsable() {
        return phase != Phase.DETACHED;
    }

    public boolean isAttached() {
        return phase == Phase.ATTACHED;
    }

    /**
     * Queues a message until the next {@link #flush}. Returns false if the message was dropped, in which case the drop
     * has already been reported.
     */
    public boolean offer(QueuedMessage message) {
        if (queue.messages() >= config.capacities().queueMessages() || message.size() > SELECTOR_BYTES) {
            // Start writing now, so that unflushed messages cannot fill the queue or the memory budget while the lane
            // is idle.
            flusher.signal();
        }
        return queue.offer(message);
    }

    /** Queues a message and flushes. See {@link MessageQueue#put}. */
    public CompletionStage<Void> put(QueuedMessage message) {
        CompletionStage<Void> backpressure = queue.put(message);
        flush();
        return backpressure;
    }

    /** Starts writing the queued messages, possibly on this thread. Never blocks. */
    public void flush() {
        if (queue.messages() == 0) {
            return;
        }
        if (!flusher.isIdle()) {
            flusher.signalLater();
        } else if (SelectorThread.isCurrent()) {
            if (!isFlushDeferred.get() && !isFlushDeferred.getAndSet(true)) {
                SelectorThread.defer(deferredFlush);
            }
        } else if (!isAttached() || shouldWriteInline(clock.nanoTime())) {
            flusher.signal();
        } else {
            flusher.signalLater();
        }
    }

    private void flushDeferred() {
        isFlushDeferred.set(false);
        flusher.signal();
    }

    private boolean shouldWriteInline(long now) {
        return now - lastWriteNanos >= WriteScheduler.BUSY_WITHIN_NANOS && writes.tryWriteInline(now);
    }

    /** Writes the next piece. Returns true if a write is now in flight. */
    private boolean step() {
        OutboundStream stream = current;
        if (stream != null) {
            try {
                if (writeNext(stream)) {
                    return true;
                }
            } catch (Throwable e) {
                // The encoder state and the number of bytes written are unknown, so the stream has to be replaced.
                pending.add(new PeerEvent.StreamFailed(type, Direction.OUTBOUND, e));
                if (current != null) {
                    end(stream, e, unattached, true);
                } else {
                    pending.emit();
                }
            }
        }
        consecutiveWrites = 0;
        if (phase == Phase.DETACHED && posts != null) {
            posts.postNext(queue, new PostEvents());
        } else if (phase == Phase.DETACHED) {
            dropQueued();
        }
        return false;
    }

    private boolean writeNext(OutboundStream stream) {
        if (!stream.hasPiece()) {
            if (stream.isFinishing()) {
                // Further messages wait for the next stream, as they do during a dial.
                phase = Phase.CONNECTING;
                if (stream.endBody()) {
                    end(stream, new GracefulClose(), Phase.CONNECTING, false);
                }
                return false;
            }
            if (SelectorThread.isCurrent() && queue.bytes() > SELECTOR_BYTES) {
                mailbox.endTurn();
                flusher.signal();
                return false;
            }
            // Count the messages as in flight before dequeuing them, so that a concurrent status query cannot miss
            // them.
            inFlight = stream.inFlight() + queue.messages();
            try {
                stream.fill(queue);
            } finally {
                inFlight = stream.inFlight();
            }
            pending.emit();
            if (!stream.hasPiece()) {
                if (queue.messages() > 0 && queue.hasReadyMessage()) {
                    // All dequeued messages were dropped, so continue with the next ones.
                    flusher.signal();
                }
                return false;
            }
        }
        if (++consecutiveWrites % WRITES_PER_TURN == 0) {
            mailbox.endTurn();
        }
        stream.writePiece();
        return true;
    }

    private void dropQueued() {
        Runnable resumeSources = discardQueued();
        pending.emit();
        resumeSources.run();
    }

    /** Empties the queue, and leaves the drops pending. Returns the action that resumes the messages' sources. */
    private Runnable discardQueued() {
        addressee = null;
        DropReason reason = closeCause == null ? DropReason.STREAM_LOST : DropReason.CLOSED;
        return queue.discard(envelope -> pending.dropped(lane, envelope, reason));
    }

    public OutboundStream newStream(
            StreamSink sink, FrameEncoder encoder, boolean acknowledged, Extensions extensions, StreamLimits limits) {
        return new OutboundStream(
                new Events(),
                mailbox,
                type,
                events,
                pending,
                config,
                clock,
                sink,
                encoder,
                acknowledged,
                extensions,
                limits);
    }

    /** Attaches a new stream, closing the current one first. */
    public void attach(OutboundStream stream) {
        mailbox.execute(() -> adopt(stream));
    }

    /** Sends link heartbeats on a stream until it is attached or closed, and reports their round-trip times. */
    public void standBy(OutboundStream stream, LongConsumer roundTrips) {
        mailbox.execute(() -> {
            standby = stream;
            stream.standBy(roundTrips);
        });
    }

    private void adopt(OutboundStream stream) {
        if (stream.hasEnded()) {
            return;
        }
        standby = null;
        if (closeCause != null) {
            stream.closeSink(closeCause);
            pending.emit();
            return;
        }
        Incarnation reader = stream.reader();
        // WIRE: etcd states no incarnation. It never renews a stream, so if it replaces one, it may have restarted.
        boolean hasRestarted = addressee == null ? current != null : !addressee.equals(reader);
        if (current != null) {
            // Use CONNECTING so that messages do not fall back to another lane while the stream is being replaced.
            end(current, new PeerUnreachableException("replaced by a newer stream"), Phase.CONNECTING, hasRestarted);
        } else if (hasRestarted || (addressee == null && posts != null && posts.mayHaveMissedRestart())) {
            dropQueued();
        }
        addressee = reader;
        current = stream;
        attachedNanos = clock.nanoTime();
        lastAckNanos = attachedNanos;
        idleAllowanceNanos = stream.idleAllowanceNanos();
        phase = Phase.ATTACHED;
        consecutiveWrites = 0;
        stream.opened();
        events.emit(new PeerEvent.StreamOpened(type, Direction.OUTBOUND));
        flusher.resume();
    }

    /** Handles the attached stream's events in the mailbox. */
    private final class Events implements OutboundStream.Listener {

        @Override
        public void written(long nowNanos) {
            lastWriteNanos = nowNanos;
            writes.wrote(nowNanos);
            queue.recordProgress();
            inFlight = Objects.requireNonNull(current).inFlight();
            flusher.resume();
        }

        @Override
        public void changed() {
            lastAckNanos = Objects.requireNonNull(current).lastProgressNanos();
            inFlight = Objects.requireNonNull(current).inFlight();
            flusher.signal();
        }

        @Override
        public void ended(Throwable cause) {
            onStreamEnded(cause);
        }

        @Override
        public void droppedByPeer(List<Long> groups) {
            queue.markStalled(events.peer(), groups, lane);
            groups.forEach(group -> events.emit(new InternalEvent.DroppedByPeer(group)));
        }
    }

    /** Handles a pending post's events. Messages that are queued for a stream do not depend on the post's outcome. */
    private final class PostEvents implements OrderedPosts.Listener {

        @Override
        public void addresseeLost(@Nullable Incarnation successor) {
            if (!isQueueForStream() || (successor != null && !successor.equals(addressee))) {
                queue.clear(DropReason.STREAM_LOST);
            }
        }

        @Override
        public void ended(boolean hasPipelineFailed) {
            if (hasPipelineFailed && !isQueueForStream()) {
                dropQueued();
            }
            flusher.signal();
        }

        /** Returns whether a stream is attached or is being renewed. */
        private boolean isQueueForStream() {
            return current != null || addressee != null;
        }
    }

    private void onStreamEnded(Throwable cause) {
        if (current != null) {
            boolean isRenewal = cause instanceof GracefulClose;
            // After a failure, drop the queued messages. The peer's Raft node may restart before the next stream opens,
            // and must not receive messages that were queued before the restart.
            end(current, cause, isRenewal ? Phase.CONNECTING : unattached, !isRenewal);
            flusher.resume();
        }
    }

    private void end(OutboundStream stream, Throwable cause, Phase next, boolean dropsQueue) {
        current = null;
        phase = closeCause == null ? next : Phase.DETACHED;
        endedNanos = clock.nanoTime();
        if (standby != null && !(cause instanceof GracefulClose)) {
            // The peer may still be reading the failed stream, and would then reject messages on its successor.
            standby.endStandby(cause);
        }
        stream.end(cause, () -> {
            Runnable resumeSources = dropsQueue ? discardQueued() : () -> {};
            pending.emit(() -> inFlight = 0);
            // Resume the sources last, because a listener may close them in response to the events.
            resumeSources.run();
        });
    }

    /**
     * Tells the lane that this member will dial its streams from now on. While no stream is attached, messages are
     * queued until the dial succeeds or fails.
     */
    public void expectDial() {
        mailbox.execute(() -> {
            unattached = Phase.CONNECTING;
            if (current == null && closeCause == null) {
                phase = unattached;
            }
        });
    }

    /** Detaches the lane after a failed dial, unless a stream is attached. */
    public void dialFailed() {
        dialFailed(null);
    }

    /** Detaches the lane like {@link #dialFailed()}, and then emits the event, if there is one. */
    public void dialFailed(PeerEvent.@Nullable DialFailed event) {
        mailbox.execute(() -> {
            if (posts != null) {
                posts.dialFailed();
            }
            detachIfUnattached(event);
        });
    }

    private void detachIfUnattached(@Nullable PeerEvent cause) {
        Runnable resumeSources = () -> {};
        if (current == null && phase != Phase.DETACHED) {
            phase = Phase.DETACHED;
            resumeSources = discardQueued();
        }
        if (cause != null) {
            pending.add(cause);
        }
        pending.emit();
        resumeSources.run();
    }

    /** {@linkplain OutboundStream#finish Finishes} the attached stream, if any. */
    public void finish() {
        mailbox.execute(() -> {
            if (current != null) {
                current.finishNow();
            }
        });
    }

    /** Closes the attached stream, if any. */
    public void detach(Throwable cause) {
        mailbox.execute(() -> onStreamEnded(cause));
    }

    /** Closes the lane and its stream. Drops the queued messages and any that are offered later. */
    public void close(Throwable cause) {
        mailbox.execute(() -> {
            closeCause = cause;
            onStreamEnded(cause);
            detachIfUnattached(null);
            queue.close(null);
            if (posts != null) {
                // The member may be added again, and its new stream would not wait for this post.
                posts.abort(cause);
            }
        });
    }

    /**
     * Writes a link heartbeat if one is due, closes a silent stream, and samples the queueing delay.
     *
     * @param nowNanos the time of this call. Acknowledgements that arrived before this time are processed first, even
     *     if the mailbox is busy
     * @param mayTimeOut false if this process has just resumed from a pause, in which case silence does not indicate a
     *     failure
     * @param isPeerSending whether the peer's inbound streams are delivering data
     */
    public void tick(long nowNanos, boolean mayTimeOut, boolean isPeerSending) {
        mailbox.execute(() -> {
            if (standby != null && standby.hasEnded()) {
                standby = null;
            } else if (standby != null) {
                standby.tick(nowNanos, mayTimeOut, isPeerSending);
            }
            if (current != null) {
                abortLatePost(nowNanos);
                current.tick(nowNanos, mayTimeOut, isPeerSending);
            } else if (mayTimeOut
                    && unattached == Phase.DETACHED
                    && nowNanos - endedNanos >= config.timers().dialTimeout().toNanos()) {
                detachIfUnattached(null);
            }
        });
    }

    /** Limits how long appends wait for a post, whose connection may have been lost in an outage that has ended. */
    private void abortLatePost(long nowNanos) {
        if (posts == null || !posts.isPending()) {
            return;
        }
        long limit = events.health()
                .detector()
                .dialNanos(config.timers().dialTimeout().toNanos());
        if (nowNanos - attachedNanos >= limit) {
            posts.timeOut(new PeerUnreachableException(
                    "no response within " + limit / 1_000_000 + " ms after the msgapp stream opened"));
        }
    }

    /** Returns the time since the last acknowledgement, or {@link Long#MAX_VALUE} if no stream is attached. */
    public long silenceNanos(long nowNanos) {
        return isAttached() ? nowNanos - lastAckNanos : Long.MAX_VALUE;
    }

    /** Returns {@link #silenceNanos} minus the additional time for which an idle stream is allowed to be silent. */
    public long unusualSilenceNanos(long nowNanos) {
        return isAttached() ? nowNanos - lastAckNanos - idleAllowanceNanos : Long.MAX_VALUE;
    }

    public MessageQueue queue() {
        return queue;
    }

    public LaneStatus status() {
        return events.stats().status(lane, isAttached(), queue.messages(), queue.bytes(), inFlight);
    }

    @Override
    public String toString() {
        return lane.label() + " lane, " + phase + ", " + LogText.count(queue.messages(), "message") + " waiting";
    }
}
