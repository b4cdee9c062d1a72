package dev.rafthttp.internal.stats;

import dev.rafthttp.Dialect;
import dev.rafthttp.Direction;
import dev.rafthttp.DropReason;
import dev.rafthttp.Envelope;
import dev.rafthttp.Lane;
import dev.rafthttp.MemberId;
import dev.rafthttp.PeerStatus;
import dev.rafthttp.PeerStatus.LaneStatus;
import dev.rafthttp.PeerStatus.LinkStatus;
import dev.rafthttp.PeerStatus.ProbeStatus;
import dev.rafthttp.RaftTransportException;
import dev.rafthttp.RemovedMemberException;
import dev.rafthttp.ServerVersion;
import dev.rafthttp.SnapshotProgress;
import dev.rafthttp.SnapshotStatus;
import dev.rafthttp.StreamType;
import dev.rafthttp.internal.config.TransportConfig;
import dev.rafthttp.internal.error.FrameTooLargeException;
import dev.rafthttp.internal.error.PeerUnreachableException;
import dev.rafthttp.internal.error.Reopening;
import dev.rafthttp.internal.relay.RefusalResponse;
import dev.rafthttp.internal.util.Clock;
import dev.rafthttp.internal.util.Failures;
import dev.rafthttp.internal.util.LogLimiter;
import dev.rafthttp.internal.util.Scheduler;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.raftpb.MessageType;
import dev.rafthttp.spi.PeerListener;
import java.net.URI;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArraySet;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/**
 * The one place for the events between this member and a peer. Each is recorded here once, by the class that notices it. This class
 * counts it for the status, passes it to the listeners, logs it, and reports it to Raft.
 *
 * <p>Any thread. No method blocks or throws. {@link #sent} and {@link #received} are on the message path, called by a
 * {@link BatchCounter}, and neither lock nor allocate.
 */
public class PeerStats {
    private static final Logger LOG = LoggerFactory.getLogger(PeerStats.class);

    private final MemberId peer;

    private final Dialect dialect;
    private final Listeners.OfPeer listeners;
    private final RaftReports reports;
    private final Clock clock;
    private final OutageLog outageLog;
    private final LaneCounters[] lanes;
    private final LongAdder received = new LongAdder();
    private final LongAdder impersonated = new LongAdder();
    private final Activity activity;
    private final UnreachableReporter outage;
    private final SlowPeerDetector delay;
    private final DropLog dropLog;
    private final FailureDetector detector;
    private final LogLimiter processLog;
    private final LogLimiter brokenStreamLog;
    private final Set<SnapshotMeter> snapshots = new CopyOnWriteArraySet<>();

    /** Owned by the caller of {@link #evaluate}. */
    private boolean isSlowLogged;

    private volatile boolean closed;
    private volatile @Nullable ProbeStatus probe;

    /** False for etcd's dialect, and for a peer whose acknowledgements do not count link heartbeats. */
    private volatile boolean hasStreamRoundTrips;

    /**
     * Begins with all counts at zero.
     *
     * @param config names this member, and says when a peer is slow
     * @param dialect decides which member dials the peer's streams
     */
    public PeerStats(
            TransportConfig config,
            MemberId peer,
            Dialect dialect,
            Listeners transport,
            RaftReports reports,
            Scheduler scheduler,
            Level outageLevel) {
        this.peer = peer;
        this.outageLog = new OutageLog(peer, scheduler, outageLevel);
        this.dialect = dialect;
        this.listeners = transport.forPeer(peer);
        this.reports = reports;
        this.clock = scheduler;
        this.lanes = Stream.of(Lane.values()).map(lane -> new LaneCounters()).toArray(LaneCounters[]::new);
        this.activity = new Activity(scheduler, active -> listeners.tell(each -> each.activeChanged(active)));
        this.outage =
                new UnreachableReporter(scheduler, peer, () -> listeners.tell(PeerListener::unreachable), reports);
        this.delay = new SlowPeerDetector(config, scheduler.nanoTime());
        this.detector = new FailureDetector(config);
        this.dropLog = new DropLog(config.memberId(), peer, scheduler);
        this.brokenStreamLog = new LogLimiter(scheduler::nanoTime, 4);
        this.processLog = new LogLimiter(scheduler::nanoTime);
    }

    public MemberId peer() {
        return peer;
    }

    private LaneCounters counters(Lane lane) {
        return lanes[lane.ordinal()];
    }

    // Messages to the peer.

    /**
     * Messages are being written: they were encoded for a stream, or the post of one has begun.
     *
     * @param messages how many there are, all of this type
     * @param bytes the size of their frames or of the post
     */
    public void sent(Lane lane, MessageType type, int messages, long bytes) {
        counters(lane).sent(messages);
        listeners.tellMessages(Direction.OUTBOUND, lane, type, messages, bytes);
    }

    /** The peer has confirmed messages of a stream. */
    public void delivered(Lane lane, long messages) {
        counters(lane).delivered(messages);
    }

    /** A stream has closed, or a post has failed, and nobody knows whether the peer has these messages. */
    public void inDoubt(Lane lane, long messages) {
        if (messages > 0) {
            counters(lane).inDoubt(messages);
            listeners.tell(each -> each.inDoubt(lane, messages));
            if (lane != Lane.PIPELINE && !closed) {
                delay.lost(clock.nanoTime());
            }
        }
    }

    /** A message to the peer is dropped. A group gets its own report, or all groups would take the peer for unreachable. */
    public void dropped(Lane lane, long group, Message m, DropReason reason) {
        dropped(
                lane,
                group,
                m,
                reason,
                reason.label(),
                lane == Lane.PIPELINE && (reason == DropReason.REFUSED || reason == DropReason.UNREACHABLE));
    }

    private void dropped(Lane lane, long group, Message m, DropReason reason, String cause, boolean isPostsEnd) {
        boolean isInGroup = group != Envelope.NO_GROUP;
        counters(lane).dropped(reason);
        listeners.tell(each -> each.dropped(Direction.OUTBOUND, lane, group, m.getType(), reason));

        if (m.getType() == MessageType.MsgSnap && !isPostsEnd) {
            snapshotFailed(group, m, cause);
        }
        if (closed || reason == DropReason.PAUSED) {
            return;
        }
        boolean isOutage = reason == DropReason.STREAM_LOST || reason == DropReason.UNREACHABLE;
        if (!isInGroup || (isOutage && !isPostsEnd)) {
            outage.lost();
        } else if (lane != Lane.PIPELINE) {
            reports.dropped(peer, group, reason);
        }
        if (isOutage || (outageLog.isOngoing() && reason != DropReason.GROUPS_UNSUPPORTED)) {
            outageLog.messageDropped();
        } else {
            dropLog.sending(lane, group, m, reason);
        }
    }

    /**
     * A message to the peer is dropped because of its size.
     *
     * @param isPeersLimit whether the peer has stated the limit. If false, it is this member's
     */
    public void tooLarge(Lane lane, Envelope envelope, int limit, boolean isPeersLimit) {
        String cause = dropLog.tooLarge(lane, envelope, limit, isPeersLimit);
        listeners.tell(
                each -> each.tooLarge(envelope.group(), envelope.message().getType(), cause));
        dropped(lane, envelope.group(), envelope.message(), DropReason.TOO_LARGE, cause, false);
    }

    /** The peer has dropped messages of a group from its backlog, and has counted them itself. */
    public void droppedByPeer(long group) {
        reports.dropped(peer, group, DropReason.BACKLOG_FULL);
    }

    /** The peer has rejected messages from a stream. It counts them itself. */
    public void rejectedByPeer() {
        if (!closed) {
            outage.lost();
        }
    }

    /** Reports to Raft that the peer has received a MsgSnap. */
    public void snapshotDelivered(long group, Message m) {
        listeners.tell(each -> each.snapshotReported(group, Optional.empty()));
        reports.snapshot(new Envelope(peer, group, m), SnapshotStatus.FINISH);
    }

    /** Reports to Raft that sending a MsgSnap has failed. */
    public void snapshotFailed(long group, Message m, String cause) {
        listeners.tell(each -> each.snapshotReported(group, Optional.of(cause)));
        reports.snapshot(new Envelope(peer, group, m), SnapshotStatus.FAILURE);
    }

    // Streams to the peer.

    /** A stream to the peer is attached. */
    public void attached(StreamType type) {
        // The peer may have restarted with another version.
        hasStreamRoundTrips = false;
        LOG.debug("opened the {} stream to peer {}", type.label(), peer);
        if (dialect == Dialect.PUSH) {
            outageLog.streamOpened(type);
        }
        reachable();
        listeners.tell(each -> each.streamOpened(type, Direction.OUTBOUND));
    }

    /** A stream to the peer that was attached has closed. */
    public void detached(StreamType type, Throwable cause) {

        delay.detached(type.lane());
        failure(type.lane(), cause);
        activity.detached();
        if (!closed) {
            LOG.debug("closed the {} stream to peer {}: {}", type.label(), peer, cause.getMessage());
            // In etcd's dialect this failure can surface long after the peer is back, so it does not start an outage.
            if (dialect == Dialect.PUSH) {
                dialedStreamLost(type, cause);
            }
            outage.lost();
        }
        listeners.tell(each -> each.streamClosed(type, Direction.OUTBOUND, cause));
    }

    /** A stream to the peer that was attached has ended properly, because this member opens it again. */
    public void finished(StreamType type, Throwable cause) {

        activity.detached();
        listeners.tell(each -> each.streamClosed(type, Direction.OUTBOUND, cause));
    }

    /**
     * A lane failed because of this member: its encoder, its sink, or other code of the transport threw an exception.
     */
    public void failed(StreamType type, Throwable cause) {
        listeners.tell(each -> each.streamFailed(type.lane()));
        LOG.error("the {} lane to peer {} failed; its stream is closed", type.label(), peer, cause);
    }

    /** A stream that this member dialed has failed. */
    public void dialedStreamLost(StreamType type, Throwable cause) {
        if (!closed) {
            outageLog.streamLost(type, cause);
        }
    }

    /** A dial of one of the peer's streams failed. */
    public void dialFailed(StreamType type, URI url, RaftTransportException cause) {
        failure(type.lane(), cause);
        outage.dialFailed();
        if (!closed) {
            outageLog.dialFailed(type, cause);
        }
        LOG.debug("cannot dial the {} stream to peer {} at {}: {}", type.label(), peer, url, cause.getMessage());
        dialAbandoned(type, cause);
    }

    /** A dial that the coupler has asked for is not made. */
    public void dialAbandoned(StreamType type, RaftTransportException cause) {
        listeners.tell(each -> each.dialFailed(type, cause));
    }

    /** The peer has announced its version. */
    public void versionAnnounced(ServerVersion version) {
        listeners.tell(each -> each.versionAnnounced(version));
    }

    /** A link heartbeat of a stream got a response. */
    public void roundTrip(StreamType type, long nanos) {
        if (!hasStreamRoundTrips) {
            hasStreamRoundTrips = true;
            delay.detached(Lane.PIPELINE);
        }
        counters(type.lane()).roundTrip(nanos);
        delay.roundTrip(type.lane(), nanos);
        if (type == StreamType.MESSAGE) {
            detector.measured(nanos);
        }
        listeners.tell(each -> each.roundTrip(type.lane(), nanos));
    }

    /** The oldest message of a lane has waited for so long. */
    public void waited(StreamType type, long nanos) {
        delay.waited(type.lane(), nanos);
    }

    // Posts to the peer, with and without data.

    /** The peer has taken a message that was posted. */
    public void posted(Message m) {
        posted(Envelope.NO_GROUP, m);
    }

    /** The same for a post or upload of any group. */
    public void posted(long group, Message m) {
        counters(Lane.PIPELINE).delivered(1);
        activity.posted();
        outage.ended();
        outageLog.reached();
        if (m.getType() == MessageType.MsgSnap) {
            snapshotDelivered(group, m);
        }
    }

    /** A post got a response other than success. Its message counts as dropped only if the peer itself says so. */
    public void postRefused(Message m, RaftTransportException cause) {
        postRefused(Envelope.NO_GROUP, m, cause);
    }

    /** The same for a post or upload of any group. */
    public void postRefused(long group, Message m, RaftTransportException cause) {
        if (cause.getCause() instanceof RefusalResponse response && !response.isDefinite()) {
            inDoubt(Lane.PIPELINE, 1);
        } else if (cause instanceof FrameTooLargeException) {
            dropped(Lane.PIPELINE, group, m, DropReason.TOO_LARGE, DropReason.TOO_LARGE.label(), true);
        } else {
            dropped(Lane.PIPELINE, group, m, DropReason.REFUSED);
        }
        if (cause instanceof RemovedMemberException removed) {
            reports.removed(removed);
        }
        postEnded(group, m, cause);
    }

    /**
     * A post got no response.
     *
     * @param begun whether a part of it may have been written
     */
    public void postFailed(Message m, boolean begun, Throwable cause) {
        postFailed(Envelope.NO_GROUP, m, begun, cause);
    }

    /** The same for a post or upload of any group. */
    public void postFailed(long group, Message m, boolean begun, Throwable cause) {
        if (!closed && !activity.hasStreams()) {
            outageLog.failed("cannot post to peer " + peer + ": " + Failures.brief(cause));
        }
        if (begun) {
            inDoubt(Lane.PIPELINE, 1);
        } else {
            dropped(Lane.PIPELINE, group, m, DropReason.UNREACHABLE);
        }
        postEnded(group, m, cause);
    }

    private void postEnded(long group, Message m, Throwable cause) {
        failure(Lane.PIPELINE, cause);
        activity.postFailed();
        if (m.getType() == MessageType.MsgSnap) {
            snapshotFailed(group, m, Failures.brief(cause));
        }
        if (!closed && group == Envelope.NO_GROUP) {
            outage.lost();
            LOG.debug("a post of {} to peer {} failed: {}", m.getType(), peer, Failures.brief(cause));
        }
    }

    /** A snapshot with its data begins to be sent or received. {@link #snapshotEnded} must follow. */
    public SnapshotMeter snapshotBegun(boolean outbound, long group, long term, long index) {
        SnapshotMeter meter = new SnapshotMeter(outbound, group, term, index, clock, this);
        snapshots.add(meter);
        return meter;
    }

    /** Records the end of a snapshot, and the bytes of message and data that were transferred. */
    public void snapshotEnded(SnapshotMeter meter, boolean succeeded, long bytes, long tookNanos) {
        snapshots.remove(meter);
        listeners.tell(each -> each.snapshotEnded(meter.direction(), succeeded, bytes, tookNanos));
    }

    /** Forgets a snapshot transfer that never started. */
    public void snapshotWithdrawn(SnapshotMeter meter) {
        snapshots.remove(meter);
    }

    void snapshotProgress(SnapshotMeter meter) {
        if (snapshots.contains(meter)) {
            SnapshotProgress progress = meter.progress();
            listeners.tell(each -> each.snapshotProgress(progress));
        }
    }

    void snapshotRetried(Direction direction, SnapshotProgress.RetryReason reason) {
        listeners.tell(each -> each.snapshotRetried(direction, reason));
    }

    // Messages and streams from the peer.

    /**
     * Messages of the peer were given to Raft or to a backlog in front of it.
     *
     * @param messages how many there were, all of this type
     * @param bytes the size of their frames or of the post
     */
    public void received(Lane lane, MessageType type, int messages, long bytes) {
        received.add(messages);
        listeners.tellMessages(Direction.INBOUND, lane, type, messages, bytes);
    }

    /** A message of the peer is dropped instead of given to Raft. A rejected post is logged with its response. */
    public void droppedReceived(Lane lane, long group, Message m, DropReason reason) {
        counters(lane).dropped(reason);
        listeners.tell(each -> each.dropped(Direction.INBOUND, lane, group, m.getType(), reason));
        switch (reason) {
            case PAUSED, CLOSED, NO_NODE -> {}
            case PROPOSALS_FULL, BACKLOG_FULL -> dropLog.received(lane, group, m, reason);
            default -> {
                if (lane != Lane.PIPELINE) {
                    dropLog.refused(lane, group, m, reason);
                }
            }
        }
    }

    /** Raft failed to take a message of the peer. A failed post is logged where the response is sent. */
    public void processFailed(Lane lane, MessageType type, Throwable failure) {
        listeners.tell(each -> each.processFailed(lane, type));
        long suppressed = lane == Lane.PIPELINE ? -1 : processLog.acquire();
        if (suppressed >= 0) {
            LOG.warn(
                    "Raft failed to take {} from peer {} ({} lane); {} more like it since the last such line",
                    type,
                    peer,
                    lane.label(),
                    suppressed,
                    failure);
        }
    }

    /** A stream that the peer writes is accepted. */
    public void accepted(StreamType type) {
        LOG.debug("opened the {} stream from peer {}", type.label(), peer);
        outageLog.expectShutdown(false);
        if (dialect == Dialect.ETCD) {
            outageLog.streamOpened(type);
            reachable();
        }
    }

    /** A stream that the peer writes is open. */
    public void begun(StreamType type) {
        listeners.tell(each -> each.streamOpened(type, Direction.INBOUND));
    }

    /** An accepted stream that the peer writes has closed. */
    public void ended(StreamType type, Throwable cause) {
        if (dialect == Dialect.ETCD) {
            activity.detached();
        } else if (cause instanceof Reopening) {
            closedGracefully();
        }
        listeners.tell(each -> each.streamClosed(type, Direction.INBOUND, cause));
    }

    /** The peer has closed a stream that it writes  gracefully. */
    public void closedGracefully() {
        outageLog.expectShutdown(true);
    }

    /** Logs the end of a stream that the peer writes. Unless its content was at fault, that is routine or part of an outage. */
    public void logInboundClosed(StreamType type, Object address, Throwable cause) {
        boolean isBroken = cause instanceof Error
                || (cause instanceof RaftTransportException failure
                        && !(failure instanceof PeerUnreachableException)
                        && !failure.isPermanent());
        LOG.atLevel(isBroken && brokenStreamLog.acquire() >= 0 ? Level.WARN : Level.DEBUG)
                .setCause(cause instanceof Error ? cause : null)
                .log("closed the {} stream from peer {} at {}: {}", type.label(), peer, address, Failures.brief(cause));
    }

    /** A stream of the peer brought bytes that are not a frame. */
    public void corrupt(StreamType type) {
        listeners.tell(each -> each.streamCorrupted(type.lane()));
    }

    /** Another member's certificate came with a request in the peer's name, which was refused. */
    public void impersonated() {
        impersonated.increment();
    }

    // The peer as a whole.

    /** The peer has been added. It may have been removed meanwhile. */
    public void started(Supplier<PeerStatus> status) {
        listeners.tell(each -> each.started(status));
        if (closed) {
            listeners.tell(PeerListener::closed);
        }
    }

    /** The timeouts that follow from the round trips. */
    public FailureDetector detector() {
        return detector;
    }

    /** The peer's streams are open, but it has been silent for so long that Raft should know. */
    public void silent() {
        if (!closed) {
            outage.lost();
        }
    }

    /** The peer has been silent for so long that it no longer counts as active. */
    public void unresponsive(long silenceNanos) {
        activity.unresponsive();
        outageLog.failed("peer " + peer + " has been silent for " + silenceNanos / 1_000_000 + " ms");
    }

    /** A peer that was {@link #silent} has been heard again. */
    public void responsive() {
        activity.responsive();
        outage.ended();
        outageLog.reached();
    }

    /** Whether the stream that is about to be attached to a lane consists of finite posts. */
    public void batched(StreamType type, boolean isBatched) {
        counters(type.lane()).batched(isBatched);
    }

    /** What the stream that is about to be attached to a lane has, or the last snapshot. */
    public void negotiated(Lane lane, boolean hasChecksums, Optional<String> compression) {
        counters(lane).negotiated(hasChecksums, compression);
    }

    /** Bytes to the peer have passed a compressor, or have been passed through beside it. */
    public void compressed(Lane lane, int before, int after) {
        counters(lane).compressed(before, after);
    }

    /** Bytes from the peer were damaged on their way. */
    public void checksumMismatch(Lane lane) {
        counters(lane).checksumMismatch();
    }

    /** Whether the link heartbeats of streams measure the round trip, so that probes need not. */
    public boolean hasStreamRoundTrips() {
        return hasStreamRoundTrips;
    }

    /** The peer was probed. */
    public void probed(ProbeStatus status) {
        probe = status;
        if (status.healthy()) {
            listeners.tell(each -> each.roundTrip(Lane.PIPELINE, status.roundTripNanos()));
            if (!hasStreamRoundTrips) { // Nothing else shows a round trip.
                delay.roundTrip(Lane.PIPELINE, status.roundTripNanos());
                detector.measured(status.roundTripNanos());
            }
        }
    }

    /** Decides whether the peer is slow, and reports a change. To be called several times per second. */
    public void evaluate() {
        delay.evaluate(clock.nanoTime()).filter(changed -> !closed).ifPresent(this::slowness);
    }

    private void slowness(LinkStatus now) {
        // An outage makes a peer look slow, and has its own log lines.
        if (now.slow() && !outageLog.isOngoing()) {
            isSlowLogged = true;
            LOG.warn("peer {} is slow: {}", peer, now);
        } else if (!now.slow() && isSlowLogged) {
            isSlowLogged = false;
            LOG.info("peer {} is no longer slow: {}", peer, now);
        }
        reports.slow(peer, now);
    }

    /** The peer has been removed, or the transport is closing. From now on, Raft is told only how snapshots end. */
    public void close() {
        closed = true;
        outage.close();
        activity.close();
        listeners.tell(PeerListener::closed);
    }

    private void reachable() {
        activity.attached();
        outage.ended();
    }

    private void failure(Lane lane, Throwable cause) {
        counters(lane).failed(clock.now(), cause);
    }

    // Questions about the entries.

    /** The counts of a lane. The parameters after the lane are what only the lane itself knows. */
    public LaneStatus status(Lane lane, boolean attached, int queuedMessages, long queuedBytes, long underWay) {
        return counters(lane).status(attached, queuedMessages, queuedBytes, underWay);
    }

    /** The snapshots that are under way, the oldest first. */
    public List<SnapshotProgress> snapshots() {
        return snapshots.stream().map(SnapshotMeter::progress).toList();
    }

    /** How long messages to the peer take; empty before the first evaluation. */
    public Optional<LinkStatus> link() {
        return delay.status();
    }

    /** How many messages of the peer were given to Raft. */
    public long received() {
        return received.sum();
    }

    /** How many requests in the peer's name were refused because of their certificates. */
    public long impersonations() {
        return impersonated.sum();
    }

    /** The time since which the peer has been active; empty if it is not active. */
    public Optional<Instant> activeSince() {
        return activity.since();
    }

    /** The result of the last probe; empty before the first. */
    public Optional<ProbeStatus> probe() {
        return Optional.ofNullable(probe);
    }
}
