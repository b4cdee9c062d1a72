package dev.rafthttp.internal.peer;

import dev.rafthttp.Dialect;
import dev.rafthttp.Direction;
import dev.rafthttp.DropReason;
import dev.rafthttp.Envelope;
import dev.rafthttp.Lane;
import dev.rafthttp.StreamType;
import dev.rafthttp.internal.codec.FrameEncoder;
import dev.rafthttp.internal.concurrent.Mailbox;
import dev.rafthttp.internal.concurrent.Stages;
import dev.rafthttp.internal.health.RestartDetector;
import dev.rafthttp.internal.node.LocalNode.Attachment;
import dev.rafthttp.internal.peer.context.PeerEnvironment;
import dev.rafthttp.internal.peer.context.PeerEvents;
import dev.rafthttp.internal.peer.context.StreamCodecs;
import dev.rafthttp.internal.peer.context.StreamSink;
import dev.rafthttp.internal.peer.dial.DialedStream;
import dev.rafthttp.internal.peer.receive.BatchReceiver;
import dev.rafthttp.internal.peer.receive.InboundLane;
import dev.rafthttp.internal.peer.receive.InboundStream;
import dev.rafthttp.internal.peer.receive.Inbox;
import dev.rafthttp.internal.peer.receive.RequestId;
import dev.rafthttp.internal.peer.receive.StreamReceiver;
import dev.rafthttp.internal.peer.send.BlockSink;
import dev.rafthttp.internal.peer.send.OutboundStream;
import dev.rafthttp.internal.peer.send.StreamWriter;
import dev.rafthttp.internal.protocol.Extensions;
import dev.rafthttp.internal.protocol.Incarnation;
import dev.rafthttp.internal.protocol.StreamLimits;
import dev.rafthttp.internal.stats.PeerStats;
import dev.rafthttp.spi.Compression;
import java.time.Duration;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Connects streams to the lanes of one {@link Peer}, with the codec and the limits that both members have agreed on. An
 * outbound stream is <em>attached</em> and an inbound stream is <em>accepted</em>, whichever member dialed it.
 *
 * <p>Thread-safe. No method blocks.
 */
public final class PeerStreams {
    private final PeerEnvironment environment;
    private final Dialect dialect;
    private final PeerEvents events;
    private final Mailbox mailbox;

    private final StreamWriter msgApp;
    private final StreamWriter message;
    private final Consumer<@Nullable Incarnation> onReader;

    private final Inbox inbox;
    private final InboundLane inboundMsgApp;
    private final InboundLane inboundMessage;

    private final AtomicReference<@Nullable StreamLimits> ownLimits = new AtomicReference<>();
    private volatile StreamLimits peerLimits = StreamLimits.UNSTATED;
    private volatile int outboundLimit;

    /** @param onReader receives the incarnation that has requested an outbound stream */
    PeerStreams(
            PeerEnvironment environment,
            Dialect dialect,
            PeerEvents events,
            Mailbox mailbox,
            StreamWriter msgApp,
            StreamWriter message,
            Consumer<@Nullable Incarnation> onReader,
            RestartDetector restarts) {
        this.environment = environment;
        this.dialect = dialect;
        this.events = events;
        this.mailbox = mailbox;
        this.msgApp = msgApp;
        this.message = message;
        this.onReader = onReader;
        this.inbox = new Inbox(events.peer(), environment, events, restarts, this::backlogFull);
        events.health().onDown(inbox::reportDown);
        this.inboundMsgApp = new InboundLane(StreamType.MSGAPP, environment, mailbox, inbox, events, this::ownLimits);
        this.inboundMessage = new InboundLane(StreamType.MESSAGE, environment, mailbox, inbox, events, this::ownLimits);
    }

    /**
     * Returns the limits for inbound streams. The limits depend on the number of peers, so they are computed on first
     * use, after the other peers have been added.
     */
    public StreamLimits ownLimits() {
        return Objects.requireNonNull(
                ownLimits.updateAndGet(fixed -> fixed == null ? StreamLimits.of(environment.config()) : fixed));
    }

    /** Sets the peer's limits for streams that are attached from now on. */
    public void limitsAnnounced(StreamLimits limits) {
        peerLimits = limits;
    }

    /**
     * Returns the peer's message size limit on the last outbound stream: 0 until one has been attached, and {@link
     * Integer#MAX_VALUE} if the peer has stated none.
     */
    public int outboundLimit() {
        return outboundLimit;
    }

    /**
     * Attaches an outbound stream without extensions, replacing the lane's current one.
     *
     * @param acknowledged whether the peer sends acknowledgements. If so, the stream fails when they stop arriving
     */
    public OutboundStream attach(StreamType type, StreamSink sink, boolean acknowledged) {
        // A restarted peer may request its streams before it has responded to anything.
        onReader.accept(sink.reader());
        return attach(type, sink, acknowledged, Extensions.NONE, null);
    }

    /**
     * Attaches an outbound push stream, replacing the lane's current one.
     *
     * @param dial if not null, the stream is on standby until its {@link DialedStream.Listener#handover}
     */
    public OutboundStream attach(
            StreamType type, StreamSink sink, Extensions extensions, DialedStream.@Nullable Listener dial) {
        return attach(type, sink, true, extensions, dial);
    }

    private OutboundStream attach(
            StreamType type,
            StreamSink sink,
            boolean acknowledged,
            Extensions extensions,
            DialedStream.@Nullable Listener dial) {
        PeerStats stats = events.stats();
        StreamSink wrapped =
                extensions.hasBlocks() ? new BlockSink(sink, extensions, environment, stats, type.lane()) : sink;
        StreamLimits limits = new StreamLimits(
                peerLimits.maxMessageBytes(),
                Math.min(peerLimits.groupSlots(), ownLimits().groupSlots()));
        FrameEncoder encoder = StreamCodecs.encoder(environment.config(), events.peer(), type, limits);
        OutboundStream stream = writer(type).newStream(wrapped, encoder, acknowledged, extensions, limits);
        Runnable attach = () -> {
            outboundLimit = limits.maxMessageBytes();
            stats.batched(type, sink.isBatched());
            stats.negotiated(
                    type.lane(),
                    extensions.hasChecksums(),
                    extensions.compression().map(Compression::name));
            writer(type).attach(stream);
        };
        if (dial == null || Stages.isDone(dial.handover())) {
            attach.run();
        } else {
            writer(type).standBy(stream, dial::acknowledged);
            CompletionStage<Void> handover = dial.handover();
            handover.thenRun(attach);
        }
        return stream;
    }

    /** Accepts an inbound stream that has neither a sequence number nor extensions. */
    public StreamReceiver accept(StreamType type, Attachment attachment, InboundStream stream, Duration timeout) {
        return accept(type, attachment, stream, timeout, null, Extensions.NONE);
    }

    /** Accepts an inbound stream, replacing the lane's current one. See {@link InboundLane#accept}. */
    public StreamReceiver accept(
            StreamType type,
            Attachment attachment,
            InboundStream stream,
            Duration timeout,
            @Nullable RequestId dial,
            Extensions extensions) {
        return inbound(type).accept(attachment, stream, timeout, dial, extensions);
    }

    /** Accepts an inbound stream that arrives as a series of posts, which refer to it by {@code id}. */
    public BatchReceiver acceptBatches(
            StreamType type, Attachment attachment, String id, @Nullable RequestId dial, Extensions extensions) {
        return inbound(type).acceptBatches(attachment, id, dial, extensions);
    }

    /** Finds a stream that {@link #acceptBatches} has accepted. */
    public Optional<BatchReceiver> batches(StreamType type, String id) {
        return inbound(type).batches(id);
    }

    /** Returns whether a lane has an outbound stream. */
    public boolean isAttached(StreamType type) {
        return writer(type).isAttached();
    }

    /** Returns whether a lane has an inbound stream. */
    public boolean isReceiving(StreamType type) {
        return inbound(type).isOpen();
    }

    public boolean hasStreamDialedByPeer(StreamType type) {
        return dialect == Dialect.PUSH ? isReceiving(type) : isAttached(type);
    }

    /**
     * Records that a received group message was dropped because the backlog was full. The inbound lane reports the drop
     * to the peer.
     */
    public void backlogFull(Envelope envelope) {
        Lane lane = Lane.inGroup(envelope.message().getType());
        (lane == Lane.MSGAPP ? inboundMsgApp : inboundMessage).groupDropped(envelope.group());
        events.droppedReceived(lane, envelope, DropReason.BACKLOG_FULL);
    }

    /** Closes a lane's stream in one direction, if there is one. */
    public void closeStream(StreamType type, Direction direction, Throwable cause) {
        if (direction == Direction.OUTBOUND) {
            writer(type).detach(cause);
        } else {
            mailbox.execute(() -> inbound(type).closeStream(cause));
        }
    }

    /** Closes the inbound streams and discards the backlog, if their Raft node has detached. */
    public void nodeReplaced() {
        inbox.discardStaleBacklog();
        inboundMsgApp.closeIfStale();
        inboundMessage.closeIfStale();
    }

    /** Returns whether the peer has dialed a message stream that has delivered anything recently. */
    boolean isPeerPushing() {
        return dialect == Dialect.PUSH && inboundMessage.isAlive();
    }

    StreamLimits peerLimits() {
        return peerLimits;
    }

    StreamWriter writer(StreamType type) {
        return type == StreamType.MSGAPP ? msgApp : message;
    }

    InboundLane inbound(StreamType type) {
        return type == StreamType.MSGAPP ? inboundMsgApp : inboundMessage;
    }

    Inbox inbox() {
        return inbox;
    }
}
