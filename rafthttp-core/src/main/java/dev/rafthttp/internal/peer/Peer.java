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
import dev.rafthttp.internal.codec.AbstractFrameDecoder;
import dev.rafthttp.internal.codec.BlockDecoder;
import dev.rafthttp.internal.codec.DecodedSize;
import dev.rafthttp.internal.codec.FrameDecoder;
import dev.rafthttp.internal.codec.FrameEncoder;
import dev.rafthttp.internal.codec.FrameLimits;
import dev.rafthttp.internal.codec.GroupDecoder;
import dev.rafthttp.internal.codec.GroupFrames;
import dev.rafthttp.internal.codec.MemoryBudget;
import dev.rafthttp.internal.codec.MessageDecoder;
import dev.rafthttp.internal.codec.MessageEncoder;
import dev.rafthttp.internal.codec.MsgAppV2Decoder;
import dev.rafthttp.internal.codec.MsgAppV2Encoder;
import dev.rafthttp.internal.config.TransportConfig;
import dev.rafthttp.internal.error.FrameTooLargeException;
import dev.rafthttp.internal.error.PeerUnreachableException;
import dev.rafthttp.internal.protocol.Protocol;
import dev.rafthttp.internal.stats.PeerStats;
import dev.rafthttp.internal.util.Mailbox;
import dev.rafthttp.internal.util.Scheduler.Cancellable;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.raftpb.MessageType;
import dev.rafthttp.spi.Compression;
import java.net.ConnectException;
import java.net.URI;
import java.time.Duration;
import java.time.Instant;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/**
 * The link to one other member: chooses the lane for each message to it, and connects the parts that receive from it; etcd's
 * {@code peer} and, without streams, {@code remote}. It does no I/O and has no thread: it takes bytes and events, and gives bytes to
 * the sinks that are attached. So the same code runs on Jetty and in the simulation.
 *
 * <h2>Who owns what</h2>
 *
 * Any thread may call any method. Attach, close, timer, acknowledgement and the end of a write or post become events, which a
 * {@link Mailbox} handles one at a time.
 *
 * <ul>
 *   <li>{@link #mailbox} owns the link: the dialers, the timer, the streams from the peer, their acknowledgements, and the message
 *       lane.
 *   <li>{@link #bulk} owns the msgapp lane and the pipeline. They copy megabytes, for which no heartbeat may wait.
 *   <li>The thread that reads a connection owns its decoder ({@link StreamReceiver}).
 *   <li>Shared are only the queues and the counters in {@link PeerStats}.
 * </ul>
 */
public final class Peer {
    /**
     * The largest MsgApp that may use the message lane while the msgapp lane is detached. A larger one goes by the
     * pipeline, on a connection of its own, so that no heartbeat waits until it is written.
     */
    private static final int FALLBACK_BYTES = 64 << 10;

    /**
     * How many snapshots may be sent to the peer with their data at the same time. Raft sends one and waits for
     * it. But Raft, or another leader behind a relay, may send the next one while one that has stalled has not ended
     * yet.
     */
    public static final int MAX_SNAPSHOTS = 8;

    /** The same for the snapshots of all groups together, of which most wait for their turn. Each may keep a file open. */
    public static final int MAX_SNAPSHOTS_OF_GROUPS = 4096;

    private static final int TICKS_PER_INTERVAL = 5;

    /** After this many late ticks in a row, silent streams are closed all the same, or a slow machine would keep them for ever. */
    private static final int MAX_LATE_TICKS = 10;

    /** A stream that has been silent for so many link heartbeats may belong to a process that has ended. */
    private static final int ALIVE_HEARTBEATS = 2;

    private final PeerEnvironment environment;
    private final MemberId id;
    private final Dialect dialect;
    private final boolean remote;
    private final UrlPicker urls;
    private final PeerStats stats;
    private final StreamWriter msgApp;
    private final StreamWriter message;
    private final Pipeline pipeline;
    private final Inbox inbox;
    private final Map<StreamType, InboundLane> inbound = new EnumMap<>(StreamType.class);
    private final DuplicateMemberDetector duplicates;
    private final Set<Runnable> trustChecks = ConcurrentHashMap.newKeySet();
    private final MemoryBudget received;
    private final StreamLimits ownLimits;
    private final Mailbox mailbox;
    private final Mailbox bulk;

    /** The streams of batches that the peer has opened, by type and ID. Closed ones stay until it opens the next. */
    private final Map<String, BatchReceiver> batches = new ConcurrentHashMap<>();

    /** Whether heartbeats of groups wait for a flush that has been scheduled. */
    private final AtomicBoolean isCoalescing = new AtomicBoolean();

    private final AtomicInteger receiveEpoch = new AtomicInteger();

    private volatile StreamLimits peerLimits = StreamLimits.UNSTATED;
    private volatile @Nullable String incarnation;
    private volatile boolean paused;
    private volatile boolean closed;

    private enum Suspicion {
        NONE,
        REPORTED,
        INACTIVE
    }

    // These belong to the mailbox.
    private Cancellable ticks = Cancellable.NONE;
    private Suspicion suspicion = Suspicion.NONE;

    // These belong to the timer.
    private long lastTickNanos;
    private int lateTicks;

    /**
     * @param urls the peer's URLs
     * @param dialect decides which member dials the streams
     * @param remote whether the member is a remote, which is neither probed nor dialed at first
     * @throws IllegalArgumentException if there is no URL, or if one is not of the form {@code http://host:port}
     */
    public Peer(
            PeerEnvironment environment, MemberId id, List<URI> urls, Dialect dialect, boolean remote, Poster poster) {
        TransportConfig config = environment.config();
        this.environment = environment;
        this.id = id;
        this.dialect = dialect;
        this.remote = remote;
        this.urls = new UrlPicker(urls);
        this.received = environment.received().shareOf(Optional.of(id));
        this.ownLimits = StreamLimits.of(config, received);
        this.stats = new PeerStats(
                config,
                id,
                this.urls::urls,
                dialect,
                environment.listeners(),
                environment.reports(),
                environment.scheduler(),
                environment.outageLevel());
        this.mailbox = new Mailbox(environment.writeScheduler()::executeUrgent);
        this.bulk = new Mailbox(environment.writeScheduler()::executeBulk);
        this.inbox = new Inbox(id, environment, stats, this::backlogFull);
        boolean dials = !remote && dialect == Dialect.PUSH;
        this.msgApp = new StreamWriter(StreamType.MSGAPP, dials, environment, bulk, stats);
        this.message = new StreamWriter(StreamType.MESSAGE, dials, environment, mailbox, stats);
        this.pipeline = new Pipeline(config, environment.scheduler(), bulk, poster, this.urls, stats);
        this.duplicates = new DuplicateMemberDetector(environment.scheduler(), this::hasStream, this::isAlive);
        for (StreamType type : StreamType.values()) {
            inbound.put(
                    type,
                    new InboundLane(type, stats, () -> environment.coupler().whenReadable(id, type)));
        }
    }

    Mailbox mailbox() {
        return mailbox;
    }

    private InboundLane inbound(StreamType type) {
        return Objects.requireNonNull(inbound.get(type));
    }

    /** The period of a peer's one timer. It decides how late a link heartbeat, an acknowledgement or the end of a silent stream is. */
    static long tickNanos(TransportConfig config) {
        long shortest = Math.min(
                config.timers().linkHeartbeatInterval().toNanos(),
                config.timers().readTimeout().toNanos());
        return Math.min(
                shortest / TICKS_PER_INTERVAL, config.timers().ackInterval().toNanos());
    }

    /** Begins to keep the peer's streams alive, and to close silent ones. To be called once. */
    public void start() {
        stats.started(this::status);
        mailbox.execute(() -> {
            if (!closed) {
                long period = tickNanos(environment.config());
                lastTickNanos = environment.scheduler().nanoTime();
                ticks = environment.scheduler().repeat(() -> tick(period), period, period);
            }
        });
    }

    /**
     * A tick is late if this process did not run: it was suspended, collected garbage, or waited for a processor. A stream that was
     * silent for that long may be alive, with its bytes in the socket. So a late tick closes none, and the next one decides.
     */
    private void tick(long period) {
        long now = environment.scheduler().nanoTime();
        lateTicks = now - lastTickNanos > 2 * period ? lateTicks + 1 : 0;
        lastTickNanos = now;
        boolean mayCut = lateTicks == 0 || lateTicks > MAX_LATE_TICKS;
        long inboundSilence = Math.min(
                inbound(StreamType.MSGAPP).silenceNanos(now),
                inbound(StreamType.MESSAGE).silenceNanos(now));
        boolean isHeard =
                inboundSilence < environment.config().timers().readTimeout().toNanos();
        message.tick(now, mayCut, isHeard);
        mailbox.execute(() -> {
            watch(dialect == Dialect.PUSH ? outboundSilence(now) : inboundSilence, mayCut);
            inbound.values().forEach(lane -> lane.tick(now, mayCut));
            stats.evaluate();
        });
        msgApp.tick(now, mayCut, isHeard);
    }

    private long outboundSilence(long now) {
        long ofMessages = message.silenceNanos(now);
        return ofMessages == Long.MAX_VALUE
                ? msgApp.unusualSilenceNanos(now)
                : Math.min(ofMessages, msgApp.silenceNanos(now));
    }

    /** Reports a peer that is silent on all streams that should bring something, long before they are closed. */
    private void watch(long silenceNanos, boolean mayReport) {
        if (silenceNanos == Long.MAX_VALUE) {
            // The loss of its streams has been reported.
            return;
        }
        long report = stats.detector().reportNanos(dialect);
        if (silenceNanos < report) {
            if (suspicion != Suspicion.NONE) {
                stats.responsive();
            }
            suspicion = Suspicion.NONE;
            return;
        }
        if (mayReport && suspicion == Suspicion.NONE) {
            suspicion = Suspicion.REPORTED;
            stats.silent();
        }
        // In etcd's dialect one late link heartbeat is enough for a report. The status waits for the second.
        long inactive = dialect == Dialect.PUSH
                ? report
                : Math.min(
                        2 * report, environment.config().timers().readTimeout().toNanos() / 10 * 9);
        if (mayReport && suspicion == Suspicion.REPORTED && silenceNanos >= inactive) {
            suspicion = Suspicion.INACTIVE;
            stats.unresponsive(silenceNanos);
        }
    }

    /** Sends a message on the right lane. Neither blocks nor throws. See {@code RaftTransport.send}. */
    public void send(Envelope envelope) {
        enqueue(envelope);
        flush(envelope);
    }

    /**
     * As {@link #send}, but a message for a stream waits for the next {@link #flush}.
     *
     * @return whether it was queued. If false, it has been dropped, counted and reported
     */
    public boolean enqueue(Envelope envelope) {
        int bytes = DecodedSize.weight(envelope.message());
        Lane lane = lane(envelope, bytes);
        DropReason rejected = rejection(envelope, lane, bytes);
        if (rejected == null) {
            rejected = offer(envelope, lane, bytes);
        }
        if (rejected == DropReason.TOO_LARGE) {
            stats.tooLarge(lane, envelope, maxBytes(lane), false);
        } else if (rejected != null) {
            stats.dropped(lane, envelope.group(), envelope.message(), rejected);
        }
        return rejected == null;
    }

    /**
     * Lets a thread write the lane of a message that has been queued, perhaps this thread. The heartbeat of a group may
     * wait for others, for the configured time.
     */
    public void flush(Envelope envelope) {
        MessageType type = envelope.message().getType();
        Duration delay = environment.config().heartbeatCoalescing();
        if (envelope.group() == Envelope.NO_GROUP) {
            if (type == MessageType.MsgApp) {
                msgApp.flush();
            }
            // It also takes MsgApp while the msgapp lane is detached.
            message.flush();
        } else if (delay.isZero() || !GroupFrames.isHeartbeat(type)) {
            (Lane.inGroup(type) == Lane.MSGAPP ? msgApp : message).flush();
        } else if (!isCoalescing.get() && isCoalescing.compareAndSet(false, true)) {
            environment.scheduler().schedule(this::flushCoalesced, delay.toNanos());
        }
    }

    private void flushCoalesced() {
        isCoalescing.set(false);
        message.flush();
    }

    /**
     * Sends a message as {@link #send} does, but if the queue of its lane is full, a message of no group waits for
     * space: until the peer reads, or the stream closes and the next dial fails.
     *
     * @return a stage that is complete when the message has been queued or dropped
     */
    public CompletionStage<Void> sendWithBackpressure(Envelope envelope) {
        int bytes = DecodedSize.weight(envelope.message());
        Lane lane = lane(envelope, bytes);
        StreamWriter writer = writerOf(lane);
        if (writer == null || envelope.group() != Envelope.NO_GROUP || rejection(envelope, lane, bytes) != null) {
            send(envelope);
            return RaftCallback.ACCEPTED;
        }
        return writer.offerWithBackpressure(envelope, bytes);
    }

    /** The lane that a message would take now. */
    public Lane laneOf(Envelope envelope) {
        return lane(envelope, DecodedSize.weight(envelope.message()));
    }

    /** Chooses the lane of a message, only by its group, its type, its size and the state of the streams. */
    private Lane lane(Envelope envelope, int bytes) {
        MessageType type = envelope.message().getType();
        if (envelope.group() != Envelope.NO_GROUP) {
            return Lane.inGroup(type);
        }
        if (closed) {
            // There are no streams any more. The message is counted on the lane that its type would normally use.
            return remote ? Lane.PIPELINE : Lane.of(type);
        }
        if (type == MessageType.MsgApp && msgApp.isUsable()) {
            return Lane.MSGAPP;
        }
        boolean isForMessageLane = type != MessageType.MsgSnap && message.isUsable() && !isLongFallback(type, bytes);
        return isForMessageLane ? Lane.MESSAGE : Lane.PIPELINE;
    }

    /** Why a message must not be sent on a lane now; null if it may be. */
    private @Nullable DropReason rejection(Envelope envelope, Lane lane, int bytes) {
        if (closed) {
            return DropReason.CLOSED;
        }
        if (paused) {
            return DropReason.PAUSED;
        }
        if (envelope.group() != Envelope.NO_GROUP && !mayTakeGroups()) {
            return DropReason.GROUPS_UNSUPPORTED;
        }
        return bytes > maxBytes(lane) ? DropReason.TOO_LARGE : null;
    }

    private boolean mayTakeGroups() {
        return dialect == Dialect.PUSH;
    }

    private int maxBytes(Lane lane) {
        TransportConfig config = environment.config();
        return lane == Lane.PIPELINE
                ? config.limits().postBytes()
                : config.limits().messageBytes();
    }

    /** Queues a message on a lane. Returns why it was not queued, or null if it was. */
    private @Nullable DropReason offer(Envelope envelope, Lane lane, int bytes) {
        StreamWriter writer = writerOf(lane);
        if (writer == null) {
            return pipeline.offer(envelope, bytes) ? null : DropReason.NO_ROUTE;
        }
        if (envelope.group() != Envelope.NO_GROUP && !writer.isUsable()) {
            return DropReason.UNREACHABLE;
        }
        return writer.offer(envelope, bytes) ? null : DropReason.QUEUE_FULL;
    }

    /** The writer of a lane; null for the pipeline, which has none. */
    private @Nullable StreamWriter writerOf(Lane lane) {
        return switch (lane) {
            case MSGAPP -> msgApp;
            case MESSAGE -> message;
            case PIPELINE -> null;
        };
    }

    private boolean isLongFallback(MessageType type, int bytes) {
        return type == MessageType.MsgApp
                && bytes > FALLBACK_BYTES
                && bytes <= environment.config().limits().postBytes();
    }

    /**
     * Attaches a stream that this member writes to a lane. If the lane has a stream, that is closed.
     *
     * @param acknowledged whether the peer sends acknowledgements. If it does, silence means that it is dead
     */
    public OutboundStream attach(StreamType type, StreamSink sink, boolean acknowledged) {
        return attach(type, sink, acknowledged, Extensions.NONE);
    }

    /** The same for a push stream with extensions. */
    public OutboundStream attach(StreamType type, StreamSink sink, Extensions extensions) {
        return attach(type, sink, true, extensions);
    }

    private OutboundStream attach(StreamType type, StreamSink sink, boolean acknowledged, Extensions extensions) {
        stats.batched(type, sink instanceof BatchSender);
        stats.negotiated(
                type.lane(), extensions.hasChecksums(), extensions.compression().map(Compression::name));
        StreamSink wrapped =
                extensions.hasBlocks() ? new BlockSink(sink, extensions, environment, stats, type.lane()) : sink;
        StreamLimits limits = peerLimits;
        return writer(type).attach(wrapped, encoder(type, limits), acknowledged, extensions, limits);
    }

    /** Whether a stream that this member writes is attached to a lane. */
    public boolean isAttached(StreamType type) {
        return writer(type).isAttached();
    }

    /** The writer of a lane's streams to the peer. */
    StreamWriter writer(StreamType type) {
        return switch (type) {
            case MSGAPP -> msgApp;
            case MESSAGE -> message;
        };
    }

    private FrameEncoder encoder(StreamType type, StreamLimits limits) {
        int maxBytes = Math.min(environment.config().limits().messageBytes(), limits.maxMessageBytes());
        return type == StreamType.MSGAPP
                ? new MsgAppV2Encoder(environment.config().memberId().value(), id.value(), new FrameLimits(maxBytes))
                : new MessageEncoder();
    }

    private FrameDecoder decoder(StreamType type, Extensions extensions) {
        FrameLimits limits = new FrameLimits(environment.config().limits().messageBytes());
        AbstractFrameDecoder ordinary = type == StreamType.MSGAPP
                ? new MsgAppV2Decoder(environment.config().memberId().value(), id.value(), limits, received)
                : new MessageDecoder(limits, received);
        FrameDecoder frames =
                extensions.hasGroups() ? new GroupDecoder(ordinary, id, ownLimits.groupSlots()) : ordinary;
        return extensions.hasBlocks()
                ? new BlockDecoder(
                        frames,
                        extensions.hasChecksums(),
                        extensions.compression(),
                        received,
                        () -> stats.checksumMismatch(type.lane()))
                : frames;
    }

    /** Lets the lanes of a remote queue messages, because its streams are about to be dialed. */
    public void expectStreams() {
        msgApp.expectDial();
        message.expectDial();
    }

    /** Returns whether the peer has dialed a stream that is open, or a snapshot is in flight. */
    public boolean isInUse() {
        Direction dialedByPeer = dialect == Dialect.PUSH ? Direction.INBOUND : Direction.OUTBOUND;
        return hasStream(StreamType.MSGAPP, dialedByPeer)
                || hasStream(StreamType.MESSAGE, dialedByPeer)
                || !stats.snapshots().isEmpty();
    }

    /** Whether a lane has an open stream in one direction. */
    public boolean hasStream(StreamType type, Direction direction) {
        return direction == Direction.OUTBOUND
                ? writer(type).isAttached()
                : inbound(type).open() != null;
    }

    /**
     * Whether a lane's stream has brought something lately. A peer sends a link heartbeat in each interval. Of a stream
     * that this member writes, nothing is known.
     */
    private boolean isAlive(StreamType type, Direction direction) {
        long silence = ALIVE_HEARTBEATS
                * environment.config().timers().linkHeartbeatInterval().toNanos();
        StreamReceiver open = inbound(type).open();
        return direction == Direction.INBOUND
                && open != null
                && open.isAlive(environment.scheduler().nanoTime(), silence);
    }

    /**
     * Decides about a stream that the peer asks for, which would replace the one it has.
     *
     * @return another process that claims to be the peer and has its streams, so that this stream must be refused;
     *     empty if it may be opened
     */
    public Optional<StreamOrigin> rivalOf(StreamType type, Direction direction, StreamOrigin origin) {
        DuplicateMemberDetector.Decision decision = duplicates.decide(type, direction, origin);
        for (DuplicateMemberDetector.Slot loser : decision.losers()) {
            closeStream(
                    loser.type(),
                    loser.direction(),
                    new PeerUnreachableException("another process also claims to be member " + id));
        }
        return decision.rival();
    }

    /**
     * Decides about a post of the peer.
     *
     * @return another process that claims to be the peer and has its streams, so that this post must be refused; empty
     *     if it may be taken
     */
    public Optional<StreamOrigin> rivalOfPost(StreamOrigin origin) {
        return duplicates.rivalOfPost(origin);
    }

    /** Returns the peer's last known {@link Protocol#INCARNATION}; null if it is unknown. */
    public @Nullable String incarnation() {
        // The streams of etcd's dialect do not announce it, so it would be stale after each restart.
        return dialect == Dialect.PUSH ? incarnation : null;
    }

    /** Sets the incarnation for which posts are meant. Null lets any incarnation accept them. */
    public void setIncarnation(@Nullable String value) {
        incarnation = value;
    }

    /** Forgets the incarnation if nothing listens at the peer's URL, or the next process would reject the first posts. */
    public void requestFailed(Throwable failure) {
        if (failure instanceof ConnectException || failure.getCause() instanceof ConnectException) {
            incarnation = null;
        }
    }

    /** The peer has responded to a probe, with this {@code X-Rafthttp-Instance-Digest} or without one. */
    public void provedBy(@Nullable String instanceDigest) {
        duplicates.provedBy(instanceDigest);
    }

    /**
     * Runs a check now, and again whenever the peer's URLs, its name or the files of TLS may have changed.
     *
     * @param check closes a stream that the peer has dialled, if its certificate no longer speaks for the peer
     * @return ends the checks
     */
    public Runnable whileTrusted(Runnable check) {
        trustChecks.add(check);
        check.run();
        return () -> trustChecks.remove(check);
    }

    /** Runs the checks of {@link #whileTrusted}. */
    public void closeUntrusted() {
        trustChecks.forEach(Runnable::run);
    }

    /**
     * Accepts a stream that the peer writes. If the peer already has one for that lane, that is closed.
     *
     * @param stream the connection from which the bytes come
     * @param maxSilence how long the stream may bring no byte before it is closed
     * @throws PeerUnreachableException if this peer has been removed meanwhile
     */
    public StreamReceiver accept(StreamType type, InboundStream stream, Duration maxSilence) {
        return accept(type, stream, maxSilence, DialNumber.NONE, Extensions.NONE);
    }

    /** The same for a stream that the peer has dialled. It is closed instead if a later dial has overtaken it. */
    public StreamReceiver accept(
            StreamType type, InboundStream stream, Duration maxSilence, DialNumber dial, Extensions extensions) {
        if (closed) {
            throw new PeerUnreachableException("peer " + id + " has been removed");
        }
        InboundLane lane = inbound(type);
        StreamReceiver receiver = new StreamReceiver(
                inbox,
                stats,
                lane,
                mailbox,
                decoder(type, extensions),
                extensions,
                stream,
                environment.scheduler(),
                maxSilence.toNanos());
        mailbox.execute(() -> {
            lane.accepted(receiver, dial);
            if (!isReceiving()) {
                receiver.close(noNode());
            }
        });
        return receiver;
    }

    /**
     * Accepts a stream that the peer sends as a series of finite posts; otherwise as {@link #accept}.
     *
     * @param id by which its later posts name it
     */
    public BatchReceiver acceptBatches(StreamType type, String id, DialNumber dial, Extensions extensions) {
        BatchReceiver receiver = new BatchReceiver(
                environment,
                extensions,
                stream -> accept(type, stream, environment.config().timers().streamTimeout(), dial, extensions));
        batches.values().removeIf(BatchReceiver::isClosed);
        batches.put(type + id, receiver);
        return receiver;
    }

    /** The stream that {@link #acceptBatches} has accepted under an ID, if it is still known. */
    public Optional<BatchReceiver> batches(StreamType type, String id) {
        return Optional.ofNullable(batches.get(type + id));
    }

    /** Where the events of this peer are recorded, and its timeouts are derived. */
    public PeerStats stats() {
        return stats;
    }

    /** Whether the stream that this member writes on a lane was dialled by etcd, and not by a transport like this one. */
    boolean isReadByEtcd(StreamType type) {
        return duplicates.isHeldWithoutInstance(type, Direction.OUTBOUND);
    }

    /** {@linkplain OutboundStream#finish Finishes} the stream that this member writes on a lane, if there is one. */
    void finishStream(StreamType type) {
        writer(type).finish();
    }

    /** Closes a lane's stream in one direction, if there is one. */
    public void closeStream(StreamType type, Direction direction, Throwable cause) {
        if (direction == Direction.OUTBOUND) {
            writer(type).detach(cause);
        } else {
            mailbox.execute(() -> inbound(type).closeStream(cause));
        }
    }

    /**
     * Takes a message that came as a post of this peer.
     *
     * @return {@link RaftCallback#ACCEPTED}, or a stage that is completed when Raft has taken the message, and completed
     *     exceptionally if Raft fails to take it
     * @throws Exception if Raft threw it, or if the peer is paused
     */
    public CompletionStage<Void> receivedPost(Message m) throws Exception {
        return inbox.takePost(m);
    }

    /** The rule that a message breaks which the peer has posted, which is then counted as dropped; empty if none. */
    public Optional<DropReason> checkPost(Message m) {
        return inbox.checkPost(Envelope.NO_GROUP, m, false);
    }

    /**
     * Begins to send a snapshot with its data. The caller then does the sending.
     *
     * @param ofGroup how many snapshots of the group are already being sent to the peer
     * @param ofAll the same for all groups together
     * @throws RaftTransportException if it cannot be sent now. This has been counted and reported
     */
    public SnapshotDelivery sendingSnapshot(long group, Message m, int ofGroup, int ofAll) {
        int limit = environment.config().limits().postBytes();
        if (closed) {
            stats.dropped(Lane.PIPELINE, group, m, DropReason.CLOSED);
            throw new PeerUnreachableException("peer " + id + " has been removed or closed");
        }
        if (paused) {
            stats.dropped(Lane.PIPELINE, group, m, DropReason.PAUSED);
            throw new PeerUnreachableException("peer " + id + " is paused");
        }
        if (DecodedSize.weight(m) > limit) {
            stats.dropped(Lane.PIPELINE, group, m, DropReason.TOO_LARGE);
            throw new FrameTooLargeException("the message of the snapshot to peer " + id + " has "
                    + m.getSerializedSize() + " bytes without its data, above the limit of " + limit);
        }
        if (group != Envelope.NO_GROUP && !mayTakeGroups()) {
            stats.dropped(Lane.PIPELINE, group, m, DropReason.GROUPS_UNSUPPORTED);
            throw new PeerUnreachableException("peer " + id + " speaks etcd's dialect, which has no groups");
        }
        if (ofGroup >= MAX_SNAPSHOTS || ofAll >= MAX_SNAPSHOTS_OF_GROUPS) {
            stats.dropped(Lane.PIPELINE, group, m, DropReason.QUEUE_FULL);
            throw new PeerUnreachableException((ofGroup >= MAX_SNAPSHOTS ? ofGroup : ofAll)
                    + " snapshots are already being sent to peer " + id + ", which is the limit");
        }
        return new SnapshotDelivery(group, m, urls, environment.scheduler(), stats);
    }

    /** Begins to receive a snapshot from the peer with its data. */
    public SnapshotReceipt receivingSnapshot(long group, long term, long index) {
        return new SnapshotReceipt(group, term, index, environment.scheduler(), stats);
    }

    /** The rule that the message of a snapshot from the peer breaks, which is then counted as dropped; empty if it breaks none. */
    public Optional<DropReason> checkSnapshot(long group, Message m) {
        return inbox.checkPost(group, m, true);
    }

    /**
     * Counts the message of a snapshot from the peer. The caller then gives it to Raft.
     *
     * @throws PeerUnreachableException if the peer is paused
     */
    public void acceptSnapshot(Message m) {
        inbox.acceptPost(m);
    }

    /** Returns whether the peer's streams, posts and snapshots may be accepted. */
    public boolean isReceiving() {
        return inbox.isReceiving();
    }

    /** Returns a number that {@link #stopReceiving} changes. A snapshot must be delivered in the epoch in which it began. */
    public int receiveEpoch() {
        return receiveEpoch.get();
    }

    /** Accepts the peer's messages again. */
    public void startReceiving() {
        inbox.startReceiving();
    }

    /** Closes the streams from the peer and discards its backlog. Both have happened when this method returns. */
    public void stopReceiving() {
        receiveEpoch.incrementAndGet();
        inbox.stopReceiving();
        for (InboundLane lane : inbound.values()) {
            StreamReceiver open = lane.open();
            if (open != null) {
                open.close(noNode());
            }
        }
    }

    private static PeerUnreachableException noNode() {
        return new PeerUnreachableException("the local Raft node has detached");
    }

    public boolean isPaused() {
        return paused;
    }

    public boolean isClosed() {
        return closed;
    }

    /** A dial of one of the peer's URLs has failed. The next dial uses another URL. */
    void dialFailed(StreamType type, URI url, RaftTransportException cause) {
        requestFailed(cause);
        urls.unreachable(url);
        writer(type).dialFailed();
        stats.dialFailed(type, url, cause);
    }

    /** What this member accepts on the streams from the peer. */
    public StreamLimits ownLimits() {
        return ownLimits;
    }

    /** The peer has stated what it accepts on the stream that is about to be attached. */
    public void limitsAnnounced(StreamLimits limits) {
        peerLimits = limits;
    }

    /** Counts a received message of a group that no backlog had space for, and reports it to the peer. */
    public void backlogFull(Envelope envelope) {
        Lane lane = Lane.inGroup(envelope.message().getType());
        inbound(lane == Lane.MSGAPP ? StreamType.MSGAPP : StreamType.MESSAGE).groupDropped(envelope.group());
        stats.droppedReceived(lane, envelope.group(), envelope.message(), DropReason.BACKLOG_FULL);
    }

    /** Closes all streams in both directions, and drops the messages that are queued. */
    public void close() {
        closed = true;

        stats.close();
        PeerUnreachableException cause = new PeerUnreachableException("peer " + id + " has been removed or closed");
        msgApp.close(cause);
        message.close(cause);
        pipeline.close();
        inbox.close();
        mailbox.execute(() -> {
            ticks.cancel();
            inbound.values().forEach(lane -> lane.close(cause));
        });
    }

    public MemberId id() {
        return id;
    }

    /** Decides which member dials the streams. */
    public Dialect dialect() {
        return dialect;
    }

    /** Returns whether the member is a remote rather than a peer. */
    public boolean isRemote() {
        return remote;
    }

    /** Picks the URL to dial. */
    public UrlPicker urls() {
        return urls;
    }

    /** Drops messages in both directions until {@code paused} is false again. */
    public void setPaused(boolean paused) {
        this.paused = paused;
        inbox.setPaused(paused);
    }

    /** The time since which the peer has been active; empty if it is not active. */
    public Optional<Instant> activeSince() {
        return stats.activeSince();
    }

    /** The peer's status now. */
    public PeerStatus status() {
        Map<Lane, LaneStatus> lanes = Map.of(
                Lane.MSGAPP, msgApp.status(),
                Lane.MESSAGE, message.status(),
                Lane.PIPELINE, pipeline.status());
        return new PeerStatus(
                id,
                urls.urls(),
                dialect,
                stats.activeSince(),
                remote,
                paused,
                lanes,
                stats.received(),
                stats.impersonations(),
                stats.link(),
                stats.probe(),
                stats.snapshots(),
                messageLimits());
    }

    private Optional<MessageLimits> messageLimits() {
        int stated = peerLimits.maxMessageBytes();
        return stated == StreamLimits.UNSTATED.maxMessageBytes()
                ? Optional.empty()
                : Optional.of(new MessageLimits(ownLimits.maxMessageBytes(), stated));
    }

    @Override
    public String toString() {
        return "peer " + id + " (" + dialect + ") at " + urls.urls() + (closed ? ", closed" : paused ? ", paused" : "")
                + ", " + msgApp + ", " + message + ", " + pipeline;
    }
}
