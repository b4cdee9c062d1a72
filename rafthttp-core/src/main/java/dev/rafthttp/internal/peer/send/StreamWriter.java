package dev.rafthttp.internal.peer.send;

import dev.rafthttp.Dialect;
import dev.rafthttp.Direction;
import dev.rafthttp.DropReason;
import dev.rafthttp.Lane;
import dev.rafthttp.PeerStatus.LaneStatus;
import dev.rafthttp.StreamType;
import dev.rafthttp.internal.codec.FrameEncoder;
import dev.rafthttp.internal.concurrent.Clock;
import dev.rafthttp.internal.concurrent.Flusher;
import dev.rafthttp.internal.concurrent.Invariants;
import dev.rafthttp.internal.concurrent.IoThread;
import dev.rafthttp.internal.concurrent.Mailbox;
import dev.rafthttp.internal.concurrent.WriteScheduler;
import dev.rafthttp.internal.config.TransportConfig;
import dev.rafthttp.internal.error.FailureReason;
import dev.rafthttp.internal.error.PeerException;
import dev.rafthttp.internal.events.InternalEvent;
import dev.rafthttp.internal.log.LogText;
import dev.rafthttp.internal.peer.context.PeerEnvironment;
import dev.rafthttp.internal.peer.context.PeerEvents;
import dev.rafthttp.internal.peer.context.PendingEvents;
import dev.rafthttp.internal.peer.context.StreamSink;
import dev.rafthttp.internal.protocol.Extensions;
import dev.rafthttp.internal.protocol.Incarnation;
import dev.rafthttp.internal.protocol.StreamLimits;
import dev.rafthttp.internal.queue.MessageQueue;
import dev.rafthttp.internal.queue.QueuedMessage;
import dev.rafthttp.spi.PeerEvent;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Dequeues the messages of one lane, encodes them and writes them to the attached stream. Corresponds to etcd's {@code
 * streamWriter}.
 *
 * <p>The lane is a state machine. {@link State} says what happens to a message, and {@link Transition} lists every
 * change of state, and whether it discards the queue. To trace a lane, set this class's logger to DEBUG.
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

    private static final Logger LOG = LoggerFactory.getLogger(StreamWriter.class);

    /**
     * Maximum number of consecutive writes before the thread moves on to other lanes or returns to the sender. Each
     * write is at most 128 KiB.
     */
    private static final int WRITES_PER_RUN = 4;

    /** If the queue exceeds this size, a selector thread hands the encoding off to another thread. */
    private static final int SELECTOR_BYTES = 256 << 10;

    private enum State {
        /** A stream is being dialed. Messages wait in the queue. */
        CONNECTING(null),
        /** Messages are written to the stream. */
        ATTACHED(null),
        /** The stream is closing gracefully. Messages wait for the next one. */
        FINISHING(null),
        /** No stream is expected soon. Messages are dropped. */
        DETACHED(DropReason.UNREACHABLE),
        /** The peer was removed, or the transport was closed. Messages are dropped. */
        CLOSED(DropReason.CLOSED);

        /** Why new messages are dropped, or null if they are queued. */
        final @Nullable DropReason rejection;

        State(@Nullable DropReason rejection) {
            this.rejection = rejection;
        }
    }

    /**
     * The queue is discarded whenever its messages could otherwise reach a Raft node that has restarted since they were
     * sent, or could wait without limit.
     */
    private enum Transition {
        STREAM_OPENED(from(State.CONNECTING, State.DETACHED), State.ATTACHED, Queued.KEEP),
        /** Another incarnation than before reads the new stream, or has sent a request. */
        PEER_RESTARTED(from(State.CONNECTING, State.ATTACHED, State.FINISHING), State.CONNECTING, Queued.DISCARD),
        FINISH_REQUESTED(from(State.ATTACHED), State.FINISHING, Queued.KEEP),
        /** The stream has ended gracefully, or a newer one replaces it. */
        STREAM_RENEWED(from(State.ATTACHED, State.FINISHING), State.CONNECTING, Queued.KEEP),
        /** The stream has failed, and this member dials another. */
        STREAM_LOST(from(State.ATTACHED, State.FINISHING), State.CONNECTING, Queued.DISCARD),
        /** The stream has failed in etcd's dialect, where only the peer can dial another. */
        PULL_STREAM_LOST(from(State.ATTACHED, State.FINISHING), State.DETACHED, Queued.DISCARD),
        /** In etcd's dialect, this includes a peer that does not redial within one dial timeout. */
        DIAL_FAILED(from(State.CONNECTING), State.DETACHED, Queued.DISCARD),
        /** The peer is back, and is dialed at once. The responses to its first messages wait for that dial. */
        PEER_RETURNED(from(State.DETACHED), State.CONNECTING, Queued.KEEP),
        CLOSED(from(State.CONNECTING, State.ATTACHED, State.FINISHING, State.DETACHED), State.CLOSED, Queued.DISCARD);

        @SuppressWarnings("ImmutableEnumChecker")
        final Set<State> from;

        final State to;
        final Queued queued;

        Transition(Set<State> from, State to, Queued queued) {
            this.from = from;
            this.to = to;
            this.queued = queued;
        }

        private static Set<State> from(State... states) {
            return Set.of(states);
        }
    }

    /** What a transition does with the queued messages. */
    private enum Queued {
        KEEP,
        DISCARD
    }

    private final StreamType type;
    private final Lane lane;
    private final Dialect dialect;
    private final MessageQueue queue;
    private final TransportConfig config;
    private final Clock clock;
    private final WriteScheduler writes;
    private final PeerEvents events;
    private final PendingEvents pending;
    private final Mailbox mailbox;
    private final Flusher flusher;

    /** Whether a selector thread will flush the lane after its reads. */
    private final AtomicBoolean isFlushDeferred = new AtomicBoolean();

    private final Runnable deferredFlush = this::flushDeferred;

    private volatile Runnable onStreamNeeded = () -> {};

    // Written in the mailbox, and read by senders and status queries.
    private volatile State state;
    private volatile long lastWriteNanos;
    private volatile long inFlight;
    private volatile long lastAckNanos;
    private volatile long idleAllowanceNanos;

    /** Not null exactly while the lane is ATTACHED or FINISHING. */
    private @Nullable OutboundStream current;

    private @Nullable OutboundStream standby;

    /** The incarnation to which the queued messages were sent, or null if it is unknown. */
    private @Nullable Incarnation addressee;

    /** The reason why the lane was closed, or null while it is open. */
    private @Nullable Throwable closeCause;

    /** Not null once the lane {@linkplain #drain drains}. Completes when its stream has ended. */
    private @Nullable CompletableFuture<Void> drained;

    private long endedNanos;
    private int consecutiveWrites;

    /** @param dialect determines who dials the lane's streams: this member in the push dialect, or else the peer */
    public StreamWriter(
            StreamType type, Dialect dialect, PeerEnvironment environment, Mailbox mailbox, PeerEvents events) {
        this.type = type;
        this.lane = type.lane();
        this.dialect = dialect;
        this.config = environment.config();
        this.clock = environment.scheduler();
        this.writes = environment.writeScheduler();
        this.events = events;
        this.pending = new PendingEvents(events);
        this.queue = new MessageQueue(
                environment.memory(), config.capacities().queueMessages(), clock::nanoTime, this::dropped);
        this.mailbox = mailbox;
        this.flusher = new Flusher(mailbox, this::step);
        this.state = dialect == Dialect.PUSH ? State.CONNECTING : State.DETACHED;
        this.lastWriteNanos = clock.nanoTime() - WriteScheduler.BUSY_WITHIN_NANOS;
        queue.reject(state.rejection);
    }

    // The state machine.

    /** Changes the state, and then emits the pending events. Nothing else changes the state or discards the queue. */
    private void apply(Transition transition) {
        mailbox.assertCurrent();
        assert transition.from.contains(state) : Invariants.violation(transition + " is illegal in " + this);
        assert (current != null) == (transition.to == State.ATTACHED || transition.to == State.FINISHING)
                : Invariants.violation(transition + (current == null ? " without" : " with") + " a stream in " + this);
        LOG.debug(
                "{} lane to peer {}: {} -> {} ({}, {} queued)",
                lane.label(),
                events.peer(),
                state,
                transition.to,
                transition,
                queue.messages());
        queue.reject(drained == null ? transition.to.rejection : DropReason.CLOSED);
        state = transition.to;
        Runnable resumeSources = () -> {};
        if (transition.queued == Queued.DISCARD) {
            addressee = null;
            DropReason reason = state == State.CLOSED ? DropReason.CLOSED : DropReason.STREAM_LOST;
            resumeSources = queue.discard(message -> pending.dropped(lane, message, reason));
        }
        pending.emit(() -> inFlight = current == null ? 0 : current.inFlight());
        // Resume the sources last, because a listener may close them in response to the events.
        resumeSources.run();
    }

    /** Attaches a new stream, closing the current one first. */
    public void attach(OutboundStream stream) {
        mailbox.execute(() -> onStreamOpened(stream));
    }

    private void onStreamOpened(OutboundStream stream) {
        mailbox.assertCurrent();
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
            var replaced = PeerException.canceled("replaced by a newer stream");
            endStream(replaced, hasRestarted ? Transition.PEER_RESTARTED : Transition.STREAM_RENEWED);
        } else if (hasRestarted) {
            apply(Transition.PEER_RESTARTED);
        }
        addressee = reader;
        current = stream;
        lastAckNanos = clock.nanoTime();
        idleAllowanceNanos = stream.idleAllowanceNanos();
        consecutiveWrites = 0;
        stream.opened();
        pending.add(new PeerEvent.StreamOpened(type, Direction.OUTBOUND));
        apply(Transition.STREAM_OPENED);
        flusher.resume();
    }

    /** Sends link heartbeats on a stream until it is attached or closed, and reports their round-trip times. */
    public void standBy(OutboundStream stream, LongConsumer roundTrips) {
        mailbox.execute(() -> {
            standby = stream;
            stream.standBy(roundTrips);
        });
    }

    /** {@linkplain OutboundStream#finish Finishes} the attached stream, if any. */
    public void finish() {
        mailbox.execute(() -> {
            if (current != null) {
                current.finishNow();
            }
        });
    }

    /**
     * Stops accepting messages, writes those in the queue, and then finishes the stream. Does nothing without a stream.
     * Call once, before {@link #close}.
     *
     * @return completes when the stream has ended
     */
    public CompletionStage<Void> drain() {
        CompletableFuture<Void> result = new CompletableFuture<>();
        mailbox.execute(() -> {
            if (current == null) {
                result.complete(null);
            } else {
                drained = result;
                queue.reject(DropReason.CLOSED);
                flusher.signal();
            }
        });
        return result;
    }

    /** Closes the attached stream, if any. */
    public void detach(Throwable cause) {
        mailbox.execute(() -> onStreamEnded(cause));
    }

    /**
     * Closes the stream that this member has dialed, if the given process reads it. A process that vanished with its
     * machine has sent no FIN, and the responses to its successor would be lost in that stream until it times out.
     */
    public void detachFrom(Incarnation replaced) {
        mailbox.execute(() -> {
            if (dialect == Dialect.PUSH && current != null && replaced.isSameProcessAs(current.reader())) {
                onStreamEnded(PeerException.canceled("the peer has restarted"));
            }
        });
    }

    private void onStreamEnded(Throwable cause) {
        mailbox.assertCurrent();
        if (current != null) {
            endStream(cause, FailureReason.GRACEFUL_CLOSE.matches(cause) ? Transition.STREAM_RENEWED : loss());
            flusher.resume();
        }
    }

    private Transition loss() {
        return dialect == Dialect.PUSH ? Transition.STREAM_LOST : Transition.PULL_STREAM_LOST;
    }

    private void endStream(Throwable cause, Transition transition) {
        OutboundStream stream = Objects.requireNonNull(current);
        current = null;
        endedNanos = clock.nanoTime();
        if (standby != null && !FailureReason.GRACEFUL_CLOSE.matches(cause)) {
            // The peer may still be reading the failed stream, and would then reject messages on its successor.
            standby.endStandby(cause);
        }
        stream.end(cause, () -> apply(transition));
        if (drained != null) {
            drained.complete(null);
        }
    }

    /** Detaches the lane if it is waiting for a stream. Then emits the event, if there is one. */
    public void dialFailed(PeerEvent.@Nullable DialFailed event) {
        mailbox.execute(() -> {
            if (event != null) {
                pending.add(event);
            }
            if (state == State.CONNECTING) {
                apply(Transition.DIAL_FAILED);
            } else {
                pending.emit();
            }
        });
    }

    /**
     * Lets messages wait again if the lane is detached. The caller must dial, and report if that fails.
     *
     * @param hasRestarted whether the messages that are waiting for a dial were sent to an earlier incarnation
     */
    public void peerReturned(boolean hasRestarted) {
        mailbox.execute(() -> {
            if (state == State.DETACHED) {
                apply(Transition.PEER_RETURNED);
            } else if (state == State.CONNECTING && hasRestarted) {
                apply(Transition.PEER_RESTARTED);
            }
        });
    }

    /** Closes the lane and its stream. Drops the queued messages and any that are offered later. Idempotent. */
    public void close(Throwable cause) {
        mailbox.execute(() -> {
            if (state == State.CLOSED) {
                return;
            }
            closeCause = cause;
            if (current != null) {
                endStream(cause, Transition.CLOSED);
            } else {
                apply(Transition.CLOSED);
            }
            queue.close(null);
            assert queue.isSettled() : Invariants.violation("messages are still charged to " + this);
        });
    }

    /**
     * Writes a link heartbeat if one is due, and applies the timeouts.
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
                current.tick(nowNanos, mayTimeOut, isPeerSending);
            } else if (mayTimeOut && isPeersDialOverdue(nowNanos)) {
                apply(Transition.DIAL_FAILED);
            }
        });
    }

    private boolean isPeersDialOverdue(long nowNanos) {
        return dialect == Dialect.ETCD
                && state == State.CONNECTING
                && nowNanos - endedNanos >= config.timers().dialTimeout().toNanos();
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

    /** Handles the attached stream's events in the mailbox. */
    private final class Events implements OutboundStream.Listener {

        @Override
        public void written(long nowNanos) {
            mailbox.assertCurrent();
            lastWriteNanos = nowNanos;
            writes.wrote(nowNanos);
            queue.recordProgress();
            inFlight = Objects.requireNonNull(current).inFlight();
            flusher.resume();
        }

        @Override
        public void changed() {
            mailbox.assertCurrent();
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

    // Queueing and writing.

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

    private void dropped(QueuedMessage message, DropReason reason) {
        events.dropped(lane, message, reason);
        if (reason == DropReason.UNREACHABLE) {
            onStreamNeeded.run();
        }
    }

    /** Sets the action to run whenever the detached lane drops a message. It runs in the sender and must not block. */
    public void onStreamNeeded(Runnable action) {
        onStreamNeeded = action;
    }

    /** Starts writing the queued messages, possibly on this thread. Never blocks. */
    public void flush() {
        if (queue.messages() == 0) {
            return;
        }
        if (!flusher.isIdle()) {
            flusher.signalLater();
        } else if (IoThread.isCurrent()) {
            if (!isFlushDeferred.get() && !isFlushDeferred.getAndSet(true)) {
                IoThread.defer(deferredFlush);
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
        mailbox.assertCurrent();
        try {
            if (current != null && writeNext(current)) {
                return true;
            }
        } catch (Throwable e) {
            // The encoder state and the number of bytes written are unknown, so the stream has to be replaced.
            pending.add(new PeerEvent.StreamFailed(type, Direction.OUTBOUND, e));
            if (current != null) {
                endStream(e, loss());
            } else {
                pending.emit();
            }
        }
        consecutiveWrites = 0;
        return false;
    }

    private boolean writeNext(OutboundStream stream) {
        if (drained != null && queue.messages() == 0) {
            stream.finishNow();
        }
        if (!stream.hasPiece() && stream.isFinishing()) {
            endBody(stream);
            return false;
        }
        if (!stream.hasPiece() && !encodeNext(stream)) {
            return false;
        }
        if (++consecutiveWrites % WRITES_PER_RUN == 0) {
            mailbox.yieldThread();
        }
        stream.writePiece();
        return true;
    }

    private void endBody(OutboundStream stream) {
        if (state == State.ATTACHED) {
            apply(Transition.FINISH_REQUESTED);
        }
        if (stream.endBody()) {
            endStream(PeerException.gracefulClose(), Transition.STREAM_RENEWED);
        }
    }

    /** Encodes the next messages. Returns whether there is anything to write now. */
    private boolean encodeNext(OutboundStream stream) {
        if (IoThread.isCurrent() && queue.bytes() > SELECTOR_BYTES) {
            mailbox.yieldThread();
            flusher.signal();
            return false;
        }
        // Count the messages as in flight before dequeuing them, so that a concurrent status query cannot miss them.
        inFlight = stream.inFlight() + queue.messages();
        try {
            stream.fill(queue);
        } finally {
            inFlight = stream.inFlight();
        }
        pending.emit();
        if (!stream.hasPiece() && (queue.messages() > 0 || drained != null)) {
            // All dequeued messages were dropped, so continue with the next ones, or finish the stream.
            flusher.signal();
        }
        return stream.hasPiece();
    }

    // Status.

    /** Returns whether a stream is attached or expected. */
    public boolean isUsable() {
        return state.rejection == null;
    }

    public boolean isAttached() {
        return state == State.ATTACHED;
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
        return lane.label() + " lane, " + state + ", " + LogText.count(queue.messages(), "message") + " waiting";
    }
}
