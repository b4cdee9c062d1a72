package dev.rafthttp.internal.peer.receive;

import dev.rafthttp.Direction;
import dev.rafthttp.Envelope;
import dev.rafthttp.StreamType;
import dev.rafthttp.internal.codec.FrameDecoder;
import dev.rafthttp.internal.codec.FrameLimits;
import dev.rafthttp.internal.codec.MessageDecoder;
import dev.rafthttp.internal.concurrent.Clock;
import dev.rafthttp.internal.concurrent.Invariants;
import dev.rafthttp.internal.concurrent.Mailbox;
import dev.rafthttp.internal.concurrent.Stages;
import dev.rafthttp.internal.config.TransportConfig;
import dev.rafthttp.internal.error.CorruptFrameException;
import dev.rafthttp.internal.error.FailureReason;
import dev.rafthttp.internal.error.FrameTooLargeException;
import dev.rafthttp.internal.error.MemoryLimitException;
import dev.rafthttp.internal.error.PeerException;
import dev.rafthttp.internal.log.Failures;
import dev.rafthttp.internal.log.LogText;
import dev.rafthttp.internal.memory.DecoderMemory;
import dev.rafthttp.internal.node.LocalNode.Attachment;
import dev.rafthttp.internal.peer.context.PeerEnvironment;
import dev.rafthttp.internal.peer.context.PeerEvents;
import dev.rafthttp.internal.protocol.Acknowledgement;
import dev.rafthttp.internal.protocol.Extensions;
import dev.rafthttp.internal.stats.MessageCounter;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.spi.PeerEvent;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/**
 * Decodes one inbound stream and delivers its messages to Raft in order. Corresponds to etcd's {@code streamReader},
 * except that it does not dial.
 *
 * <p>The thread that reads the connection also decodes and delivers the messages, so there is no handoff. This thread
 * never blocks. When it cannot continue, {@link #receive} returns false, and the {@link State} records which event will
 * {@linkplain InboundStream#resume resume} the stream. Opening, closing and timer ticks are handled in the peer's
 * mailbox.
 */
public final class StreamReceiver implements FrameDecoder.FrameSink {
    /**
     * The number of repeated heartbeats to deliver before yielding the thread. A few bytes of input can expand to a
     * very large number of heartbeats.
     */
    private static final int REPEATS_PER_STEP = 16_384;

    /**
     * The minimum data rate, in bytes per second, that a stream must sustain while it holds memory that other streams
     * are waiting for.
     */
    private static final int MIN_CONTENDED_BYTES = 64 << 10;

    /**
     * While other streams are waiting for memory, a stream that holds a reservation must receive enough data to fill it
     * within this time. The limit is shorter for message streams, because heartbeats may be waiting.
     */
    private static final int CONTENDED_SECONDS_MSGAPP = 32;

    private static final int CONTENDED_SECONDS_MESSAGE = 4;

    private static final long SECOND_NANOS = TimeUnit.SECONDS.toNanos(1);

    private enum State {
        /** All input has been consumed. The idle timeout applies only in this state. */
        AWAITING_INPUT,
        DECODING,
        /** Resumed when the lane allows reading and its {@link DeliveryPermit} is free. */
        AWAITING_PERMIT,
        /** Holds the permit. Resumed when Raft has accepted the last message. */
        AWAITING_RAFT,
        /** Resumed when memory is granted, and on every tick. */
        AWAITING_MEMORY,
        /** Resumed immediately on the executor, because the next step is too long for a selector thread. */
        YIELDED
    }

    private final Inbox inbox;
    private final Attachment attachment;
    private final PeerEvents events;
    private final InboundLane lane;
    private final Mailbox mailbox;

    private final Extensions extensions;
    private final InboundStream stream;
    private final Clock clock;
    private final long timeoutNanos;
    private final DecoderMemory.Reservation memory;

    /** Whether a message remains charged to this stream while it waits for Raft. */
    private final boolean retainsMessages;

    private final AtomicReference<@Nullable Throwable> closeCause = new AtomicReference<>();
    private volatile boolean readable;

    /** The stream that must end before this one carries messages; null unless this stream is on standby. */
    private volatile @Nullable StreamReceiver predecessor;

    private volatile @Nullable AcknowledgementWriter acks;

    // Written by the reading thread.
    private volatile State state = State.AWAITING_INPUT;
    private volatile long lastInputNanos;
    private final AtomicLong inputBytes = new AtomicLong();
    private final AtomicLong rejected = new AtomicLong();
    private final AtomicLong linkHeartbeats = new AtomicLong();

    /**
     * Written by the reading thread. While that thread is paused in {@link State#AWAITING_RAFT}, also written by the
     * thread that resumes the stream.
     */
    private final AtomicLong delivered = new AtomicLong();

    // Owned by the reading thread.
    private final MessageCounter received;
    private FrameDecoder decoder;
    private boolean begun;
    private boolean mayDeliver;
    private boolean isOnExecutor;
    private long repeats;
    private @Nullable CompletionStage<Void> unaccepted;

    /** Owned by the mailbox. */
    private Mark inputMark;

    /** A counter value and its timestamp, used as the starting point for measuring a rate. */
    private record Mark(long count, long nanos) {}

    /** @param timeoutNanos the idle timeout of the stream */
    StreamReceiver(
            PeerEnvironment environment,
            Inbox inbox,
            Attachment attachment,
            PeerEvents events,
            InboundLane lane,
            Mailbox mailbox,
            FrameDecoder decoder,
            Extensions extensions,
            InboundStream stream,
            long timeoutNanos) {
        this.inbox = inbox;
        this.attachment = attachment;
        this.events = events;
        this.lane = lane;
        this.mailbox = mailbox;
        this.decoder = decoder;
        this.extensions = extensions;
        this.stream = stream;
        this.clock = environment.scheduler();
        this.timeoutNanos = timeoutNanos;
        this.memory = environment.memory().reserveForStream(lane.type(), stream::resume);
        this.retainsMessages = !environment.hooks().chargesPendingMessages();
        this.received = new MessageCounter(lane.type().lane(), events::received);
        this.lastInputNanos = clock.nanoTime();
        this.inputMark = new Mark(0, lastInputNanos);
    }

    /**
     * Creates the writer that sends this stream's acknowledgements to {@code output}. Call once, before any input is
     * received.
     */
    public AcknowledgementWriter acknowledgeTo(AcknowledgementWriter.Output output, TransportConfig config) {
        AcknowledgementWriter writer = new AcknowledgementWriter(output, this, extensions, config, clock, mailbox);
        acks = writer;
        return writer;
    }

    /**
     * Marks the stream as in use. This also happens automatically when the first input arrives. Called by the reading
     * thread.
     */
    public void begin() {
        if (!begun) {
            begun = true;
            mailbox.execute(() -> lane.begun(this));
        }
    }

    /** Reads only link heartbeats while {@code current} is open. Call before any input is received. */
    void standBy(StreamReceiver current) {
        predecessor = current;
        // The lane marks the stream as in use when it replaces its predecessor.
        begun = true;
    }

    private boolean isOnStandby() {
        StreamReceiver previous = predecessor;
        return previous != null && !previous.isClosed();
    }

    void allowReading() {
        predecessor = null;
        readable = true;
        resume();
    }

    void resume() {
        stream.resume();
    }

    /**
     * Decodes the input and delivers each message as soon as it is complete.
     *
     * @return whether to continue reading. If false, the caller must call this method again after {@link
     *     InboundStream#resume}, passing the remaining input or an empty buffer
     * @throws CorruptFrameException if the input is not a valid frame
     * @throws FrameTooLargeException if a message exceeds the size limit
     * @throws PeerException if the stream is closed
     */
    public boolean receive(ByteBuffer in) {
        // A paused stream is always resumed on the executor.
        isOnExecutor = state != State.AWAITING_INPUT;
        enter(State.DECODING);
        begin();
        failIfClosed();
        // A standby stream needs no permit, so backpressure on its predecessor does not delay its acknowledgements.
        mayDeliver = !isOnStandby();
        if (mayDeliver && (!readable || !lane.permit().tryAcquire(this))) {
            enter(State.AWAITING_PERMIT);
            return false;
        }
        decode(in);
        switch (state) {
            case DECODING -> {
                lastInputNanos = clock.nanoTime();
                enter(State.AWAITING_INPUT);
                return true;
            }
            case AWAITING_RAFT -> awaitRaft();
            case YIELDED -> resume();
            default -> {}
        }
        return false;
    }

    /** Every call of {@link #receive} enters DECODING, and leaves it for the reason why it returns. */
    private void enter(State next) {
        assert (state == State.DECODING) != (next == State.DECODING) || isClosed()
                : Invariants.violation("the " + type().label() + " receiver goes from " + state + " to " + next);
        state = next;
    }

    private void decode(ByteBuffer in) {
        long heartbeats = linkHeartbeats.getPlain();
        try {
            decoder.decode(in, this);
        } catch (CorruptFrameException | FrameTooLargeException e) {
            // Count the messages that preceded the invalid frame.
            received.flush();
            events.emit(new PeerEvent.StreamFailed(type(), Direction.INBOUND, e));
            throw e;
        } finally {
            received.flush();
            if (mayDeliver && state != State.AWAITING_RAFT) {
                lane.permit().release(this);
            }
        }
        inputBytes.setRelease(decoder.offset());
        AcknowledgementWriter writer = acks;
        if (writer != null && linkHeartbeats.getPlain() != heartbeats) {
            writer.signal();
        }
    }

    private void awaitRaft() {
        CompletionStage<Void> stage = Objects.requireNonNull(unaccepted);
        unaccepted = null;
        if (retainsMessages && !inbox.isClosed()) {
            memory.retain();
        } else {
            memory.release();
        }
        stage.whenComplete((accepted, failure) -> {
            if (failure == null) {
                increment(delivered);
            } else {
                close(Failures.cause(failure));
            }
            memory.release();
            lane.permit().release(this);
            resume();
        });
    }

    @Override
    public boolean message(Message message, int encodedBytes) {
        return envelope(new Envelope(events.peer(), Envelope.NO_GROUP, message), encodedBytes);
    }

    @Override
    public boolean envelope(Envelope envelope, int encodedBytes) {
        failIfClosed();
        if (!mayDeliver) {
            throw new CorruptFrameException(decoder.offset(), "message on a standby stream");
        }
        assert equals(lane.permit().holder()) : Invariants.violation("a stream delivers without the lane's permit");
        memory.beginDelivery();
        CompletionStage<Void> stage = inbox.take(attachment, type().lane(), envelope);
        if (stage == null) {
            increment(rejected);
        } else {
            received.add(envelope.message().getType(), encodedBytes);
            if (!Stages.isDone(stage)) {
                unaccepted = stage;
                enter(State.AWAITING_RAFT);
                return false;
            }
            increment(delivered);
        }
        memory.release();
        return encodedBytes > 0 || ++repeats % REPEATS_PER_STEP != 0 || yieldThread();
    }

    @Override
    public void linkHeartbeat() {
        failIfClosed();
        memory.release();
        increment(linkHeartbeats);
    }

    @Override
    public boolean reserve(long totalBytes, int copiedBytes) {
        if (memory.tryReserve(totalBytes, copiedBytes)) {
            return true;
        }
        enter(State.AWAITING_MEMORY);
        return false;
    }

    @Override
    public boolean allowLongStep() {
        return isOnExecutor || yieldThread();
    }

    private boolean yieldThread() {
        enter(State.YIELDED);
        return false;
    }

    /** Increments a counter. No atomic operation is needed, because each counter has only one writer at a time. */
    private static void increment(AtomicLong count) {
        count.setRelease(count.getPlain() + 1);
    }

    /**
     * Sends acknowledgements, retries a denied memory reservation, and closes the stream if it is silent or too slow.
     *
     * @param mayClose false if this process has just resumed from a pause, in which case silence does not indicate a
     *     failure
     */
    void tick(long nowNanos, boolean mayClose) {
        mailbox.assertCurrent();
        AcknowledgementWriter writer = acks;
        if (writer != null) {
            writer.tick(nowNanos);
        }
        State current = state;
        if (current == State.AWAITING_MEMORY) {
            resume();
        }
        long input = inputBytes.get();
        long contended = memory.contendedBytes();
        int seconds = type() == StreamType.MSGAPP ? CONTENDED_SECONDS_MSGAPP : CONTENDED_SECONDS_MESSAGE;
        long minRate = Math.max(MIN_CONTENDED_BYTES, contended / seconds);
        if (current != State.AWAITING_INPUT || contended == 0 || input - inputMark.count >= minRate) {
            inputMark = new Mark(input, nowNanos);
        }
        long silence = silenceNanos(nowNanos);
        if (mayClose && silence >= events.health().detector().closeNanos(timeoutNanos)) {
            close(PeerException.unreachable("no data for " + TimeUnit.NANOSECONDS.toMillis(silence) + " ms"));
        } else if (mayClose
                && nowNanos - inputMark.nanos >= events.health().detector().closeNanos(SECOND_NANOS)) {
            close(new MemoryLimitException("large message arrived too slowly: the transfer rate fell below "
                    + LogText.size(minRate) + "/s while other streams were waiting for memory"));
        }
    }

    /** Returns how long the stream has been waiting for input. */
    long silenceNanos(long nowNanos) {
        return state == State.AWAITING_INPUT ? nowNanos - lastInputNanos : 0;
    }

    /** Returns whether the stream has delivered a frame, and has consumed input within the given time. */
    boolean isAlive(long nowNanos, long withinNanos) {
        return delivered() + linkHeartbeats() > 0 && nowNanos - lastInputNanos < withinNanos;
    }

    /**
     * Verifies that the body ended at a frame boundary.
     *
     * @throws CorruptFrameException if the body ended in the middle of a frame
     */
    public void end() {
        if (!decoder.isAtFrameBoundary()) {
            var truncated = new CorruptFrameException(decoder.offset(), "stream ended in the middle of a frame");
            events.emit(new PeerEvent.StreamFailed(type(), Direction.INBOUND, truncated));
            throw truncated;
        }
    }

    /** Closes the stream. A delivery in progress may complete, but Raft receives no further messages. Thread-safe. */
    public void close(Throwable cause) {
        close(cause, FailureReason.GRACEFUL_CLOSE.matches(cause));
    }

    /**
     * Closes the stream like {@link #close(Throwable)}.
     *
     * @param isGraceful whether the peer ended the stream normally
     */
    public void close(Throwable cause, boolean isGraceful) {
        if (closeCause.compareAndSet(null, cause)) {
            try {
                memory.close();
                decoder.close();
                stream.close(cause);
            } finally {
                mailbox.execute(() -> lane.ended(this, cause, isGraceful));
                // Lets a paused reader notice that the stream is closed.
                resume();
            }
        }
    }

    /** Closes the stream and returns {@code cause}, or returns the earlier cause if the stream was already closed. */
    Throwable closeOrCause(Throwable cause) {
        close(cause);
        return Objects.requireNonNull(closeCause.get());
    }

    /**
     * Releases the memory of the pending message. Called when the peer is closed, because Raft may never accept that
     * message.
     */
    void releaseMemory() {
        memory.release();
    }

    /**
     * Frees the partially decoded frame, because a closed stream may remain reachable for a while. Called by the
     * reading thread.
     */
    void discardInput() {
        if (!decoder.isAtFrameBoundary()) {
            decoder = new MessageDecoder(FrameLimits.DEFAULT);
        }
    }

    Attachment attachment() {
        return attachment;
    }

    boolean isClosed() {
        return closeCause.get() != null;
    }

    void failIfClosed() {
        if (isClosed()) {
            throw PeerException.canceled("the stream has been closed");
        }
    }

    /**
     * Returns the next acknowledgement. It lists the groups whose messages were dropped, and each drop is reported only
     * once.
     */
    Acknowledgement acknowledgement() {
        // Read the heartbeat count first, so that acknowledging a link heartbeat also acknowledges all earlier
        // messages.
        long heartbeats = linkHeartbeats();
        List<Long> dropped = hasDroppedGroups() ? lane.takeDroppedGroups() : List.of();
        return new Acknowledgement(delivered(), rejected(), heartbeats, dropped);
    }

    boolean hasDroppedGroups() {
        return extensions.hasGroups() && !isOnStandby() && lane.hasDroppedGroups();
    }

    /** Returns the number of messages that Raft or a backlog has accepted. */
    public long delivered() {
        return delivered.get();
    }

    /** Returns the number of rejected messages. */
    public long rejected() {
        return rejected.get();
    }

    public long linkHeartbeats() {
        return linkHeartbeats.get();
    }

    public StreamType type() {
        return lane.type();
    }
}
