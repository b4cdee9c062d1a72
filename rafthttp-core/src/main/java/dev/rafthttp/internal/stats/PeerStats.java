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
import dev.rafthttp.internal.error.GracefulClose;
import dev.rafthttp.internal.error.PeerUnreachableException;
import dev.rafthttp.internal.protocol.RejectionResponse;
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
 * Records all events for one peer: counts them, notifies the listeners, logs them and reports them to Raft. Each event
 * is recorded once, by the class that detects it.
 *
 * <p>Thread-safe. No method blocks or throws. {@link #sent} and {@link #received} are called by a {@link BatchCounter}
 * on the message path, and neither lock nor allocate.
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

    /** Accessed only by the thread that calls {@link #evaluate}. */
    private boolean isSlowLogged;

    private volatile boolean closed;
    private volatile @Nullable ProbeStatus probe;

    /**
     * Whether link heartbeats measure the round-trip time. False in etcd's dialect, and for peers that do not
     * acknowledge link heartbeats.
     */
    private volatile boolean hasStreamRoundTrips;

    /** @param dialect determines which member dials the peer's streams */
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
        this.activity = new Activity(scheduler, active -> listeners.dispatch(each -> each.activeChanged(active)));
        this.outage =
                new UnreachableReporter(scheduler, peer, () -> listeners.dispatch(PeerListener::unreachable), reports);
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

    // Outbound messages.

    /**
     * Records messages that were encoded for a stream, or whose post has begun.
     *
     * @param messages the number of messages, all of this type
     * @param bytes the total size of their frames, or the size of the post
     */
    public void sent(Lane lane, MessageType type, int messages, long bytes) {
        counters(lane).sent(messages);
        listeners.dispatchMessages(Direction.OUTBOUND, lane, type, messages, bytes);
    }

    /** Records stream messages that the peer has acknowledged. */
    public void delivered(Lane lane, long messages) {
        counters(lane).delivered(messages);
    }

    /** Records messages whose delivery is unknown because a stream closed or a post failed. */
    public void inDoubt(Lane lane, long messages) {
        if (messages > 0) {
            counters(lane).inDoubt(messages);
            listeners.dispatch(each -> each.inDoubt(lane, messages));
            if (lane != Lane.PIPELINE && !closed) {
                delay.lost(clock.nanoTime());
            }
        }
    }

    /**
     * Records a dropped outbound message. If the message belongs to a group, the drop is reported to that group only.
     */
    public void dropped(Lane lane, long group, Message m, DropReason reason) {
        dropped(
                lane,
                group,
                m,
                reason,
                reason.label(),
                lane == Lane.PIPELINE && (reason == DropReason.REFUSED || reason == DropReason.UNREACHABLE));
    }

    private void dropped(Lane lane, long group, Message m, DropReason reason, String cause, boolean isPostOutcome) {
        boolean isInGroup = group != Envelope.NO_GROUP;
        counters(lane).dropped(reason);
        listeners.dispatch(each -> each.dropped(Direction.OUTBOUND, lane, group, m.getType(), reason));

        if (m.getType() == MessageType.MsgSnap && !isPostOutcome) {
            snapshotFailed(group, m, cause);
        }
        if (closed || reason == DropReason.PAUSED) {
            return;
        }
        boolean isOutage = reason == DropReason.STREAM_LOST || reason == DropReason.UNREACHABLE;
        if (!isInGroup || (isOutage && !isPostOutcome)) {
            outage.lost();
        } else if (lane != Lane.PIPELINE) {
            reportDropped(group, reason);
        }
        if (isOutage || (outageLog.isOngoing() && reason != DropReason.GROUPS_UNSUPPORTED)) {
            outageLog.messageDropped();
        } else {
            dropLog.sending(lane, group, m, reason);
        }
    }

    /**
     * Records an outbound message that was dropped for exceeding a size limit.
     *
     * @param isPeersLimit whether the limit is the peer's rather than this member's
     */
    public void tooLarge(Lane lane, Envelope envelope, int limit, boolean isPeersLimit) {
        String cause = dropLog.tooLarge(lane, envelope, limit, isPeersLimit);
        listeners.dispatch(
                each -> each.tooLarge(envelope.group(), envelope.message().getType(), cause));
        dropped(lane, envelope.group(), envelope.message(), DropReason.TOO_LARGE, cause, false);
    }

    /**
     * Reports to Raft that the peer has dropped messages from a group's backlog. The drops are counted by the peer, not
     * locally.
     */
    public void droppedByPeer(long group) {
        reportDropped(group, DropReason.BACKLOG_FULL);
    }

    private void reportDropped(long group, DropReason reason) {
        if (!reports.dropped(peer, group, reason)) {
            outage.lost();
        }
    }

    /**
     * Reports to Raft that the peer has rejected stream messages. The rejections are counted by the peer, not locally.
     */
    public void rejectedByPeer() {
        if (!closed) {
            outage.lost();
        }
    }

    /** Reports to Raft that the peer has received a MsgSnap. */
    public void snapshotDelivered(long group, Message m) {
        listeners.dispatch(each -> each.snapshotReported(group, Optional.empty()));
        reports.snapshot(new Envelope(peer, group, m), SnapshotStatus.FINISH);
    }

    /** Reports to Raft that sending a MsgSnap has failed. */
    public void snapshotFailed(long group, Message m, String cause) {
        listeners.dispatch(each -> each.snapshotReported(group, Optional.of(cause)));
        reports.snapshot(new Envelope(peer, group, m), SnapshotStatus.FAILURE);
    }

    // Outbound streams.

    /** Records that an outbound stream was attached. */
    public void attached(StreamType type) {
        // Reset the flag, because the peer may have restarted with a different version.
        hasStreamRoundTrips = false;
        LOG.debug("opened the {} stream to peer {}", type.label(), peer);
        if (dialect == Dialect.PUSH) {
            outageLog.streamOpened(type);
        }
        reachable();
        listeners.dispatch(each -> each.streamOpened(type, Direction.OUTBOUND));
    }

    /** Records the loss of an attached outbound stream. */
    public void detached(StreamType type, Throwable cause) {

        delay.detached(type.lane());
        failure(type.lane(), cause);
        activity.detached();
        if (!closed) {
            LOG.debug("closed the {} stream to peer {}: {}", type.label(), peer, cause.getMessage());
            // In etcd's dialect, the loss of an outbound stream may be detected long after the peer has recovered, so
            // log an outage only in the push dialect.
            if (dialect == Dialect.PUSH) {
                dialedStreamLost(type, cause);
            }
            outage.lost();
        }
        listeners.dispatch(each -> each.streamClosed(type, Direction.OUTBOUND, cause));
    }

    /** Records the graceful close of an outbound stream. */
    public void finished(StreamType type, Throwable cause) {

        activity.detached();
        listeners.dispatch(each -> each.streamClosed(type, Direction.OUTBOUND, cause));
    }

    /** Records a local failure of a lane, such as an exception from its encoder or sink. */
    public void failed(StreamType type, Throwable cause) {
        listeners.dispatch(each -> each.streamFailed(type.lane()));
        LOG.error("closing the {} stream to peer {} after an unexpected error", type.label(), peer, cause);
    }

    /** Records the loss of a stream that this member dialed. */
    public void dialedStreamLost(StreamType type, Throwable cause) {
        if (!closed) {
            outageLog.streamLost(type, cause);
        }
    }

    /** Records a failed dial. */
    public void dialFailed(StreamType type, URI url, RaftTransportException cause) {
        failure(type.lane(), cause);
        outage.dialFailed();
        if (!closed) {
            outageLog.dialFailed(type, cause);
        }
        LOG.debug("cannot dial the {} stream to peer {} at {}: {}", type.label(), peer, url, cause.getMessage());
        dialAbandoned(type, cause);
    }

    /** Notifies the listeners that a dial has failed or been canceled. */
    public void dialAbandoned(StreamType type, RaftTransportException cause) {
        listeners.dispatch(each -> each.dialFailed(type, cause));
    }

    public void versionAnnounced(ServerVersion version) {
        listeners.dispatch(each -> each.versionAnnounced(version));
    }

    /** Records the round-trip time of a link heartbeat. */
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
        listeners.dispatch(each -> each.roundTrip(type.lane(), nanos));
    }

    /** Records the age of a lane's oldest queued message. */
    public void waited(StreamType type, long nanos) {
        delay.waited(type.lane(), nanos);
    }

    // Outbound posts and snapshots.

    /** Records a successful post. */
    public void posted(Message m) {
        posted(Envelope.NO_GROUP, m);
    }

    /** Records a successful post or upload in the given group. */
    public void posted(long group, Message m) {
        counters(Lane.PIPELINE).delivered(1);
        activity.posted();
        outage.ended();
        outageLog.reached();
        if (m.getType() == MessageType.MsgSnap) {
            snapshotDelivered(group, m);
        }
    }

    /** Records an error response to a post. The message counts as dropped only if the peer itself rejected it. */
    public void postRejected(Message m, RaftTransportException cause) {
        postRejected(Envelope.NO_GROUP, m, cause);
    }

    /** Records an error response to a post or upload in the given group. */
    public void postRejected(long group, Message m, RaftTransportException cause) {
        if (cause.getCause() instanceof RejectionResponse response && !response.isDefinite()) {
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
     * Records a post that received no response.
     *
     * @param begun whether the message may have been partly written
     */
    public void postFailed(Message m, boolean begun, Throwable cause) {
        postFailed(Envelope.NO_GROUP, m, begun, cause);
    }

    /** Records that a post or upload in the given group received no response. */
    public void postFailed(long group, Message m, boolean begun, Throwable cause) {
        if (!closed && !activity.hasStreams()) {
            outageLog.failed("failed to send POST request to peer " + peer + ": " + Failures.brief(cause));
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
            LOG.debug("failed to send {} to peer {} in a POST request: {}", m.getType(), peer, Failures.brief(cause));
        }
    }

    /** Records the start of a snapshot transfer in either direction. {@link #snapshotEnded} must follow. */
    public SnapshotMeter snapshotBegun(boolean outbound, long group, long term, long index) {
        SnapshotMeter meter = new SnapshotMeter(outbound, group, term, index, clock, this);
        snapshots.add(meter);
        return meter;
    }

    /** Records the end of a snapshot transfer. {@code bytes} includes both the message and the data. */
    public void snapshotEnded(SnapshotMeter meter, boolean succeeded, long bytes, long tookNanos) {
        snapshots.remove(meter);
        listeners.dispatch(each -> each.snapshotEnded(meter.direction(), succeeded, bytes, tookNanos));
    }

    /** Stops tracking a snapshot transfer that never started. */
    public void snapshotWithdrawn(SnapshotMeter meter) {
        snapshots.remove(meter);
    }

    void snapshotProgress(SnapshotMeter meter) {
        if (snapshots.contains(meter)) {
            SnapshotProgress progress = meter.progress();
            listeners.dispatch(each -> each.snapshotProgress(progress));
        }
    }

    void snapshotRetried(Direction direction, SnapshotProgress.RetryReason reason) {
        listeners.dispatch(each -> each.snapshotRetried(direction, reason));
    }

    // Inbound messages and streams.

    /**
     * Records messages that were delivered to Raft or to a backlog.
     *
     * @param messages the number of messages, all of this type
     * @param bytes the total size of their frames, or the size of the post
     */
    public void received(Lane lane, MessageType type, int messages, long bytes) {
        received.add(messages);
        listeners.dispatchMessages(Direction.INBOUND, lane, type, messages, bytes);
    }

    /**
     * Records a dropped inbound message. A rejected post is not logged here, because the code that sends the response
     * logs it.
     */
    public void droppedReceived(Lane lane, long group, Message m, DropReason reason) {
        counters(lane).dropped(reason);
        listeners.dispatch(each -> each.dropped(Direction.INBOUND, lane, group, m.getType(), reason));
        switch (reason) {
            case PAUSED, CLOSED, NO_NODE -> {}
            case PROPOSALS_FULL, BACKLOG_FULL -> dropLog.received(lane, group, m, reason);
            default -> {
                if (lane != Lane.PIPELINE) {
                    dropLog.rejected(lane, group, m, reason);
                }
            }
        }
    }

    /**
     * Records a failure of the Raft callback. A failure for a posted message is not logged here, because the code that
     * sends the response logs it.
     */
    public void processFailed(Lane lane, MessageType type, Throwable failure) {
        listeners.dispatch(each -> each.processFailed(lane, type));
        long suppressed = lane == Lane.PIPELINE ? -1 : processLog.acquire();
        if (suppressed >= 0) {
            LOG.warn(
                    "Raft failed to process {} from peer {} ({} lane){}",
                    type,
                    peer,
                    lane.label(),
                    LogLimiter.suffix(suppressed),
                    failure);
        }
    }

    /** Records that an inbound stream was accepted. */
    public void accepted(StreamType type) {
        LOG.debug("opened the {} stream from peer {}", type.label(), peer);
        outageLog.expectShutdown(false);
        if (dialect == Dialect.ETCD) {
            outageLog.streamOpened(type);
            reachable();
        }
    }

    /** Notifies the listeners that an inbound stream has opened. */
    public void begun(StreamType type) {
        listeners.dispatch(each -> each.streamOpened(type, Direction.INBOUND));
    }

    /** Records that an inbound stream has closed. */
    public void ended(StreamType type, Throwable cause) {
        if (dialect == Dialect.ETCD) {
            activity.detached();
        } else if (cause instanceof GracefulClose) {
            closedGracefully();
        }
        listeners.dispatch(each -> each.streamClosed(type, Direction.INBOUND, cause));
    }

    /** Records that the peer has closed an inbound stream gracefully. */
    public void closedGracefully() {
        outageLog.expectShutdown(true);
    }

    /**
     * Logs that an inbound stream has closed. Logs a warning only if the cause is invalid content or an error, because
     * other causes are either routine or part of an outage.
     */
    public void logInboundClosed(StreamType type, Object address, Throwable cause) {
        boolean isBroken = cause instanceof Error
                || (cause instanceof RaftTransportException failure
                        && !(failure instanceof PeerUnreachableException)
                        && !failure.isPermanent());
        LOG.atLevel(isBroken && brokenStreamLog.acquire() >= 0 ? Level.WARN : Level.DEBUG)
                .setCause(cause instanceof Error ? cause : null)
                .log("closed the {} stream from peer {} at {}: {}", type.label(), peer, address, Failures.brief(cause));
    }

    /** Records a corrupt frame on an inbound stream. */
    public void corrupt(StreamType type) {
        listeners.dispatch(each -> each.streamCorrupted(type.lane()));
    }

    /**
     * Counts a request that claimed to be from this peer, but was rejected because it used another member's
     * certificate.
     */
    public void impersonated() {
        impersonated.increment();
    }

    // Peer lifecycle and health.

    /** Notifies the listeners that the peer was added. Safe to call while the peer is being removed. */
    public void started(Supplier<PeerStatus> status) {
        listeners.dispatch(each -> each.started(status));
        if (closed) {
            listeners.dispatch(PeerListener::closed);
        }
    }

    public FailureDetector detector() {
        return detector;
    }

    /** Reports a peer as unreachable because its open streams are silent. */
    public void silent() {
        if (!closed) {
            outage.lost();
        }
    }

    /** Marks a peer as inactive after prolonged silence. */
    public void unresponsive(long silenceNanos) {
        activity.unresponsive();
        outageLog.failed("peer " + peer + " has been silent for " + silenceNanos / 1_000_000 + " ms");
    }

    /** Records that a {@link #silent} peer is responding again. */
    public void responsive() {
        activity.responsive();
        outage.ended();
        outageLog.reached();
    }

    /** Records whether the lane's next stream is batched. */
    public void batched(StreamType type, boolean isBatched) {
        counters(type.lane()).batched(isBatched);
    }

    /** Records the encoding of the lane's next stream, or of the latest snapshot. */
    public void negotiated(Lane lane, boolean hasChecksums, Optional<String> compression) {
        counters(lane).negotiated(hasChecksums, compression);
    }

    /**
     * Records the size of outbound data before and after compression. Both sizes include data that was sent
     * uncompressed.
     */
    public void compressed(Lane lane, int before, int after) {
        counters(lane).compressed(before, after);
    }

    /** Counts inbound data that was corrupted in transit. */
    public void checksumMismatch(Lane lane) {
        counters(lane).checksumMismatch();
    }

    /** Returns whether link heartbeats measure the round trip, which makes probes unnecessary. */
    public boolean hasStreamRoundTrips() {
        return hasStreamRoundTrips;
    }

    /** Records the result of a probe. */
    public void probed(ProbeStatus status) {
        probe = status;
        if (status.healthy()) {
            listeners.dispatch(each -> each.roundTrip(Lane.PIPELINE, status.roundTripNanos()));
            if (!hasStreamRoundTrips) { // Use the probe's round-trip time only if link heartbeats do not provide one.
                delay.roundTrip(Lane.PIPELINE, status.roundTripNanos());
                detector.measured(status.roundTripNanos());
            }
        }
    }

    /** Reevaluates whether the peer is slow, and reports any change. Call several times per second. */
    public void evaluate() {
        delay.evaluate(clock.nanoTime()).filter(changed -> !closed).ifPresent(this::onSlowChanged);
    }

    private void onSlowChanged(LinkStatus now) {
        // Do not warn during an outage. An unreachable peer always appears slow, and the outage is logged separately.
        if (now.slow() && !outageLog.isOngoing()) {
            isSlowLogged = true;
            LOG.warn("peer {} is slow: {}", peer, now);
        } else if (!now.slow() && isSlowLogged) {
            isSlowLogged = false;
            LOG.info("peer {} is no longer slow: {}", peer, now);
        }
        reports.slow(peer, now);
    }

    /** Marks the peer as removed or closed. From now on, only snapshot outcomes are reported to Raft. */
    public void close() {
        closed = true;
        outage.close();
        activity.close();
        listeners.dispatch(PeerListener::closed);
    }

    private void reachable() {
        activity.attached();
        outage.ended();
    }

    private void failure(Lane lane, Throwable cause) {
        counters(lane).failed(clock.now(), cause);
    }

    // Queries.

    /** Returns a lane's status, which combines its counters with the given stream and queue state. */
    public LaneStatus status(Lane lane, boolean attached, int queuedMessages, long queuedBytes, long inFlight) {
        return counters(lane).status(attached, queuedMessages, queuedBytes, inFlight);
    }

    /** Returns the snapshots in flight, oldest first. */
    public List<SnapshotProgress> snapshots() {
        return snapshots.stream().map(SnapshotMeter::progress).toList();
    }

    /** Returns the link's delay statistics, or empty before the first evaluation. */
    public Optional<LinkStatus> link() {
        return delay.status();
    }

    /** Returns the number of messages delivered to Raft. */
    public long received() {
        return received.sum();
    }

    /**
     * Returns the number of requests that claimed to be from this peer, but were rejected because of their
     * certificates.
     */
    public long impersonations() {
        return impersonated.sum();
    }

    /** Returns when the peer became active, or empty if it is inactive. */
    public Optional<Instant> activeSince() {
        return activity.since();
    }

    /** Returns the result of the last probe, or empty if there is none yet. */
    public Optional<ProbeStatus> probe() {
        return Optional.ofNullable(probe);
    }
}
