package dev.rafthttp.internal.peer;

import dev.rafthttp.Envelope;
import dev.rafthttp.StreamType;
import dev.rafthttp.internal.codec.FrameDecoder;
import dev.rafthttp.internal.config.TransportConfig;
import dev.rafthttp.internal.error.CorruptFrameException;
import dev.rafthttp.internal.error.FrameTooLargeException;
import dev.rafthttp.internal.error.MemoryLimitException;
import dev.rafthttp.internal.error.PeerUnreachableException;
import dev.rafthttp.internal.stats.BatchCounter;
import dev.rafthttp.internal.stats.PeerStats;
import dev.rafthttp.internal.util.Clock;
import dev.rafthttp.internal.util.Failures;
import dev.rafthttp.internal.util.Mailbox;
import dev.rafthttp.internal.util.Stages;
import dev.rafthttp.raftpb.Message;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/**
 * Receives one stream from a peer: decodes its bytes and gives the messages to Raft in order; etcd's
 * {@code streamReader}, without the dialling.
 *
 * <p>The decoder belongs to the thread that reads the connection, one at a time, so that a message reaches Raft without a hand-over. The opening and the end of the stream are events of the peer's mailbox. While Raft holds a message that it has not taken yet, {@link #receive} takes no
 * more bytes, and the caller does not read the connection. No thread blocks.
 *
 * <p>All streams of a lane share one {@link DeliveryPermit}. When a new stream replaces an old one, it waits until Raft has taken
 * the old stream's last message. So the lane's messages stay in order.
 */
public final class StreamReceiver implements FrameDecoder.FrameSink {
    /**
     * How many link heartbeats may come within a second. A peer sends a few per second, and this receiver must respond
     * to each. A flood of them costs a core. HTTP/2 servers limit pings for the same reason (CVE-2019-9512). When a
     * connection that hung goes on, those of an hour may come at once.
     */
    private static final int MOST_LINK_HEARTBEATS = 10_000;

    /** After so many repeated heartbeats the thread is given up, because a few bytes can repeat any number. */
    private static final int REPEATS_PER_TURN = 16_384;

    private final Inbox inbox;
    private final PeerStats stats;
    private final InboundLane lane;
    private final Mailbox mailbox;
    private final StreamType type;
    private final FrameDecoder decoder;
    private final Extensions extensions;
    private final InboundStream stream;
    private final DeliveryPermit permit;

    private final Clock clock;
    private final long maxSilenceNanos;
    private final AtomicReference<@Nullable Throwable> closeCause = new AtomicReference<>();

    /** Set when the mailbox has closed the stream before this one, and the coupler lets this one be read. */
    private volatile boolean readable;

    /** Null if the stream has no return path. */
    private volatile @Nullable AckWriter acks;

    // These belong to the reading thread.

    private final BatchCounter received;

    private boolean begun;

    /** Whether the decoder has been stopped, and must be called again at once. */
    private boolean hasYielded;

    private long repeats;

    /** How many link heartbeats had come when they were last compared with the clock, and when that was. */
    private long checkedHeartbeats;

    private long checkedNanos;

    /** Completed when Raft has taken the last message; null if Raft has taken it. */
    private @Nullable CompletionStage<Void> pending;

    /** Whether Raft still holds the last message. Until it has taken it, this stream keeps the permit. */
    private volatile boolean held;

    // A stream counts as silent while it waits for bytes, not while Raft takes messages.
    private volatile boolean receiving;
    private volatile long waitingSinceNanos;

    // Written by the reading thread or, while that does not read, by the thread that completes what Raft held. Any
    // thread may read them.
    private final AtomicLong delivered = new AtomicLong();
    private final AtomicLong refused = new AtomicLong();
    private final AtomicLong linkHeartbeats = new AtomicLong();

    /** @param maxSilenceNanos how long the stream may bring no byte before it is closed */
    StreamReceiver(
            Inbox inbox,
            PeerStats stats,
            InboundLane lane,
            Mailbox mailbox,
            FrameDecoder decoder,
            Extensions extensions,
            InboundStream stream,
            Clock clock,
            long maxSilenceNanos) {
        this.inbox = inbox;
        this.stats = stats;
        this.lane = lane;
        this.mailbox = mailbox;
        this.type = lane.type();
        this.decoder = decoder;
        this.extensions = extensions;
        this.stream = stream;
        this.permit = lane.permit();
        this.received = new BatchCounter(type.lane(), stats::received);
        this.clock = clock;
        this.maxSilenceNanos = maxSilenceNanos;
        this.waitingSinceNanos = clock.nanoTime();
        this.checkedNanos = waitingSinceNanos;
    }

    /**
     * Takes the next bytes of the stream, and gives the messages that they complete to Raft. Stops when Raft holds a
     * message.
     *
     * @return true if all bytes were taken. If false, the caller must not read on. After {@link InboundStream#resume}
     *     it offers the remaining bytes of {@code in} again
     * @throws CorruptFrameException if the bytes are not frames
     * @throws FrameTooLargeException if a frame is above the limit, or would be after it is decoded
     * @throws MemoryLimitException if there is no memory for the frame beside everything else that is being received
     * @throws PeerUnreachableException if the stream has been closed
     */
    public boolean receive(ByteBuffer in) {
        receiving = true;
        begin();
        failIfClosed();
        hasYielded = false;
        if (!readable || held || !permit.take(this)) {
            return false;
        }
        long heartbeats = linkHeartbeats.getPlain();
        try {
            decode(in);
        } finally {
            received.enter();
            if (pending == null) {
                permit.giveBack();
            }
        }
        AckWriter writer = acks;
        if (writer != null && linkHeartbeats.getPlain() != heartbeats) {
            writer.signal();
        }
        if (pending != null) {
            hold(pending);
            return false;
        }
        if (hasYielded || decoder.hasYielded()) {
            resume();
            return false;
        }
        waitingSinceNanos = clock.nanoTime();
        receiving = false;
        return true;
    }

    void allowReading() {
        readable = true;
        resume();
    }

    /**
     * Gives the stream a return path. Call once, before the first bytes.
     *
     * @param output the body of the response.
     */
    public AckWriter acknowledgeTo(AckWriter.Output output, TransportConfig config) {
        AckWriter writer = new AckWriter(output, this, extensions, config, clock, mailbox);
        acks = writer;
        return writer;
    }

    /** As {@link FrameDecoder#dueBytes}, for the next call of {@link #receive}. Called by the reading thread. */
    public int dueBytes(int arriving) {
        return hasYielded ? Integer.MAX_VALUE : decoder.dueBytes(arriving);
    }

    private void decode(ByteBuffer in) {
        try {
            decoder.decode(in, this);
        } catch (CorruptFrameException | FrameTooLargeException e) {
            stats.corrupt(type);
            throw e;
        }
    }

    /** Waits until Raft has taken the last message. */
    private void hold(CompletionStage<Void> stage) {
        pending = null;
        held = true;
        stage.whenComplete((taken, failure) -> release(failure));
    }

    /**
     * Raft has taken the last message, or failed in a way that must end the stream. Any thread, while nothing is read.
     */
    private void release(@Nullable Throwable failure) {
        if (failure == null) {
            increment(delivered);
        }
        held = false;
        permit.giveBack();
        if (failure == null) {
            resume();
        } else {
            close(Failures.cause(failure));
        }
    }

    /** Lets the reader offer the remaining bytes again. Any thread. Does not block. */
    void resume() {
        stream.resume();
    }

    /**
     * Whether the stream has brought a message or a link heartbeat, and has not been silent for this long since. While
     * Raft holds a message, the connection is not read, so the stream soon no longer counts as alive.
     */
    boolean isAlive(long nowNanos, long silenceNanos) {
        return delivered() + linkHeartbeats() > 0 && nowNanos - waitingSinceNanos < silenceNanos;
    }

    /** Acknowledges, and closes the stream if nothing has come for too long. */
    void tick(long nowNanos, boolean mayCut) {
        AckWriter writer = acks;
        if (writer != null) {
            writer.tick(nowNanos);
        }
        long silence = silenceNanos(nowNanos);
        if (mayCut && silence >= stats.detector().closeNanos(maxSilenceNanos)) {
            close(new PeerUnreachableException("no byte for " + silence / 1_000_000 + " ms"));
        }
    }

    /** For how long the stream has been ready to read, and has brought nothing. */
    long silenceNanos(long nowNanos) {
        return receiving ? 0 : nowNanos - waitingSinceNanos;
    }

    /** Announces that the stream is in use, if its first byte has not done so. Called by the thread that will read. */
    public void begin() {
        if (!begun) {
            begun = true;
            mailbox.execute(() -> lane.begun(this));
        }
    }

    /**
     * The peer has ended its body.
     *
     * @throws CorruptFrameException if the body ended within a frame
     */
    public void end() {
        if (!decoder.isAtFrameBoundary()) {
            stats.corrupt(type);
            throw new CorruptFrameException(decoder.offset(), "the stream ends within a frame");
        }
    }

    /** Closes the stream. Raft is given no more messages, except one that it is just taking. Any thread. */
    public void close(Throwable cause) {
        if (closeCause.compareAndSet(null, cause)) {
            try {
                decoder.close();
                stream.close(cause);
            } finally {
                mailbox.execute(() -> lane.ended(this, cause));
                // A reader that waits for Raft now finds that the stream is closed.
                resume();
            }
        }
    }

    /** Closes the stream, and returns the cause with which it was closed first. */
    Throwable closeOrCause(Throwable cause) {
        close(cause);
        return Objects.requireNonNull(closeCause.get());
    }

    boolean isClosed() {
        return closeCause.get() != null;
    }

    /** How many messages of this stream Raft has taken, or have been passed to a backlog. */
    public long delivered() {
        return delivered.get();
    }

    /** How many messages of this stream have been dropped instead. */
    public long refused() {
        return refused.get();
    }

    /** Makes the next acknowledgement. No later one repeats the groups that it lists. */
    Acknowledgement acknowledgement() {
        // Heartbeats before messages: the response to a heartbeat counts at least the messages that came before it.
        long heartbeats = linkHeartbeats();
        List<Long> dropped = extensions.hasGroups() ? lane.takeDroppedGroups() : List.of();
        return new Acknowledgement(delivered(), refused(), heartbeats, dropped);
    }

    /** Whether the next acknowledgement would list a group. */
    boolean hasDroppedGroups() {
        return extensions.hasGroups() && lane.hasDroppedGroups();
    }

    /** How many link heartbeats this stream has brought. */
    public long linkHeartbeats() {
        return linkHeartbeats.get();
    }

    /** What the stream carries. */
    public StreamType type() {
        return type;
    }

    @Override
    public boolean message(Message message, int encodedBytes) {
        return envelope(new Envelope(inbox.peer(), Envelope.NO_GROUP, message), encodedBytes);
    }

    @Override
    public boolean envelope(Envelope envelope, int encodedBytes) {
        failIfClosed();
        CompletionStage<Void> taken = inbox.take(type.lane(), envelope);
        if (taken == null) {
            increment(refused);
        } else {
            received.add(envelope.message().getType(), encodedBytes);
            if (!Stages.isDone(taken)) {
                pending = taken;
                return false;
            }
            increment(delivered);
        }
        hasYielded = encodedBytes == 0 && ++repeats % REPEATS_PER_TURN == 0;
        return !hasYielded;
    }

    @Override
    public void linkHeartbeat() {
        failIfClosed();
        increment(linkHeartbeats);
        if (linkHeartbeats.getPlain() - checkedHeartbeats > MOST_LINK_HEARTBEATS) {
            checkRate();
        }
    }

    private void checkRate() {
        long now = clock.nanoTime();
        long nanos = now - checkedNanos;
        if (nanos < TimeUnit.SECONDS.toNanos(1)) {
            throw new CorruptFrameException(
                    decoder.offset(),
                    "more than " + MOST_LINK_HEARTBEATS + " link heartbeats within " + nanos / 1_000_000
                            + " ms: expected at most as many in a second");
        }
        checkedHeartbeats = linkHeartbeats.getPlain();
        checkedNanos = now;
    }

    /** Without an atomic operation, since there is one writer at a time. */
    private static void increment(AtomicLong count) {
        count.setRelease(count.getPlain() + 1);
    }

    void failIfClosed() {
        if (isClosed()) {
            throw new PeerUnreachableException("the stream has been closed");
        }
    }
}
