package dev.rafthttp.metrics.export;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.rafthttp.Direction;
import dev.rafthttp.Lane;
import dev.rafthttp.MemberId;
import dev.rafthttp.PeerStatus;
import dev.rafthttp.PeerStatus.LaneStatus;
import dev.rafthttp.SnapshotProgress;
import dev.rafthttp.SnapshotProgress.RetryReason;
import dev.rafthttp.StreamType;
import dev.rafthttp.raftpb.MessageType;
import dev.rafthttp.spi.PeerEvent;
import dev.rafthttp.spi.PeerListener;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicReferenceArray;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Supplier;
import java.util.function.ToDoubleFunction;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Publishes a peer's time series while the peer is running. Some values are read from the peer's status, and the rest
 * are counted by this class.
 *
 * <p>Thread-safe. The lock is acquired only to add or remove series.
 */
final class PeerMeters implements PeerListener {
    private static final int TYPES = MessageType.values().length;

    private final MemberId local;
    private final MemberId peer;
    private final SeriesTable table;
    private final Map<Series, LongAdder> counters = new ConcurrentHashMap<>();
    private final Map<Lane, Histogram> roundTrips = new EnumMap<>(Lane.class);
    private final Histogram snapshotsSent = Histogram.ofSnapshots();
    private final Histogram snapshotsReceived = Histogram.ofSnapshots();

    @GuardedBy("this") private final Map<Series, Supplier<Reading>> sources = new HashMap<>();

    @GuardedBy("this") private boolean published;

    private final ByType sentMessages = new ByType(Metric.SENT_MESSAGES);
    private final ByType sentBytes = new ByType(Metric.SENT_BYTES);
    private final ByType receivedMessages = new ByType(Metric.RECEIVED_MESSAGES);
    private final LongAdder allSentBytes;
    private final LongAdder allReceivedBytes;

    PeerMeters(MemberId local, MemberId peer, SeriesTable table) {
        this.local = local;
        this.peer = peer;
        this.table = table;
        allSentBytes = counter(Metric.PEER_SENT_BYTES, peer);
        allReceivedBytes = counter(Metric.PEER_RECEIVED_BYTES, peer);
        for (Lane lane : Lane.values()) {
            Histogram histogram = Histogram.ofRoundTrips();
            roundTrips.put(lane, histogram);
            add(
                    lane == Lane.PIPELINE
                            ? Series.of(Metric.PROBE_ROUND_TRIPS, peer)
                            : Series.of(Metric.ROUND_TRIPS, local, peer, lane.label()),
                    histogram);
        }
        add(Series.of(Metric.SNAPSHOT_SEND_DURATIONS, peer), snapshotsSent);
        add(Series.of(Metric.SNAPSHOT_RECEIVE_DURATIONS, peer), snapshotsReceived);
        addZeroCounters();
    }

    /**
     * Initializes the counters to 0. Otherwise, the Prometheus {@code increase} function would miss each counter's
     * first increment.
     */
    private void addZeroCounters() {
        Stream.of(
                        Metric.SEND_FAILURES,
                        Metric.RECEIVE_FAILURES,
                        Metric.SNAPSHOTS_SENT,
                        Metric.SNAPSHOT_SEND_FAILURES,
                        Metric.SNAPSHOTS_RECEIVED,
                        Metric.SNAPSHOT_RECEIVE_FAILURES)
                .forEach(metric -> counter(metric, peer));
        counter(Metric.DISCONNECTS, local, peer);
        counter(Metric.UNREACHABLE_REPORTS, local, peer);
        for (Lane lane : Lane.values()) {
            laneCounter(Metric.PROCESS_FAILURES, lane);
        }
        for (StreamType type : StreamType.values()) {
            Stream.of(Metric.CLOSED_STREAMS, Metric.FAILED_STREAMS, Metric.CORRUPT_STREAMS)
                    .forEach(metric -> laneCounter(metric, type.lane()));
        }
        for (Direction direction : Direction.values()) {
            for (RetryReason reason : RetryReason.values()) {
                counter(Metric.SNAPSHOT_RETRIES, local, peer, label(direction), reason.label());
            }
        }
    }

    @Override
    public void onEvent(PeerEvent event) {
        if (event instanceof PeerEvent.Started started) {
            started(started.status());
        } else if (event instanceof PeerEvent.Closed) {
            publish(false);
        } else if (event instanceof PeerEvent.Dropped drop) {
            String lane = drop.lane().label();
            String reason = drop.reason().label();
            counter(Metric.DROPPED_MESSAGES, local, peer, label(drop.direction()), lane, drop.type(), reason)
                    .increment();
            counter(drop.direction() == Direction.OUTBOUND ? Metric.SEND_FAILURES : Metric.RECEIVE_FAILURES, peer)
                    .increment();
        } else if (event instanceof PeerEvent.InDoubt doubt) {
            counter(Metric.SEND_FAILURES, peer).add(doubt.messages());
        } else if (event instanceof PeerEvent.ProcessFailed failed) {
            laneCounter(Metric.PROCESS_FAILURES, failed.lane()).increment();
        } else if (event instanceof PeerEvent.StreamClosed stream && stream.direction() == Direction.OUTBOUND) {
            laneCounter(Metric.CLOSED_STREAMS, stream.type().lane()).increment();
        } else if (event instanceof PeerEvent.StreamFailed stream && stream.direction() == Direction.OUTBOUND) {
            laneCounter(Metric.FAILED_STREAMS, stream.type().lane()).increment();
        } else if (event instanceof PeerEvent.StreamFailed stream && stream.direction() == Direction.INBOUND) {
            laneCounter(Metric.CORRUPT_STREAMS, stream.type().lane()).increment();
            counter(Metric.RECEIVE_FAILURES, peer).increment();
        } else if (event instanceof PeerEvent.ActiveChanged change && !change.active()) {
            counter(Metric.DISCONNECTS, local, peer).increment();
        } else if (event instanceof PeerEvent.Unreachable) {
            counter(Metric.UNREACHABLE_REPORTS, local, peer).increment();
        } else if (event instanceof PeerEvent.SnapshotEnded snapshot) {
            snapshotEnded(snapshot.direction(), snapshot.succeeded(), snapshot.bytes(), snapshot.nanos());
        } else if (event instanceof PeerEvent.SnapshotRetried retry) {
            counter(
                            Metric.SNAPSHOT_RETRIES,
                            local,
                            peer,
                            label(retry.direction()),
                            retry.reason().label())
                    .increment();
        } else if (event instanceof PeerEvent.RoundTrip trip) {
            Objects.requireNonNull(roundTrips.get(trip.lane())).record(trip.nanos());
        }
    }

    private void started(Supplier<PeerStatus> status) {
        StatusSeries series = new StatusSeries(status);
        if (!status.get().remote()) {
            series.add(Metric.ACTIVE_PEERS, now -> flag(now.activeSince().isPresent()), local, peer);
        }
        series.add(Metric.IMPERSONATIONS, PeerStatus::impersonated, local, peer);
        series.add(
                Metric.CLOCK_DIFFERENCE,
                now -> now.probe()
                        .map(probe -> probe.clockDifferenceNanos() / 1e9)
                        .orElse(0.0),
                local,
                peer);
        for (Lane lane : Lane.values()) {
            series.addLane(Metric.QUEUED_MESSAGES, lane, LaneStatus::queuedMessages);
            series.addLane(Metric.IN_DOUBT_MESSAGES, lane, LaneStatus::inDoubt);
            series.addLane(
                    Metric.CHECKSUM_MISMATCHES, lane, now -> now.encoding().checksumMismatches());
        }
        for (StreamType type : StreamType.values()) {
            series.addLane(Metric.STREAM_ATTACHED, type.lane(), now -> flag(now.attached()));
            series.addLane(Metric.STREAM_BATCHED, type.lane(), now -> flag(now.batched()));
        }
        series.addLane(Metric.COMPACT_FRAMES, Lane.MSGAPP, now -> now.encoding().compactFrames());
        series.addLane(Metric.FULL_FRAMES, Lane.MSGAPP, now -> now.encoding().fullFrames());
        series.addSnapshots(Metric.SNAPSHOTS_SENDING, Direction.OUTBOUND);
        series.addSnapshots(Metric.SNAPSHOTS_RECEIVING, Direction.INBOUND);
        publish(true);
    }

    @Override
    public void sent(Lane lane, MessageType type, int messages, long bytes) {
        sentMessages.add(lane, type, messages);
        sentBytes.add(lane, type, bytes);
        allSentBytes.add(bytes);
    }

    @Override
    public void received(Lane lane, MessageType type, int messages, long bytes) {
        receivedMessages.add(lane, type, messages);
        allReceivedBytes.add(bytes);
    }

    private void snapshotEnded(Direction direction, boolean succeeded, long bytes, long nanos) {
        boolean sent = direction == Direction.OUTBOUND;
        (sent ? allSentBytes : allReceivedBytes).add(bytes);
        if (succeeded) {
            counter(sent ? Metric.SNAPSHOTS_SENT : Metric.SNAPSHOTS_RECEIVED, peer)
                    .increment();
            (sent ? snapshotsSent : snapshotsReceived).record(nanos);
        } else {
            counter(sent ? Metric.SNAPSHOT_SEND_FAILURES : Metric.SNAPSHOT_RECEIVE_FAILURES, peer)
                    .increment();
        }
    }

    private LongAdder laneCounter(Metric metric, Lane lane) {
        return counter(metric, local, peer, lane.label());
    }

    /** Returns the counter for a series, creating it on first use. */
    private LongAdder counter(Metric metric, Object... labels) {
        return counters.computeIfAbsent(Series.of(metric, labels), series -> {
            LongAdder counter = new LongAdder();
            add(series, () -> Reading.of(counter.doubleValue()));
            return counter;
        });
    }

    private synchronized void add(Series series, Supplier<Reading> source) {
        if (sources.putIfAbsent(series, source) == null && published) {
            table.add(series, source);
        }
    }

    private synchronized void publish(boolean publish) {
        if (publish != published) {
            published = publish;
            sources.forEach(publish ? table::add : table::remove);
        }
    }

    private static String label(Direction direction) {
        return direction == Direction.OUTBOUND ? "to" : "from";
    }

    private static int flag(boolean value) {
        return value ? 1 : 0;
    }

    /** Caches a metric's counters by lane and type, to avoid an allocation for each message. */
    private final class ByType {
        private final Metric metric;
        private final AtomicReferenceArray<@Nullable LongAdder> cache =
                new AtomicReferenceArray<>(Lane.values().length * TYPES);

        ByType(Metric metric) {
            this.metric = metric;
        }

        void add(Lane lane, MessageType type, long amount) {
            int index = lane.ordinal() * TYPES + type.getNumber();
            LongAdder counter = cache.get(index);
            if (counter == null) {
                counter = counter(metric, local, peer, lane.label(), type);
                cache.set(index, counter);
            }
            counter.add(amount);
        }
    }

    /** Adds series that are read from the peer's status. */
    private final class StatusSeries {
        private final Supplier<PeerStatus> status;

        StatusSeries(Supplier<PeerStatus> status) {
            this.status = status;
        }

        void add(Metric metric, ToDoubleFunction<PeerStatus> value, Object... labels) {
            PeerMeters.this.add(Series.of(metric, labels), () -> Reading.of(value.applyAsDouble(status.get())));
        }

        void addLane(Metric metric, Lane lane, ToDoubleFunction<LaneStatus> value) {
            add(
                    metric,
                    now -> value.applyAsDouble(
                            Objects.requireNonNull(now.lanes().get(lane))),
                    local,
                    peer,
                    lane.label());
        }

        void addSnapshots(Metric inFlight, Direction direction) {
            add(inFlight, now -> (double) snapshots(now, direction).count(), peer);
            add(
                    Metric.SNAPSHOT_RATE,
                    now -> snapshots(now, direction)
                            .mapToDouble(SnapshotProgress::bytesPerSecond)
                            .sum(),
                    local,
                    peer,
                    label(direction));
            add(
                    Metric.SNAPSHOT_REMAINING,
                    now -> snapshots(now, direction)
                            .flatMap(snapshot -> snapshot.remaining().stream())
                            .mapToDouble(remaining -> remaining.toMillis() / 1e3)
                            .max()
                            .orElse(0),
                    local,
                    peer,
                    label(direction));
        }

        private static Stream<SnapshotProgress> snapshots(PeerStatus status, Direction direction) {
            return status.snapshots().stream()
                    .filter(snapshot -> snapshot.outbound() == (direction == Direction.OUTBOUND));
        }
    }
}
