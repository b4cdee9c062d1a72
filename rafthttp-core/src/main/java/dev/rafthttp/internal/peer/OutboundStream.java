package dev.rafthttp.internal.peer;

import dev.rafthttp.DropReason;
import dev.rafthttp.Envelope;
import dev.rafthttp.StreamType;
import dev.rafthttp.internal.codec.FrameBuffer;
import dev.rafthttp.internal.codec.FrameEncoder;
import dev.rafthttp.internal.codec.GroupEncoder;
import dev.rafthttp.internal.config.TransportConfig;
import dev.rafthttp.internal.error.PeerUnreachableException;
import dev.rafthttp.internal.error.Reopening;
import dev.rafthttp.internal.queue.MessageQueue;
import dev.rafthttp.internal.queue.QueuedMessage;
import dev.rafthttp.internal.stats.BatchCounter;
import dev.rafthttp.internal.stats.PeerStats;
import dev.rafthttp.internal.util.Clock;
import dev.rafthttp.internal.util.Failures;
import dev.rafthttp.internal.util.Mailbox;
import dev.rafthttp.internal.util.Yielder;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.raftpb.MessageType;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Objects;
import java.util.Queue;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * One stream that this member writes, from when it opens until it closes; etcd's {@code outgoingConn}. It has the stream's sink and
 * encoder, the batch that is being written, and what the other end has acknowledged.
 *
 * <p>Any thread may call the public methods, which post events. All others are called in the lane's mailbox, which owns the state.
 * Events that come after the end of the stream do nothing.
 */
public final class OutboundStream {

    /** WIRE: a reader takes a silent stream for dead after some time. etcd writes three link heartbeats within that time. */
    private static final int HEARTBEATS_PER_READ_TIMEOUT = 3;

    /** In etcd's dialect, how many timeouts a write may take while the peer is heard on its own streams. */
    private static final int STALLED_TIMEOUTS = 12;

    /** The stream's lane. Called in the mailbox, while the stream is attached. */
    interface Listener {

        /** The operating system has the piece. */
        void written(long nowNanos);

        /** There may be something to write, or fewer messages are under way. */
        void changed();

        /** The stream has to be {@linkplain #end ended}. */
        void ended(Throwable cause);

        /** The other end has dropped messages of these groups. Unlike the others, called on any thread. */
        void droppedByPeer(List<Long> groups);
    }

    private final Listener listener;
    private final Mailbox mailbox;
    private final StreamType type;
    private final PeerStats stats;
    private final Clock clock;
    private final StreamSink sink;
    private final FrameEncoder encoder;
    private final boolean acknowledged;
    private final long heartbeatNanos;
    private final long idleHeartbeatNanos;
    private final long idleAllowanceNanos;

    /** For how long after a message another one is expected, with which a link heartbeat can share its packet. 0 unless quiet. */
    private final long rideNanos;

    private final long timeoutNanos;
    /** Null if the stream carries no groups. */
    private final @Nullable GroupEncoder groups;

    /** The MsgSnap of groups that the other end has not acknowledged, in order. */
    private final Queue<UnreadSnapshot> snapshots = new ArrayDeque<>();

    /** The largest message that the other end accepts. */
    private final int peerMaxBytes;

    private final StreamCounters counters;
    private final BatchCounter sent;
    private final FrameBuffer batch = new FrameBuffer();
    private final Yielder yielder = new Yielder();
    private final Completion completion = new Completion();

    /** Acknowledgements are cumulative, so only the newest waits for the mailbox. */
    private final AtomicReference<@Nullable Acknowledgement> newest = new AtomicReference<>();

    /** When the last batch that the other end has responded to was posted; null on a stream that is not in batches. */
    private volatile @Nullable Long postedNanos;

    /** @param number how many messages the stream had with this one */
    private record UnreadSnapshot(Envelope envelope, long number) {}

    private enum State {
        NEW,
        OPEN,
        /** It takes no more messages. */
        FINISHING,
        /** All is written, and the other end has yet to end its response. */
        BODY_ENDED,
        ENDED
    }

    private State state = State.NEW;

    /** The piece of the batch that is being written, or is next; null if the batch has been written. */
    private @Nullable ByteBuffer piece;

    /** Keeps the batch charged to the memory budget until it is written. */
    private MessageQueue.@Nullable Batch dequeued;

    private final Consumer<Throwable> abort = this::close;
    private int batchMessages;

    /** How many messages the other end has rejected so far. */
    private long rejected;

    private long batchStartNanos;
    private boolean heartbeatDue;
    private long lastHeartbeatNanos;
    /** Also true at first, because the reader takes the stream for open only when it has brought something. */
    private boolean hasSentSinceHeartbeat = true;

    /** When the last acknowledgement came; without acknowledgements, when the last write began. */
    private long lastProgressNanos;

    /** @param acknowledged whether the other end sends acknowledgements. If it does, silence means that it is dead */
    OutboundStream(
            Listener listener,
            Mailbox mailbox,
            StreamType type,
            PeerStats stats,
            TransportConfig config,
            Clock clock,
            StreamSink sink,
            FrameEncoder encoder,
            boolean acknowledged,
            Extensions extensions,
            StreamLimits limits) {
        this.listener = listener;
        this.mailbox = mailbox;
        this.type = type;
        this.stats = stats;
        this.clock = clock;
        this.sink = sink;
        this.encoder = encoder;
        this.acknowledged = acknowledged;
        this.timeoutNanos = (acknowledged
                        ? config.timers().streamTimeout()
                        : config.timers().readTimeout())
                .toNanos();
        this.heartbeatNanos = acknowledged
                ? config.timers().linkHeartbeatInterval().toNanos()
                : timeoutNanos / HEARTBEATS_PER_READ_TIMEOUT;
        this.idleHeartbeatNanos = extensions.idleNanos(type, Duration.ofNanos(heartbeatNanos));
        // Under backpressure no link heartbeat is read, and only the reader's timer acknowledges.
        Duration ackIdle = config.timers().ackIdleInterval();
        this.idleAllowanceNanos =
                Math.max(idleHeartbeatNanos - heartbeatNanos, extensions.idleNanos(type, ackIdle) - ackIdle.toNanos());
        this.rideNanos = extensions.isQuiet() ? heartbeatNanos / 2 : 0;
        this.counters = new StreamCounters(stats, type.lane(), acknowledged);
        this.sent = new BatchCounter(type.lane(), stats::sent);
        this.groups = extensions.hasGroups() ? new GroupEncoder(encoder, limits.groupSlots()) : null;
        this.peerMaxBytes = limits.maxMessageBytes();
    }

    /** The stream is attached from now on. Its time limits begin now. */
    void opened() {
        state = State.OPEN;
        lastProgressNanos = clock.nanoTime();
        lastHeartbeatNanos = lastProgressNanos;
        batchStartNanos = lastProgressNanos - rideNanos;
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

    // Writing.

    boolean hasPiece() {
        return piece != null;
    }

    /** Encodes the next batch: messages that are queued, and a link heartbeat if one is due.  */
    void fill(MessageQueue queue) {
        try {
            take(queue);
            if (groups != null) {
                groups.flush(batch);
            }
        } finally {
            // This includes a message whose encoding failed: it has left the queue, and is in doubt.
            sent.enter();
            counters.sent(batchMessages);
        }
        if (heartbeatDue) {
            heartbeatDue = false;
            hasSentSinceHeartbeat = batchMessages > 0;
            encoder.encodeLinkHeartbeat(batch);
            counters.linkHeartbeatSent(clock.nanoTime());
        }
        piece = batch.next();
        if (piece == null) {
            releaseDequeued();
        }
    }

    private void take(MessageQueue queue) {
        dequeued = queue.poll(FrameBuffer.BATCH_BYTES, true, abort);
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
            // Nonempty only if the encoder has failed.
            messages.subList(next, messages.size()).forEach(lost -> drop(lost.envelope(), DropReason.STREAM_LOST));
        }
    }

    /** Applies the stream's limits, which were unknown if the message was queued before the stream opened. */
    private void encodeOrDrop(QueuedMessage message) {
        Envelope envelope = message.envelope();
        if (groups == null && envelope.group() != Envelope.NO_GROUP) {
            drop(envelope, DropReason.GROUPS_UNSUPPORTED);
        } else if (message.size() > peerMaxBytes) {
            stats.tooLarge(type.lane(), envelope, peerMaxBytes, true);
        } else {
            encode(envelope);
        }
    }

    private void drop(Envelope envelope, DropReason reason) {
        stats.dropped(type.lane(), envelope.group(), envelope.message(), reason);
    }

    private void releaseDequeued() {
        MessageQueue.Batch written = dequeued;
        dequeued = null;
        if (written != null) {
            written.release();
        }
    }

    private void encode(Envelope envelope) {
        Message message = envelope.message();
        if (batchMessages++ == 0) {
            batchStartNanos = clock.nanoTime();
            hasSentSinceHeartbeat = true;
        }
        if (message.getType() == MessageType.MsgSnap) {
            snapshots.add(new UnreadSnapshot(envelope, counters.sent() + batchMessages));
        }
        long before = batch.size();
        try {
            if (envelope.group() == Envelope.NO_GROUP) {
                encoder.encode(message, batch);
            } else {
                Objects.requireNonNull(groups).encode(envelope.group(), message, batch);
            }
        } finally {
            sent.add(message.getType(), batch.size() - before);
        }
    }

    void writePiece() {
        ByteBuffer next = Objects.requireNonNull(piece);
        if (!acknowledged) {
            lastProgressNanos = clock.nanoTime();
        }
        yielder.before(next.remaining());
        sink.write(next, completion);
    }

    private final class Completion implements StreamSink.WriteCompletion {

        private final Runnable written = OutboundStream.this::written;

        /** If the write has not completed at once, this is a selector's thread, for which other connections wait. */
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
        if (!isAttached()) {
            return;
        }
        long now = clock.nanoTime();
        piece = batch.next();
        if (piece == null) {
            counters.written(batchMessages);
            batchMessages = 0;
            batch.clear();
            releaseDequeued();
        }
        listener.written(now);
    }

    /** How many messages the stream still has to bring to the other end. */
    long underWay() {
        return counters.underWay();
    }

    // What is known of the other end.

    /** When the other end has last shown that it is alive; only meaningful if it sends acknowledgements. */
    long lastProgressNanos() {
        return lastProgressNanos;
    }

    /** How much longer than usual the other end may be silent, because link heartbeats and acknowledgements back off. */
    long idleAllowanceNanos() {
        return idleAllowanceNanos;
    }

    /** Takes an acknowledgement of the other end. An impossible one closes the stream. */
    public void acknowledged(Acknowledgement ack) {
        if (!ack.droppedGroups().isEmpty()) {
            listener.droppedByPeer(ack.droppedGroups());
        }
        if (newest.getAndSet(ack) == null) {
            post(this::takeAcknowledgement);
        }
    }

    /**
     * Round trips begin at this time at the earliest. A link heartbeat waits for the post before it, for anything from no time to a
     * whole round trip, which would make a long and steady link look slow. Any thread.
     */
    void posted(long nanos) {
        postedNanos = nanos;
    }

    private void takeAcknowledgement() {
        lastProgressNanos = clock.nanoTime();
        long roundTrip;
        try {
            Acknowledgement ack = Objects.requireNonNull(newest.getAndSet(null));
            roundTrip = counters.acknowledged(ack, lastProgressNanos);
            reportAcknowledged(ack);
        } catch (PeerUnreachableException impossible) {
            listener.ended(impossible);
            return;
        }
        if (roundTrip > 0) {
            Long posted = postedNanos;
            stats.roundTrip(
                    type, posted == null ? roundTrip : Math.max(1, Math.min(roundTrip, lastProgressNanos - posted)));
        }
        listener.changed();
    }

    /** An acknowledgement does not say which messages were rejected, so any snapshot that it covers may be one. */
    private void reportAcknowledged(Acknowledgement ack) {
        boolean hasRejections = ack.refused() > rejected;
        rejected = ack.refused();
        if (hasRejections) {
            stats.rejectedByPeer();
        }
        while (!snapshots.isEmpty() && snapshots.element().number <= ack.delivered() + ack.refused()) {
            Envelope snapshot = snapshots.remove().envelope;
            if (hasRejections) {
                stats.snapshotFailed(snapshot.group(), snapshot.message(), "the peer rejected messages on its stream");
            } else {
                stats.snapshotDelivered(snapshot.group(), snapshot.message());
            }
        }
    }

    /** Closes the stream if it is silent. A link heartbeat is due also while messages flow, because its round trip is measured. */
    void tick(long now, boolean mayCut, boolean isPeerHeard) {
        // WIRE: etcd's dialect has no acknowledgements. The only sign of a dead reader is a write that does not
        // complete.
        long silence = acknowledged || hasPiece() ? now - lastProgressNanos : 0;
        // The kernel takes bytes only when a third of its buffer is free, so a slow link looks stalled. A peer that
        // still sends is alive.
        boolean isSlowLink = !acknowledged && isPeerHeard && silence < STALLED_TIMEOUTS * timeoutNanos;
        if (mayCut && !isSlowLink && silence >= stats.detector().closeNanos(timeoutNanos)) {
            String sign = acknowledged ? "no acknowledgement" : "a write has been under way";
            listener.ended(new PeerUnreachableException(sign + " for " + silence / 1_000_000 + " ms"));
        } else if (heartbeatDue) {
            listener.changed();
        } else if (now - lastHeartbeatNanos >= (hasSentSinceHeartbeat ? heartbeatNanos : idleHeartbeatNanos)) {
            lastHeartbeatNanos = now;
            heartbeatDue = true;
            // While messages flow, it waits for the next one, but only until the next tick.
            if (!hasSentSinceHeartbeat || rideNanos == 0 || now - batchStartNanos >= rideNanos) {
                listener.changed();
            }
        }
    }

    // Ending.

    /**
     * Lets the stream take no more messages. When all that it has taken is written, its body ends. The other end then reads the
     * rest. In the push dialect it acknowledges that, and ends its response.
     */
    public void finish() {
        post(this::finishNow);
    }

    void finishNow() {
        if (state == State.OPEN) {
            state = State.FINISHING;
            listener.changed();
        }
    }

    boolean isFinishing() {
        return state != State.OPEN;
    }

    /** All that the stream has taken is written. Returns true if it is over, because there is no response to wait for. */
    boolean endBody() {
        if (state == State.FINISHING && acknowledged) {
            sink.end();
        }
        state = State.BODY_ENDED;
        return !acknowledged;
    }

    /** The other end has ended its response properly. Unless this member had finished the stream, it is lost. */
    public void responseEnded(Throwable otherwise) {
        post(() -> listener.ended(state == State.BODY_ENDED ? new Reopening() : otherwise));
    }

    /** Closes the stream. Messages that were written and not acknowledged are in doubt. Any number of times. */
    public void close(Throwable cause) {
        post(() -> listener.ended(cause));
    }

    /** Settles the counts, and lets go of the sink. Called once. */
    void end(Throwable cause) {
        boolean isFinished = state == State.BODY_ENDED && cause instanceof Reopening;
        state = State.ENDED;
        piece = null;
        batch.discard();
        releaseDequeued();
        if (!isFinished) {
            closeSink(cause);
        }
        snapshots.forEach(unread ->
                stats.snapshotFailed(unread.envelope.group(), unread.envelope.message(), Failures.brief(cause)));
        stats.inDoubt(type.lane(), counters.inDoubt());
        if (!isFinished) {
            stats.detached(type, cause);
            return;
        }
        stats.finished(type, cause);
        if (!acknowledged) {
            // Only after the listeners know it, because the reader asks for the next stream at once.
            sink.end();
        }
    }

    void closeSink(Throwable cause) {
        try {
            sink.close(cause);
        } catch (RuntimeException | Error e) {
            stats.failed(type, e);
        }
    }
}
