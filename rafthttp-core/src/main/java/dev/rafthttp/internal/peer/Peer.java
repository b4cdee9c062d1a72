package dev.rafthttp.internal.peer;

import dev.rafthttp.Dialect;
import dev.rafthttp.DropReason;
import dev.rafthttp.Envelope;
import dev.rafthttp.Lane;
import dev.rafthttp.MemberId;
import dev.rafthttp.PeerStatus;
import dev.rafthttp.PeerStatus.LaneStatus;
import dev.rafthttp.PeerStatus.MessageLimits;
import dev.rafthttp.RaftCallback;
import dev.rafthttp.StreamType;
import dev.rafthttp.internal.codec.GroupFrames;
import dev.rafthttp.internal.concurrent.Mailbox;
import dev.rafthttp.internal.config.TransportConfig;
import dev.rafthttp.internal.error.PeerException;
import dev.rafthttp.internal.health.PeerHealth;
import dev.rafthttp.internal.health.RestartDetector;
import dev.rafthttp.internal.memory.MessageSize;
import dev.rafthttp.internal.net.UrlPicker;
import dev.rafthttp.internal.peer.context.PeerEnvironment;
import dev.rafthttp.internal.peer.context.PeerEvents;
import dev.rafthttp.internal.peer.dial.Connector;
import dev.rafthttp.internal.peer.dial.DialTarget;
import dev.rafthttp.internal.peer.dial.Dialers;
import dev.rafthttp.internal.peer.receive.DuplicateMemberDetector;
import dev.rafthttp.internal.peer.receive.PostReceiver;
import dev.rafthttp.internal.peer.send.Pipeline;
import dev.rafthttp.internal.peer.send.Poster;
import dev.rafthttp.internal.peer.send.StreamWriter;
import dev.rafthttp.internal.protocol.StreamLimits;
import dev.rafthttp.internal.queue.MessageQueue;
import dev.rafthttp.internal.queue.QueuedMessage;
import dev.rafthttp.internal.queue.SnapshotResult;
import dev.rafthttp.internal.stats.PeerStats;
import dev.rafthttp.raftpb.MessageType;
import dev.rafthttp.spi.PeerEvent;
import java.net.URI;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * The link to one member: {@linkplain #pick picks} the lane of each outbound message, and creates and closes the
 * link's components. Corresponds to etcd's {@code peer}, and to its {@code remote}.
 *
 * <p>The link performs no I/O and owns no thread, so the same code runs on Jetty and in the simulation. The network
 * code reports who is at the other end to {@link #identity}, attaches connections to {@link #streams}, and passes
 * posted messages to {@link #posts}.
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
     * Maximum size of a MsgApp that may fall back to the message lane in etcd's dialect. Larger messages use the
     * pipeline, where they cannot delay heartbeats.
     */
    private static final int MAX_FALLBACK_BYTES = 64 << 10;

    private final PeerEnvironment environment;
    private final MemberId id;
    private final Dialect dialect;
    private final UrlPicker urls;
    private final PeerEvents events;
    private final Mailbox mailbox;
    private final Mailbox bulk;

    private final StreamWriter msgApp;
    private final StreamWriter message;
    private final Pipeline pipeline;

    private final PeerStreams streams;
    private final PostReceiver posts;
    private final PeerIdentity identity;
    private final DialTarget dialTarget;
    private final Watchdog watchdog;

    private final AtomicBoolean isHeartbeatFlushScheduled = new AtomicBoolean();
    private volatile boolean remote;
    private volatile boolean closed;
    private volatile boolean isCloseComplete;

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
        this.urls = new UrlPicker(urls, config.requiresCertificates());
        this.events = new PeerEvents(
                config,
                id,
                dialect,
                environment.listeners(),
                environment.reports(),
                environment.scheduler(),
                environment.hooks().outageLevel(),
                environment.node().isSeparate());
        this.mailbox = new Mailbox(environment.writeScheduler()::executeUrgent);
        this.bulk = new Mailbox(environment.writeScheduler()::executeBulk);

        RestartDetector restarts = new RestartDetector(
                () -> identity().incarnation(),
                environment.scheduler(),
                config.timers().unreachableTimeout());
        this.pipeline = new Pipeline(config, environment.scheduler(), bulk, poster, this.urls, events);
        this.msgApp = new StreamWriter(StreamType.MSGAPP, dialect, environment, bulk, events);
        this.message = new StreamWriter(StreamType.MESSAGE, dialect, environment, mailbox, events);

        this.streams = new PeerStreams(
                environment,
                dialect,
                events,
                mailbox,
                msgApp,
                message,
                reader -> identity().incarnationAnnounced(reader),
                restarts);
        this.posts = new PostReceiver(environment, events, streams.inbox());
        var duplicates = new DuplicateMemberDetector(streams::hasStreamDialedByPeer, streams::isPeerPushing);
        this.identity = new PeerIdentity(events.health(), pipeline, bulk, restarts, duplicates, process -> {
            msgApp.detachFrom(process);
            message.detachFrom(process);
        });
        this.dialTarget = new DialTarget(
                id, dialect, this.urls, events, mailbox, msgApp, message, restarts, duplicates, this::isClosed);
        this.watchdog = new Watchdog(environment, this, mailbox);
    }

    /** Queues a message and flushes its lane. Never blocks or throws. */
    public void send(Envelope envelope) {
        enqueue(envelope);
        flush(envelope);
    }

    /** Sends a MsgSnap like any other message. Its lane completes the result. */
    public void send(Envelope snapshot, SnapshotResult result) {
        enqueue(new QueuedMessage(snapshot, result));
        flush(snapshot);
    }

    /**
     * Queues a message. A message for a stream is not written until the next {@link #flush}.
     *
     * @return false if the message was dropped, in which case the drop has already been counted and reported
     */
    public boolean enqueue(Envelope envelope) {
        return enqueue(new QueuedMessage(envelope));
    }

    private boolean enqueue(QueuedMessage queued) {
        Envelope envelope = queued.envelope();
        Lane lane = pick(envelope, queued.size());
        DropReason rejected = rejection(envelope, lane, queued.size());
        if (rejected != null) {
            drop(queued, lane, rejected);
            return false;
        }
        return lane == Lane.PIPELINE ? pipeline.offer(queued) : writer(lane).offer(queued);
    }

    /** Chooses the lane of a message. Corresponds to etcd's {@code pick}. */
    Lane pick(Envelope envelope, int bytes) {
        MessageType type = envelope.message().getType();
        if (envelope.group() != Envelope.NO_GROUP) {
            return Lane.inGroup(type);
        }
        Lane lane = Lane.of(type);
        if (dialect == Dialect.PUSH
                || closed
                || lane == Lane.PIPELINE
                || writer(lane).isUsable()) {
            return lane;
        }
        // WIRE: in etcd's dialect only the peer opens streams, which it does not until it knows this member.
        return message.isUsable() && bytes <= MAX_FALLBACK_BYTES ? Lane.MESSAGE : Lane.PIPELINE;
    }

    private StreamWriter writer(Lane lane) {
        return lane == Lane.MSGAPP ? msgApp : message;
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
            // Also flush the message lane, because a MsgApp may have fallen back to it in etcd's dialect.
            message.flush();
        } else if (delay.isZero() || !GroupFrames.isHeartbeat(type)) {
            writer(Lane.inGroup(type)).flush();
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
        Lane lane = pick(envelope, queued.size());
        if (lane == Lane.PIPELINE
                || envelope.group() != Envelope.NO_GROUP
                || rejection(envelope, lane, queued.size()) != null) {
            send(envelope);
            return RaftCallback.ACCEPTED;
        }
        return writer(lane).put(queued);
    }

    /**
     * Returns a condition that holds while the message would be treated as it would be now, and its queue has not been
     * discarded.
     */
    public BooleanSupplier watchQueue(Envelope envelope) {
        int bytes = MessageSize.of(envelope.message());
        Lane lane = pick(envelope, bytes);
        MessageQueue queue =
                lane == Lane.PIPELINE ? pipeline.queue() : writer(lane).queue();
        long resets = queue.resets();
        return () -> !closed && pick(envelope, bytes) == lane && queue.resets() == resets;
    }

    /** Returns the reason why a message cannot be sent on a lane, or null if it can be sent. */
    public @Nullable DropReason rejection(Envelope envelope, Lane lane, int bytes) {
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
    public int maxBytes(Lane lane) {
        int own = environment.config().maxMessageBytes();
        return lane == Lane.PIPELINE ? Math.min(own, streams.peerLimits().maxMessageBytes()) : own;
    }

    private void drop(QueuedMessage queued, Lane lane, DropReason reason) {
        if (reason == DropReason.TOO_LARGE) {
            int limit = maxBytes(lane);
            boolean isPeersLimit = limit < environment.config().maxMessageBytes();
            events.dropped(events.tooLarge(lane, queued.envelope(), limit, isPeersLimit), queued.result());
        } else {
            events.dropped(lane, queued, reason);
        }
    }

    public PeerIdentity identity() {
        return identity;
    }

    public PeerStreams streams() {
        return streams;
    }

    public PostReceiver posts() {
        return posts;
    }

    /** Creates the dialers that keep this peer's streams open. Call once. The caller starts and closes them. */
    public Dialers newDialers(Connector connector) {
        return new Dialers(environment, connector, dialTarget);
    }

    /** Starts link heartbeats and failure detection. Call once. */
    public void start() {
        announce();
        mailbox.execute(watchdog::start);
    }

    /** Turns a remote into a peer. Its streams and queued messages are kept. */
    public void promote() {
        remote = false;
    }

    /** Tells the listeners that the peer has started, or has been {@linkplain #promote promoted}. */
    public void announce() {
        events.emit(new PeerEvent.Started(this::status));
        if (isCloseComplete) {
            // The peer was removed concurrently, so listeners may have seen the two events in the wrong order.
            events.emit(new PeerEvent.Closed());
        }
    }

    /** Closes all streams and drops all queued messages. */
    public void close() {
        closed = true;
        health().close();
        PeerException cause = PeerException.canceled("peer " + id + " has been removed or closed");
        msgApp.close(cause);
        message.close(cause);
        pipeline.close();
        streams.inbox().close();
        mailbox.execute(() -> {
            watchdog.stop();
            streams.inbound(StreamType.MSGAPP).close(cause);
            streams.inbound(StreamType.MESSAGE).close(cause);
            // Passing through both mailboxes orders the event after the close of every lane.
            bulk.execute(() -> {
                isCloseComplete = true;
                events.emit(new PeerEvent.Closed());
            });
        });
    }

    public PeerStatus status() {
        Map<Lane, LaneStatus> lanes = Map.of(
                Lane.MSGAPP, msgApp.status(),
                Lane.MESSAGE, message.status(),
                Lane.PIPELINE, pipeline.status());
        int peerMaxBytes = streams.peerLimits().maxMessageBytes();
        return new PeerStatus(
                id,
                urls.urls(),
                dialect,
                health().activeSince(),
                stats().stalledSince(),
                remote,
                lanes,
                stats().received(),
                stats().inboundDropped(),
                stats().impersonations(),
                health().probe(),
                stats().snapshots(),
                peerMaxBytes == StreamLimits.UNSTATED.maxMessageBytes()
                        ? Optional.empty()
                        : Optional.of(new MessageLimits(environment.config().maxMessageBytes(), peerMaxBytes)));
    }

    public Optional<Instant> activeSince() {
        return health().activeSince();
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

    public boolean isClosed() {
        return closed;
    }

    public UrlPicker urls() {
        return urls;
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

    public PeerEnvironment environment() {
        return environment;
    }

    /** Visible for testing. */
    DialTarget dialTarget() {
        return dialTarget;
    }

    @Override
    public String toString() {
        return "peer " + id + " (" + dialect + ") at " + urls.urls()
                + (isClosed() ? ", closed" : "") + ", " + msgApp + ", " + message + ", "
                + pipeline;
    }
}
