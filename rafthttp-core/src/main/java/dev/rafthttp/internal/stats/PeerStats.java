package dev.rafthttp.internal.stats;

import dev.rafthttp.Direction;
import dev.rafthttp.DropReason;
import dev.rafthttp.Lane;
import dev.rafthttp.PeerStatus.Encoding;
import dev.rafthttp.PeerStatus.LaneFailure;
import dev.rafthttp.PeerStatus.LaneStatus;
import dev.rafthttp.SnapshotProgress;
import dev.rafthttp.StreamType;
import dev.rafthttp.internal.concurrent.Clock;
import dev.rafthttp.internal.events.InternalEvent;
import dev.rafthttp.internal.events.InternalListener;
import dev.rafthttp.internal.log.Failures;
import dev.rafthttp.raftpb.MessageType;
import dev.rafthttp.spi.PeerEvent;
import java.time.Instant;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArraySet;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicLongArray;
import java.util.concurrent.atomic.LongAdder;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Counts the messages of one peer for its status. Figures that nothing else consumes are recorded directly instead of
 * as events. Thread-safe.
 */
public final class PeerStats implements InternalListener {
    private static final DropReason[] REASONS = DropReason.values();

    /** The number of round-trip samples to keep. At the default link heartbeat interval, they cover about a minute. */
    private static final int ROUND_TRIPS = 128;

    private final Clock clock;
    private final InternalListener events;
    private final Counters[] lanes =
            Stream.of(Lane.values()).map(lane -> new Counters()).toArray(Counters[]::new);
    private final LongAdder received = new LongAdder();
    private final AtomicLongArray inboundDropped = new AtomicLongArray(REASONS.length);
    private final LongAdder impersonated = new LongAdder();

    /** The snapshots in flight. A meter adds and removes itself. */
    private final Set<SnapshotMeter> meters = new CopyOnWriteArraySet<>();

    private volatile Optional<Instant> stalledSince = Optional.empty();

    private static final class Counters {
        final DurationWindow roundTrips = new DurationWindow(ROUND_TRIPS);
        final AtomicLong sent = new AtomicLong();
        final AtomicLong delivered = new AtomicLong();
        final AtomicLong inDoubt = new AtomicLong();
        final AtomicLongArray dropped = new AtomicLongArray(REASONS.length);
        final AtomicLong compactFrames = new AtomicLong();
        final AtomicLong fullFrames = new AtomicLong();
        final AtomicLong bytesBefore = new AtomicLong();
        final AtomicLong bytesAfter = new AtomicLong();
        final AtomicLong mismatches = new AtomicLong();
        volatile @Nullable LaneFailure lastFailure;
        volatile boolean batched;
        volatile boolean hasChecksums;
        volatile Optional<String> compression = Optional.empty();
    }

    /** @param events receives the events of the snapshot meters */
    public PeerStats(Clock clock, InternalListener events) {
        this.clock = clock;
        this.events = events;
    }

    /** Lists a snapshot transfer in the status, until its meter ends. */
    public SnapshotMeter newSnapshotMeter(Direction direction, long group, long term, long index) {
        return new SnapshotMeter(direction == Direction.OUTBOUND, group, term, index, clock, meters, events);
    }

    private Counters of(Lane lane) {
        return lanes[lane.ordinal()];
    }

    @Override
    public void onEvent(PeerEvent event) {
        if (event instanceof PeerEvent.Dropped drop) {
            AtomicLongArray counts = drop.direction() == Direction.INBOUND ? inboundDropped : of(drop.lane()).dropped;
            counts.incrementAndGet(drop.reason().ordinal());
        } else if (event instanceof PeerEvent.InDoubt doubt) {
            of(doubt.lane()).inDoubt.addAndGet(doubt.messages());
        } else if (event instanceof PeerEvent.RoundTrip trip && trip.lane() != Lane.PIPELINE) {
            of(trip.lane()).roundTrips.record(trip.nanos());
        } else if (event instanceof PeerEvent.DialFailed dial && !dial.canceled()) {
            failed(dial.type().lane(), dial.cause());
        } else if (event instanceof PeerEvent.StreamClosed stream && stream.isOutboundLoss()) {
            failed(stream.type().lane(), stream.cause());
        }
    }

    @Override
    public void onEvent(InternalEvent event) {
        if (event instanceof InternalEvent.Posted) {
            delivered(Lane.PIPELINE, 1);
        } else if (event instanceof InternalEvent.PostFailed post) {
            failed(Lane.PIPELINE, post.cause());
        }
    }

    private void failed(Lane lane, Throwable cause) {
        String message = cause.getMessage();
        of(lane).lastFailure = new LaneFailure(clock.now(), message == null ? Failures.brief(cause) : message);
    }

    @Override
    public void sent(Lane lane, MessageType type, int messages, long bytes) {
        of(lane).sent.addAndGet(messages);
    }

    @Override
    public void received(Lane lane, MessageType type, int messages, long bytes) {
        received.add(messages);
    }

    /** Returns the number of messages delivered to Raft. */
    public long received() {
        return received.sum();
    }

    /** See {@link dev.rafthttp.PeerStatus#inboundDropped}. */
    public Map<DropReason, Long> inboundDropped() {
        return byReason(inboundDropped);
    }

    private static Map<DropReason, Long> byReason(AtomicLongArray counts) {
        Map<DropReason, Long> dropped = new EnumMap<>(DropReason.class);
        for (DropReason reason : REASONS) {
            long count = counts.get(reason.ordinal());
            if (count > 0) {
                dropped.put(reason, count);
            }
        }
        return Map.copyOf(dropped);
    }

    /** See {@link dev.rafthttp.PeerStatus#stalledSince}. */
    public Optional<Instant> stalledSince() {
        return stalledSince;
    }

    public void stalledSince(Optional<Instant> time) {
        stalledSince = time;
    }

    /** Counts messages that the peer has acknowledged. */
    public void delivered(Lane lane, long messages) {
        of(lane).delivered.addAndGet(messages);
    }

    /** Records whether the lane's next stream is batched. */
    public void batched(StreamType type, boolean isBatched) {
        of(type.lane()).batched = isBatched;
    }

    /** Records the encoding of the lane's next stream, or of the latest snapshot. */
    public void negotiated(Lane lane, boolean hasChecksums, Optional<String> compression) {
        of(lane).hasChecksums = hasChecksums;
        of(lane).compression = compression;
    }

    /** Counts the outbound frames of msgappv2. */
    public void framed(Lane lane, int compact, int full) {
        of(lane).compactFrames.addAndGet(compact);
        of(lane).fullFrames.addAndGet(full);
    }

    /** Counts outbound bytes before and after compression. Both sizes include data that was sent uncompressed. */
    public void compressed(Lane lane, int before, int after) {
        of(lane).bytesBefore.addAndGet(before);
        of(lane).bytesAfter.addAndGet(after);
    }

    /** Counts inbound data that was corrupted in transit. */
    public void checksumMismatch(Lane lane) {
        of(lane).mismatches.incrementAndGet();
    }

    /** Counts a request that claimed to be from this peer, but used another member's certificate. */
    public void impersonated() {
        impersonated.increment();
    }

    public long impersonations() {
        return impersonated.sum();
    }

    /** Returns the snapshots in flight, oldest first. */
    public List<SnapshotProgress> snapshots() {
        return meters.stream().map(SnapshotMeter::progress).toList();
    }

    /** Returns a lane's status, which combines its counters with the given stream and queue state. */
    public LaneStatus status(Lane lane, boolean attached, int queuedMessages, long queuedBytes, long inFlight) {
        Counters counters = of(lane);
        // Read these counters before the sent counter, so that the status never counts a message as delivered without
        // also counting it as sent.
        long delivered = counters.delivered.get();
        long inDoubt = counters.inDoubt.get();
        Map<DropReason, Long> dropped = byReason(counters.dropped);
        return new LaneStatus(
                attached,
                attached && counters.batched,
                queuedMessages,
                queuedBytes,
                inFlight,
                counters.sent.get(),
                delivered,
                inDoubt,
                dropped,
                counters.roundTrips.quantile(0.5),
                counters.roundTrips.quantile(0.99),
                Optional.ofNullable(counters.lastFailure),
                new Encoding(
                        counters.compactFrames.get(),
                        counters.fullFrames.get(),
                        counters.hasChecksums,
                        counters.compression,
                        counters.bytesBefore.get(),
                        counters.bytesAfter.get(),
                        counters.mismatches.get()));
    }
}
