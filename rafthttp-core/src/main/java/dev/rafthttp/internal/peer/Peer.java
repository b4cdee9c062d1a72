package dev.rafthttp.internal.peer;

import dev.rafthttp.Dialect;
import dev.rafthttp.Direction;
import dev.rafthttp.DropReason;
import dev.rafthttp.Envelope;
import dev.rafthttp.Lane;
import dev.rafthttp.MemberId;
import dev.rafthttp.PeerStatus;
import dev.rafthttp.PeerStatus.LaneStatus;
import dev.rafthttp.PeerStatus.MessageLimits;
import dev.rafthttp.RaftCallback;
import dev.rafthttp.RaftTransportException;
import dev.rafthttp.StreamType;
import dev.rafthttp.internal.codec.FrameEncoder;
import dev.rafthttp.internal.codec.GroupFrames;
import dev.rafthttp.internal.config.TransportConfig;
import dev.rafthttp.internal.error.PeerUnreachableException;
import dev.rafthttp.internal.health.PeerHealth;
import dev.rafthttp.internal.memory.MemoryBudget;
import dev.rafthttp.internal.memory.MessageSize;
import dev.rafthttp.internal.memory.Quota;
import dev.rafthttp.internal.peer.common.DialedStream;
import dev.rafthttp.internal.peer.common.Extensions;
import dev.rafthttp.internal.peer.common.Incarnation;
import dev.rafthttp.internal.peer.common.PeerEnvironment;
import dev.rafthttp.internal.peer.common.PeerEvents;
import dev.rafthttp.internal.peer.common.RestartDetector;
import dev.rafthttp.internal.peer.common.StreamCodecs;
import dev.rafthttp.internal.peer.common.StreamLimits;
import dev.rafthttp.internal.peer.common.StreamSink;
import dev.rafthttp.internal.peer.common.UrlPicker;
import dev.rafthttp.internal.peer.receive.DuplicateMemberDetector;
import dev.rafthttp.internal.peer.receive.InboundLane;
import dev.rafthttp.internal.peer.receive.Inbox;
import dev.rafthttp.internal.peer.send.BlockSink;
import dev.rafthttp.internal.peer.send.OrderedPosts;
import dev.rafthttp.internal.peer.send.OutboundStream;
import dev.rafthttp.internal.peer.send.Pipeline;
import dev.rafthttp.internal.peer.send.Poster;
import dev.rafthttp.internal.peer.send.StreamWriter;
import dev.rafthttp.internal.queue.MessageQueue;
import dev.rafthttp.internal.queue.QueuedMessage;
import dev.rafthttp.internal.stats.PeerStats;
import dev.rafthttp.internal.util.Mailbox;
import dev.rafthttp.internal.util.Stages;
import dev.rafthttp.raftpb.MessageType;
import dev.rafthttp.spi.Compression;
import dev.rafthttp.spi.PeerEvent;
import java.net.URI;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Routes each message for one member to a lane. Corresponds to etcd's {@code peer}, or to its {@code remote} if there
 * are no streams. This class also creates and closes the link's other components, which callers use directly. No
 * component performs I/O or owns a thread, so the same code runs on Jetty and in the simulation.
 *
 * <p>Thread-safe. Stream attachments, closes, timer ticks, acknowledgements and write completions are posted as events
 * to a {@link Mailbox}, which runs them one at a time. The state is owned as follows:
 *
 * <ul>
 *   <li>{@link #mailbox} owns the dialers, the watchdog, the inbound lanes and the outbound message lane.
 *   <li>{@link #bulk} owns the outbound msgapp lane and the pipeline. These components may copy megabytes of
 *       data, and that work must not delay heartbeats.
 *   <li>The thread that reads a connection owns its decoder ({@code StreamReceiver}).
 *   <li>Only the queues and {@link PeerEvents} are shared.
 * </ul>
 */
public final class Peer {
    /**
     * Maximum size of a MsgApp that may fall back to the message lane in etcd's dialect. Larger messages use the pipeline, where they
     * cannot delay heartbeats.
     */
    private static final int MAX_FALLBACK_BYTES = 64 << 10;

    private final PeerEnvironment environment;
    private final MemberId id;
    private final Dialect dialect;
    private final UrlPicker urls;
    private final PeerEvents events;
    private final Quota requests;
    private final Quota unauthenticatedRequests;
    private final Mailbox mailbox;
    private final Mailbox bulk;

    private final StreamWriter msgApp;
    private final StreamWriter message;
    private final Pipeline pipeline;

    private final Inbox inbox;
    private final InboundLane inboundMsgApp;
    private final InboundLane inboundMessage;

    private final Watchdog watchdog;
    private final DuplicateMemberDetector duplicates;
    private final RestartDetector restarts = new RestartDetector(this::incarnation);
    private final TrustChecks trustChecks = new TrustChecks();

    private volatile boolean remote;
    private volatile boolean closed;
    private volatile boolean isCloseComplete;
    private final AtomicBoolean isHeartbeatFlushScheduled = new AtomicBoolean();
    private volatile StreamLimits peerLimits = StreamLimits.UNSTATED;
    private final AtomicReference<@Nullable StreamLimits> ownLimits = new AtomicReference<>();

    /**
     * @param remote whether the member is a remote, which is initially neither probed nor dialed
     * @throws IllegalArgumentException if {@code urls} is empty or contains an invalid URL
     */
    public Peer(
            PeerEnvironment environment, MemberId id, List<URI> urls, Dialect dialect, boolean remote, Poster poster) {
        TransportConfig config = environment.config();
        this.environment = environment;
        this.id = id;
        this.dialect = dialect;
        this.remote = remote;
        this.urls = new UrlPicker(urls);
        this.requests = environment.memory().requests().newShare(id);
        this.unauthenticatedRequests =
                environment.memory().unauthenticatedRequests().newShare(id);
        this.events = new PeerEvents(
                config,
                id,
                dialect,
                environment.listeners(),
                environment.reports(),
                environment.scheduler(),
                environment.hooks().outageLevel());
        this.mailbox = new Mailbox(environment.writeScheduler()::executeUrgent);

        this.bulk = new Mailbox(environment.writeScheduler()::executeBulk);
        boolean dials = !remote && dialect == Dialect.PUSH;
        this.pipeline =
                new Pipeline(config, environment.scheduler(), bulk, poster, this.urls, events, restarts::nodeActive);
        OrderedPosts posts = dialect == Dialect.PUSH ? new OrderedPosts(pipeline, bulk, events) : null;
        this.msgApp = new StreamWriter(StreamType.MSGAPP, dials, environment, bulk, events, posts);
        this.message = new StreamWriter(StreamType.MESSAGE, dials, environment, mailbox, events, null);

        this.inbox = new Inbox(id, environment, events, restarts, this::backlogFull);
        this.inboundMsgApp = new InboundLane(StreamType.MSGAPP, environment, mailbox, inbox, events, this::ownLimits);
        this.inboundMessage = new InboundLane(StreamType.MESSAGE, environment, mailbox, inbox, events, this::ownLimits);

        this.watchdog = new Watchdog(environment, this);
        this.duplicates = new DuplicateMemberDetector(
                this::hasStreamDialedByPeer, () -> dialect == Dialect.PUSH && inboundMessage.isAlive());
    }

    /** Queues a message and flushes its lane. Never blocks or throws. */
    public void send(Envelope envelope) {
        enqueue(envelope);
        flush(envelope);
    }

    /**
     * Queues a message. A message for a stream is not written until the next {@link #flush}.
     *
     * @return false if the message was dropped, in which case the drop has already been counted and reported
     */
    public boolean enqueue(Envelope envelope) {
        QueuedMessage queued = new QueuedMessage(envelope);
        Lane lane = lane(envelope, queued.size());
        DropReason rejected = rejection(envelope, lane, queued.size());
        if (rejected == null) {
            return offer(queued, lane);
        }
        if (rejected == DropReason.TOO_LARGE) {
            events.emit(events.tooLarge(
                    lane,
                    envelope,
                    maxBytes(lane),
                    maxBytes(lane) < environment.config().maxMessageBytes()));
        } else {
            events.dropped(lane, envelope, rejected);
        }
        return false;
    }

    /**
     * Starts writing the lane on which the message was queued, possibly on this thread. Group heartbeats may be delayed
     * so that they can be coalesced.
     */
    public void flush(Envelope envelope) {
        MessageType type = envelope.message().getType();
        Duration delay = environment.config().heartbeatCoalescing();
        if (envelope.group() == Envelope.NO_GROUP) {
            if (type == MessageType.MsgApp) {
                msgApp.flush();
            }
            // Also flush the message lane, because a MsgApp may have fallen back to it.
            message.flush();
        } else if (delay.isZero() || !GroupFrames.isHeartbeat(type)) {
            (Lane.inGroup(type) == Lane.MSGAPP ? msgApp : message).flush();
        } else if (!isHeartbeatFlushScheduled.get() && isHeartbeatFlushScheduled.compareAndSet(false, true)) {
            environment.scheduler().schedule(this::flushHeartbeats, delay.toNanos());
        }
    }

    private void flushHeartbeats() {
        isHeartbeatFlushScheduled.set(false);
        message.flush();
    }

    /**
     * Sends a message like {@link #send}, but applies backpressure if the stream's queue is full.
     *
     * @return a stage that completes when the caller may send the next message
     */
    public CompletionStage<Void> sendWithBackpressure(Envelope envelope) {
        QueuedMessage queued = new QueuedMessage(envelope);
        Lane lane = lane(envelope, queued.size());
        if (lane == Lane.PIPELINE
                || envelope.group() != Envelope.NO_GROUP
                || rejection(envelope, lane, queued.size()) != null) {
            send(envelope);
            return RaftCallback.ACCEPTED;
        }
        return (lane == Lane.MSGAPP ? msgApp : message).put(queued);
    }

    /** Returns a condition that holds while the message's lane is the same, and its queue has not been discarded. */
    public BooleanSupplier watchQueue(Envelope envelope) {
        Lane lane = laneOf(envelope);
        MessageQueue queue =
                lane == Lane.PIPELINE ? pipeline.queue() : (lane == Lane.MSGAPP ? msgApp : message).queue();
        long clears = queue.clears();
        return () -> !isClosed() && laneOf(envelope) == lane && queue.clears() == clears;
    }

    /** Returns the lane that a message would use now. */
    public Lane laneOf(Envelope envelope) {
        return lane(envelope, MessageSize.of(envelope.message()));
    }

    private Lane lane(Envelope envelope, int bytes) {
        MessageType type = envelope.message().getType();
        if (envelope.group() != Envelope.NO_GROUP) {
            return Lane.inGroup(type);
        }
        if (isClosed()) {
            // The message will be dropped, so the lane only determines which drop counter is incremented.
            return remote ? Lane.PIPELINE : Lane.of(type);
        }
        if (type == MessageType.MsgApp && msgApp.isUsable()) {
            return Lane.MSGAPP;
        }
        boolean prefersPipeline = type == MessageType.MsgSnap
                || isOrdered(envelope)
                || (type == MessageType.MsgApp && bytes > MAX_FALLBACK_BYTES);
        return !prefersPipeline && message.isUsable() ? Lane.MESSAGE : Lane.PIPELINE;
    }

    /** Returns whether a message waits in the msgapp lane's queue even if it will be {@linkplain OrderedPosts posted}. */
    private boolean isOrdered(Envelope envelope) {
        return dialect == Dialect.PUSH && envelope.message().getType() == MessageType.MsgApp;
    }

    /** Returns the reason why a message cannot be sent on a lane, or null if it can be sent. */
    @Nullable DropReason rejection(Envelope envelope, Lane lane, int bytes) {
        if (closed) {
            return DropReason.CLOSED;
        }
        if (envelope.group() != Envelope.NO_GROUP && dialect != Dialect.PUSH) {
            return DropReason.GROUPS_UNSUPPORTED;
        }
        return bytes > maxBytes(lane) ? DropReason.TOO_LARGE : null;
    }

    /**
     * Returns the maximum size of a message that can be queued on a lane. For streams, the peer's limit is checked
     * later, when the message is written, because that limit may change while the message is queued.
     */
    int maxBytes(Lane lane) {
        int own = environment.config().maxMessageBytes();
        return lane == Lane.PIPELINE ? Math.min(own, peerLimits.maxMessageBytes()) : own;
    }

    private boolean offer(QueuedMessage queued, Lane lane) {
        if (lane == Lane.PIPELINE) {
            return isOrdered(queued.envelope()) ? msgApp.offer(queued) : pipeline.offer(queued);
        }
        StreamWriter writer = lane == Lane.MSGAPP ? msgApp : message;
        Envelope envelope = queued.envelope();
        if (envelope.group() != Envelope.NO_GROUP && !writer.isUsable()) {
            events.dropped(lane, envelope, DropReason.UNREACHABLE);
            return false;
        }
        return writer.offer(queued);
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

    /** Sets the peer's limits for streams that are attached from now on. */
    public void limitsAnnounced(StreamLimits limits) {
        peerLimits = limits;
    }

    /**
     * Attaches an outbound stream without extensions, replacing the lane's current one.
     *
     * @param acknowledged whether the peer sends acknowledgements. If so, the stream fails when they stop arriving
     */
    public OutboundStream attach(StreamType type, StreamSink sink, boolean acknowledged) {
        // A restarted peer may request its streams before it has responded to anything.
        incarnationAnnounced(sink.reader());
        return attach(type, sink, acknowledged, Extensions.NONE, null);
    }

    /**
     * Attaches an outbound push stream, replacing the lane's current one.
     *
     * @param dial if not null, the stream is on standby until the dial's {@linkplain DialedStream.Listener#turn turn}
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
        StreamSink wrapped =
                extensions.hasBlocks() ? new BlockSink(sink, extensions, environment, stats(), type.lane()) : sink;
        StreamLimits limits = new StreamLimits(
                peerLimits.maxMessageBytes(),
                Math.min(peerLimits.groupSlots(), ownLimits().groupSlots()));
        FrameEncoder encoder = StreamCodecs.encoder(environment.config(), id, type, limits);
        OutboundStream stream = writer(type).newStream(wrapped, encoder, acknowledged, extensions, limits);
        Runnable attach = () -> {
            stats().batched(type, sink.isBatched());
            stats().negotiated(
                            type.lane(),
                            extensions.hasChecksums(),
                            extensions.compression().map(Compression::name));
            writer(type).attach(stream);
        };
        if (dial == null || Stages.isDone(dial.turn())) {
            attach.run();
        } else {
            writer(type).standBy(stream, dial::acknowledged);
            CompletionStage<Void> turn = dial.turn();
            turn.thenRun(attach);
        }
        return stream;
    }

    public boolean isAttached(StreamType type) {
        return writer(type).isAttached();
    }

    /** Allows the lanes of a remote to queue messages. Called when its streams are about to be dialed. */
    public void expectStreams() {
        msgApp.expectDial();
        message.expectDial();
    }

    /** Turns a remote into a peer. Its streams and queued messages are kept. */
    public void promote() {
        remote = false;
    }

    /** Detaches a lane after a failed dial, and switches to the peer's next URL. */
    public void dialFailed(StreamType type, URI url, RaftTransportException cause, boolean isCanceled) {
        urls.dialFailed(url);
        var event = new PeerEvent.DialFailed(type, cause, isCanceled);
        if (dialect == Dialect.ETCD && type == StreamType.MSGAPP) {
            // The dialed stream is inbound. In the bulk mailbox, the event could be overtaken by the next StreamOpened.
            msgApp.dialFailed();
            events.emit(event);
        } else {
            writer(type).dialFailed(event);
        }
    }

    /** Closes a lane's stream in one direction, if there is one. */
    public void closeStream(StreamType type, Direction direction, Throwable cause) {
        if (direction == Direction.OUTBOUND) {
            writer(type).detach(cause);
        } else {
            mailbox.execute(() -> inbound(type).closeStream(cause));
        }
    }

    private boolean hasStreamDialedByPeer(StreamType type) {
        return dialect == Dialect.PUSH ? inbound(type).isOpen() : isAttached(type);
    }

    /** Starts link heartbeats and failure detection. Call once. */
    public void start() {
        announce();
        mailbox.execute(watchdog::start);
    }

    /** Tells the listeners that the peer has started, or has been {@linkplain #promote promoted}. */
    public void announce() {
        events.emit(new PeerEvent.Started(this::status));
        if (isCloseComplete) {
            // The peer was removed concurrently, so listeners may have seen the two events in the wrong order.
            events.emit(new PeerEvent.Closed());
        }
    }

    /** Closes the inbound streams and discards the backlog, if their Raft node has detached. */
    public void nodeReplaced() {
        inbox.discardStaleBacklog();
        inboundMsgApp.closeIfStale();
        inboundMessage.closeIfStale();
    }

    /** Closes all streams and drops all queued messages. */
    public void close() {
        closed = true;
        health().close();
        PeerUnreachableException cause = new PeerUnreachableException("peer " + id + " has been removed or closed");
        msgApp.close(cause);
        message.close(cause);
        pipeline.close();
        inbox.close();
        mailbox.execute(() -> {
            watchdog.stop();
            inboundMsgApp.close(cause);
            inboundMessage.close(cause);
            // Passing through both mailboxes orders the event after the close of every lane.
            bulk.execute(() -> {
                isCloseComplete = true;
                events.emit(new PeerEvent.Closed());
            });
        });
    }

    public boolean isClosed() {
        return closed;
    }

    /** Returns whether a stream that the peer dialed is open, or a snapshot is in flight. */
    public boolean isInUse() {
        return Stream.of(StreamType.values()).anyMatch(this::hasStreamDialedByPeer)
                || !stats().snapshots().isEmpty();
    }

    public Optional<Instant> activeSince() {
        return health().activeSince();
    }

    public PeerStatus status() {
        Map<Lane, LaneStatus> lanes = Map.of(
                Lane.MSGAPP, msgApp.status(),
                Lane.MESSAGE, message.status(),
                Lane.PIPELINE, pipeline.status());
        int peerMaxBytes = peerLimits.maxMessageBytes();
        return new PeerStatus(
                id,
                urls.urls(),
                dialect,
                health().activeSince(),
                remote,
                lanes,
                stats().received(),
                stats().impersonations(),
                health().probe(),
                stats().snapshots(),
                peerMaxBytes == StreamLimits.UNSTATED.maxMessageBytes()
                        ? Optional.empty()
                        : Optional.of(new MessageLimits(environment.config().maxMessageBytes(), peerMaxBytes)));
    }

    public MemberId id() {
        return id;
    }

    public Dialect dialect() {
        return dialect;
    }

    public boolean isRemote() {
        return remote;
    }

    public UrlPicker urls() {
        return urls;
    }

    /** Returns the memory quota for this peer's requests. */
    public Quota requests() {
        return requests;
    }

    /** Returns this peer's share of {@link MemoryBudget#unauthenticatedRequests}. */
    public Quota unauthenticatedRequests() {
        return unauthenticatedRequests;
    }

    public PeerEvents events() {
        return events;
    }

    public PeerStats stats() {
        return events.stats();
    }

    public PeerHealth health() {
        return events.health();
    }

    public Inbox inbox() {
        return inbox;
    }

    public InboundLane inbound(StreamType type) {
        return type == StreamType.MSGAPP ? inboundMsgApp : inboundMessage;
    }

    /**
     * Returns the limits for inbound streams. The limits depend on the number of peers, so they are computed on first
     * use, after the other peers have been added.
     */
    public StreamLimits ownLimits() {
        return Objects.requireNonNull(
                ownLimits.updateAndGet(fixed -> fixed == null ? StreamLimits.of(environment.config()) : fixed));
    }

    public DuplicateMemberDetector duplicates() {
        return duplicates;
    }

    public RestartDetector restarts() {
        return restarts;
    }

    /** Records the incarnation that sent an authenticated request, or null if it states none, as with etcd. */
    public void requested(@Nullable Incarnation sender) {
        // A remote is not dialed, so only the rejection of the next post would reveal its new node. A request from
        // another process proves nothing, because it may be late.
        Incarnation known = incarnation();
        if (known != null && known.precedes(sender)) {
            incarnationAnnounced(sender);
        }
        restarts.requested(sender);
    }

    /** Returns the peer's last known incarnation, to which posts are addressed, or null if it is unknown. */
    public @Nullable Incarnation incarnation() {
        return pipeline.addressee();
    }

    /** Records the incarnation that the peer stated, or null if the peer states none or is not running. */
    public void incarnationAnnounced(@Nullable Incarnation incarnation) {
        pipeline.address(incarnation);
    }

    public TrustChecks trustChecks() {
        return trustChecks;
    }

    public StreamWriter writer(StreamType type) {
        return type == StreamType.MSGAPP ? msgApp : message;
    }

    public Mailbox mailbox() {
        return mailbox;
    }

    MemoryBudget memory() {
        return environment.memory();
    }

    @Override
    public String toString() {
        return "peer " + id + " (" + dialect + ") at " + urls.urls()
                + (isClosed() ? ", closed" : "") + ", " + msgApp + ", " + message + ", "
                + pipeline;
    }
}
