package dev.rafthttp.internal.peer.send;

import dev.rafthttp.Direction;
import dev.rafthttp.DropReason;
import dev.rafthttp.Envelope;
import dev.rafthttp.StreamType;
import dev.rafthttp.internal.codec.FrameBuffer;
import dev.rafthttp.internal.codec.FrameEncoder;
import dev.rafthttp.internal.codec.GroupEncoder;
import dev.rafthttp.internal.codec.MsgAppV2Encoder;
import dev.rafthttp.internal.concurrent.Clock;
import dev.rafthttp.internal.concurrent.Mailbox;
import dev.rafthttp.internal.concurrent.Yielder;
import dev.rafthttp.internal.config.TransportConfig;
import dev.rafthttp.internal.error.FailureReason;
import dev.rafthttp.internal.error.PeerException;
import dev.rafthttp.internal.events.InternalEvent;
import dev.rafthttp.internal.peer.context.PeerEvents;
import dev.rafthttp.internal.peer.context.PendingEvents;
import dev.rafthttp.internal.peer.context.StreamSink;
import dev.rafthttp.internal.protocol.Acknowledgement;
import dev.rafthttp.internal.protocol.Extensions;
import dev.rafthttp.internal.protocol.Incarnation;
import dev.rafthttp.internal.protocol.StreamLimits;
import dev.rafthttp.internal.queue.MessageQueue;
import dev.rafthttp.internal.queue.QueuedMessage;
import dev.rafthttp.internal.queue.SnapshotResult;
import dev.rafthttp.internal.stats.MessageCounter;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.raftpb.MessageType;
import dev.rafthttp.spi.PeerEvent;
import dev.rafthttp.spi.PeerEvent.StreamEnd;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Holds the sink, encoder, frame buffer and acknowledgement state of an outbound stream. Corresponds to etcd's {@code
 * outgoingConn}.
 *
 * <p>Public methods are thread-safe and post events. All other methods are called in the lane's mailbox, which owns the
 * state. Events are ignored once the stream has ended.
 */
public final class OutboundStream {

    /**
     * WIRE: the reader closes a silent stream after its read timeout. etcd writes three link heartbeats per timeout.
     */
    private static final int HEARTBEATS_PER_READ_TIMEOUT = 3;

    /**
     * In etcd's dialect, a write may stall for up to this many timeout periods before the stream is closed, provided
     * that data is still arriving from the peer.
     */
    private static final int STALLED_TIMEOUTS = 12;

    /** Implemented by the stream's lane. Called in the mailbox while the stream is attached. */
    interface Listener {

        /** Called when a piece of the buffered frames has been written to the socket. */
        void written(long nowNanos);

        /** Called when there may be data to write, or the in-flight count has decreased. */
        void changed();

        /** Called when the lane must {@linkplain #end end} the stream. */
        void ended(Throwable cause);

        /** Called on any thread when the peer reports dropped messages for these groups. */
        void droppedByPeer(List<Long> groups);
    }

    private final Listener lane;
    private final Mailbox mailbox;
    private final StreamType type;
    private final PeerEvents events;

    /** Shared with the lane, which emits these events once it has updated its own state. */
    private final PendingEvents pending;

    private final Clock clock;
    private final StreamSink sink;
    private final FrameEncoder encoder;
    private final boolean acknowledged;
    private final boolean hasFullAcks;
    private final LinkHeartbeats heartbeats;
    private final long idleAllowanceNanos;
    private final long timeoutNanos;

    /** The encoder for group messages, or null if the stream does not support groups. */
    private final @Nullable GroupEncoder groups;

    private final UnackedSnapshots snapshots;

    /** The peer's message size limit. */
    private final int peerMaxBytes;

    private final StreamCounters counters;
    private final MessageCounter sent;
    private final FrameBuffer frames = new FrameBuffer();
    private final Yielder yielder = new Yielder();
    private final Completion completion = new Completion();

    /** The latest unprocessed acknowledgement. Acknowledgements are cumulative, so older ones are discarded. */
    private final AtomicReference<@Nullable Acknowledgement> newest = new AtomicReference<>();

    /** Start time of the last confirmed post; null unless the stream is batched. */
    private volatile @Nullable Long postedNanos;

    private enum State {
        NEW,
        OPEN,
        /** Accepts no more messages. */
        FINISHING,
        /** Fully written, and waiting for the peer to end its response. */
        BODY_ENDED,
        ENDED
    }

    private State state = State.NEW;

    /** The lane, or a {@link Standby} until the stream is attached. */
    private Listener listener;

    private boolean isWriting;

    /** The current or next piece of the frames; null once all are written. */
    private @Nullable ByteBuffer piece;

    /** Keeps the messages charged to the memory budget until they are written. */
    private MessageQueue.@Nullable Dequeued dequeued;

    private final Consumer<Throwable> abort = this::close;
    private int bufferedMessages;

    /** Cumulative count of messages that the peer has rejected. */
    private long rejected;

    /**
     * The time of the last acknowledgement, or the start time of the last write if the peer does not send
     * acknowledgements.
     */
    private long lastProgressNanos;

    /** @param acknowledged whether the peer sends acknowledgements. If so, the stream fails when they stop arriving */
    OutboundStream(
            Listener listener,
            Mailbox mailbox,
            StreamType type,
            PeerEvents events,
            PendingEvents pending,
            TransportConfig config,
            Clock clock,
            StreamSink sink,
            FrameEncoder encoder,
            boolean acknowledged,
            Extensions extensions,
            StreamLimits limits) {
        this.lane = listener;
        this.listener = listener;
        this.hasFullAcks = extensions.hasFullAcks();
        this.mailbox = mailbox;
        this.type = type;
        this.events = events;
        this.pending = pending;
        this.clock = clock;
        this.sink = sink;
        this.encoder = encoder;
        this.acknowledged = acknowledged;
        this.timeoutNanos = (acknowledged
                        ? config.timers().streamTimeout()
                        : config.timers().readTimeout())
                .toNanos();
        long heartbeatNanos = acknowledged
                ? config.timers().linkHeartbeatInterval().toNanos()
                : timeoutNanos / HEARTBEATS_PER_READ_TIMEOUT;
        this.heartbeats = new LinkHeartbeats(type, heartbeatNanos, extensions);
        // Under backpressure the peer does not read link heartbeats, and sends acknowledgements only when its timer
        // fires.
        Duration ackIdle = config.timers().ackIdleInterval();
        this.idleAllowanceNanos =
                Math.max(heartbeats.idleAllowanceNanos(), extensions.idleNanos(type, ackIdle) - ackIdle.toNanos());
        this.counters = new StreamCounters(events.stats(), type.lane(), acknowledged);
        this.sent = new MessageCounter(type.lane(), events::sent);
        this.groups = extensions.hasGroups() ? new GroupEncoder(encoder, limits.groupSlots()) : null;
        this.peerMaxBytes = limits.maxMessageBytes();
        this.snapshots = new UnackedSnapshots(config.memory().maxTrackedGroups(), pending);
    }

    /** Marks the stream as attached and starts its timeouts. */
    void opened() {
        mailbox.assertCurrent();
        state = State.OPEN;
        listener = lane;
        lastProgressNanos = clock.nanoTime();
        heartbeats.start(lastProgressNanos);
    }

    /** See {@link StreamWriter#standBy}. */
    void standBy(LongConsumer roundTrips) {
        mailbox.assertCurrent();
        opened();
        listener = new Standby(roundTrips);
        heartbeats.makeDue();
        listener.changed();
    }

    /** Drives the stream in place of the lane. The stream has no messages yet, so its end is not reported. */
    private final class Standby implements Listener {
        private final LongConsumer roundTrips;

        Standby(LongConsumer roundTrips) {
            this.roundTrips = roundTrips;
        }

        @Override
        public void written(long nowNanos) {
            changed();
        }

        @Override
        public void changed() {
            if (!hasPiece()) {
                addHeartbeatIfDue();
            }
            if (hasPiece()) {
                writePiece();
            }
        }

        @Override
        public void ended(Throwable cause) {
            endStandby(cause);
            pending.emit();
        }

        @Override
        public void droppedByPeer(List<Long> groups) {
            lane.droppedByPeer(groups);
        }
    }

    void endStandby(Throwable cause) {
        mailbox.assertCurrent();
        if (!hasEnded()) {
            state = State.ENDED;
            frames.discard();
            closeSink(cause);
        }
    }

    /** See {@link StreamSink#reader}. */
    @Nullable Incarnation reader() {
        return sink.reader();
    }

    boolean hasEnded() {
        return state == State.ENDED;
    }

    private void post(Runnable event) {
        mailbox.execute(() -> {
            if (isAttached()) {
                event.run();
            }
        });
    }

    private boolean isAttached() {
        return state != State.NEW && state != State.ENDED;
    }

    boolean hasPiece() {
        return piece != null;
    }

    /** Encodes the next queued messages, and a link heartbeat if one is due. */
    void fill(MessageQueue queue) {
        mailbox.assertCurrent();
        try {
            dequeue(queue);
            if (groups != null) {
                groups.flush(frames);
            }
        } finally {
            // A message that failed to encode is counted as well, because it has already been dequeued and is now in
            // doubt.
            sent.flush();
            counters.sent(bufferedMessages);
            if (bufferedMessages > 0 && encoder instanceof MsgAppV2Encoder appends) {
                int compact = appends.takeCompactFrames();
                events.stats().framed(type.lane(), compact, bufferedMessages - compact);
            }
        }
        addHeartbeatIfDue();
    }

    /** Encodes a link heartbeat if one is due. */
    private void addHeartbeatIfDue() {
        if (heartbeats.isDue()) {
            heartbeats.recordHeartbeat(bufferedMessages > 0);
            encoder.encodeLinkHeartbeat(frames);
            counters.linkHeartbeatSent(clock.nanoTime());
        }
        piece = frames.next();
        if (piece == null) {
            releaseDequeued();
        }
    }

    private void dequeue(MessageQueue queue) {
        dequeued = queue.poll(FrameBuffer.WRITE_BYTES, true, abort);
        if (dequeued == null) {
            return;
        }
        List<QueuedMessage> messages = dequeued.takeMessages();
        int next = 0;
        try {
            while (next < messages.size()) {
                encodeOrDrop(messages.get(next++));
            }
        } finally {
            // Unprocessed messages remain in the list only if the encoder has thrown an exception.
            messages.subList(next, messages.size()).forEach(lost -> drop(lost, DropReason.STREAM_LOST));
        }
    }

    /**
     * Encodes a message, or drops it if it violates the stream's limits. The limits are checked here because the
     * message may have been queued before they were known.
     */
    private void encodeOrDrop(QueuedMessage message) {
        Envelope envelope = message.envelope();
        if (groups == null && envelope.group() != Envelope.NO_GROUP) {
            drop(message, DropReason.GROUPS_UNSUPPORTED);
        } else if (message.size() > peerMaxBytes) {
            pending.dropped(events.tooLarge(type.lane(), envelope, peerMaxBytes, true), message.result());
        } else if (envelope.message().getType() == MessageType.MsgSnap && snapshots.isFull()) {
            drop(message, DropReason.QUEUE_FULL);
        } else {
            encode(envelope, message.result());
        }
    }

    private void drop(QueuedMessage message, DropReason reason) {
        pending.dropped(type.lane(), message, reason);
    }

    private void releaseDequeued() {
        MessageQueue.Dequeued written = dequeued;
        dequeued = null;
        if (written != null) {
            written.release();
        }
    }

    private void encode(Envelope envelope, SnapshotResult result) {
        Message message = envelope.message();
        if (bufferedMessages++ == 0) {
            heartbeats.recordMessages(clock.nanoTime());
        }
        if (message.getType() == MessageType.MsgSnap) {
            snapshots.add(envelope, result, counters.sent() + bufferedMessages);
        }
        long before = frames.size();
        try {
            if (envelope.group() == Envelope.NO_GROUP) {
                encoder.encode(message, frames);
            } else {
                Objects.requireNonNull(groups).encode(envelope.group(), message, frames);
            }
        } finally {
            sent.add(message.getType(), frames.size() - before);
        }
    }

    /** Starts writing the current piece, unless that write was started on standby and is still in flight. */
    void writePiece() {
        mailbox.assertCurrent();
        if (isWriting) {
            return;
        }
        isWriting = true;
        ByteBuffer next = Objects.requireNonNull(piece);
        if (!acknowledged) {
            lastProgressNanos = clock.nanoTime();
        }
        yielder.before(next.remaining());
        sink.write(next, completion);
    }

    private final class Completion implements StreamSink.WriteCompletion {

        private final Runnable written = OutboundStream.this::written;

        /**
         * Defers the completion to the mailbox, because this method may be called on a selector thread, which must not
         * be delayed.
         */
        @Override
        public void succeeded() {
            mailbox.executeLater(written);
        }

        @Override
        public void failed(Throwable cause) {
            close(cause);
        }
    }

    private void written() {
        mailbox.assertCurrent();
        if (!isAttached()) {
            return;
        }
        long now = clock.nanoTime();
        isWriting = false;
        piece = frames.next();
        if (piece == null) {
            counters.written(bufferedMessages);
            bufferedMessages = 0;
            frames.clear();
            releaseDequeued();
        }
        listener.written(now);
    }

    /** Returns the number of messages in flight. */
    long inFlight() {
        return counters.inFlight();
    }

    /**
     * Returns the time at which the peer was last known to be alive. Meaningful only if the peer sends
     * acknowledgements.
     */
    long lastProgressNanos() {
        return lastProgressNanos;
    }

    /**
     * Returns the additional time for which an idle stream may be silent. Idle streams send link heartbeats and
     * acknowledgements less often.
     */
    long idleAllowanceNanos() {
        return idleAllowanceNanos;
    }

    /** Processes an acknowledgement. An invalid one closes the stream. */
    public void acknowledged(Acknowledgement ack) {
        if (!ack.droppedGroups().isEmpty()) {
            lane.droppedByPeer(ack.droppedGroups());
        }
        if (newest.getAndSet(ack) == null) {
            post(this::processAcknowledgement);
        }
    }

    /**
     * Records the start time of a post that the peer has confirmed. Thread-safe.
     *
     * <p>Round-trip measurements start no earlier than this time. Otherwise, they would include the time that a link
     * heartbeat spends waiting for the preceding post.
     */
    public void posted(long nanos) {
        postedNanos = nanos;
    }

    private void processAcknowledgement() {
        mailbox.assertCurrent();
        lastProgressNanos = clock.nanoTime();
        long roundTrip;
        try {
            Acknowledgement ack = Objects.requireNonNull(newest.getAndSet(null));
            roundTrip = counters.acknowledged(ack, lastProgressNanos);
            reportAcknowledged(ack);
        } catch (PeerException invalid) {
            listener.ended(invalid);
            return;
        }
        if (listener instanceof Standby standby) {
            // A short acknowledgement does not identify a link heartbeat, so no delay can be measured.
            if (roundTrip > 0 || !hasFullAcks) {
                standby.roundTrips.accept(roundTrip);
            }
        } else if (roundTrip > 0) {
            Long posted = postedNanos;
            pending.add(new PeerEvent.RoundTrip(
                    type.lane(),
                    posted == null ? roundTrip : Math.max(1, Math.min(roundTrip, lastProgressNanos - posted))));
        }
        listener.changed();
        pending.emit();
    }

    private void reportAcknowledged(Acknowledgement ack) {
        boolean hasRejections = ack.rejected() > rejected;
        rejected = ack.rejected();
        if (hasRejections) {
            pending.add(new InternalEvent.DroppedByPeer(Envelope.NO_GROUP));
        }
        snapshots.reportUpTo(ack.delivered() + ack.rejected(), hasRejections);
    }

    /** Closes the stream if it has timed out, and otherwise schedules a link heartbeat if one is due. */
    void tick(long now, boolean mayTimeOut, boolean isPeerSending) {
        mailbox.assertCurrent();
        // WIRE: etcd's dialect has no acknowledgements. The only sign of a dead reader is a write that does not
        // complete.
        long silence = acknowledged || hasPiece() ? now - lastProgressNanos : 0;
        // The kernel accepts more bytes only once a third of the socket buffer is free, so a slow link can look
        // stalled. Assume that the peer is alive as long as it is still sending.
        boolean isSlowLink = !acknowledged && isPeerSending && silence < STALLED_TIMEOUTS * timeoutNanos;
        if (mayTimeOut && !isSlowLink && silence >= events.health().detector().closeNanos(timeoutNanos)) {
            String reason = acknowledged ? "no acknowledgement" : "write stalled";
            listener.ended(PeerException.unreachable(reason + " for " + silence / 1_000_000 + " ms"));
        } else if (heartbeats.tick(now)) {
            listener.changed();
        }
    }

    /**
     * Closes the stream gracefully: stops accepting messages, writes the buffered frames and ends the body. In the push
     * dialect, the peer then acknowledges the remaining messages and ends its response.
     */
    public void finish() {
        post(this::finishNow);
    }

    void finishNow() {
        mailbox.assertCurrent();
        if (state == State.OPEN) {
            state = State.FINISHING;
            listener.changed();
        }
    }

    boolean isFinishing() {
        return state != State.OPEN;
    }

    /**
     * Ends the body after the last write. Returns true if the peer sends no acknowledgements, in which case the caller
     * does not need to wait for a response.
     */
    boolean endBody() {
        mailbox.assertCurrent();
        if (state == State.FINISHING && acknowledged) {
            sink.end();
        }
        state = State.BODY_ENDED;
        return !acknowledged;
    }

    /**
     * Handles a normal end of the response. The stream is considered lost unless this member has already ended the
     * request body.
     */
    public void responseEnded(Throwable otherwise) {
        post(() -> listener.ended(state == State.BODY_ENDED ? PeerException.gracefulClose() : otherwise));
    }

    /** Closes the stream. Unacknowledged messages are counted as in doubt. Idempotent. */
    public void close(Throwable cause) {
        post(() -> listener.ended(cause));
    }

    /**
     * Finalizes the counters and releases the sink. Called once.
     *
     * @param emit completes the lane's state change, and emits the pending events
     */
    void end(Throwable cause, Runnable emit) {
        mailbox.assertCurrent();
        boolean isFinished = state == State.BODY_ENDED && FailureReason.GRACEFUL_CLOSE.matches(cause);
        state = State.ENDED;
        piece = null;
        frames.discard();
        releaseDequeued();
        if (!isFinished) {
            closeSink(cause);
        }
        snapshots.reportLost(cause);
        if (counters.inDoubt() > 0) {
            pending.add(new PeerEvent.InDoubt(type.lane(), counters.inDoubt()));
        }
        StreamEnd end = isFinished ? StreamEnd.GRACEFUL : StreamEnd.LOST;
        pending.add(new PeerEvent.StreamClosed(type, Direction.OUTBOUND, cause, end));
        emit.run();
        if (isFinished && !acknowledged) {
            // End the body only after the listeners have been notified, because the reader redials immediately.
            sink.end();
        }
    }

    void closeSink(Throwable cause) {
        mailbox.assertCurrent();
        try {
            sink.close(cause);
        } catch (Throwable e) {
            pending.add(new PeerEvent.StreamFailed(type, Direction.OUTBOUND, e));
        }
    }
}
