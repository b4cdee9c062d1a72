package dev.rafthttp.metrics.export;

import dev.rafthttp.DropReason;
import dev.rafthttp.Lane;
import dev.rafthttp.MemberId;
import dev.rafthttp.PeerStatus;
import dev.rafthttp.SnapshotProgress.RetryReason;
import dev.rafthttp.raftpb.MessageType;
import dev.rafthttp.spi.Direction;
import dev.rafthttp.spi.PeerListener;
import dev.rafthttp.spi.StreamType;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicLongArray;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Supplier;
import java.util.stream.Stream;

/** Counts all events of one peer. Any thread. {@link TransportCounts} shows the counts while the peer is present. */
final class PeerCounts implements PeerListener {
    private final MemberId id;
    private final TransportCounts transport;

    final MessageCounts sent = new MessageCounts();
    final MessageCounts received = new MessageCounts();
    final DropCounts dropped = new DropCounts();
    final DropCounts droppedReceived = new DropCounts();
    final Snapshots snapshotsSent = new Snapshots();
    final Snapshots snapshotsReceived = new Snapshots();
    final LongAdder disconnected = new LongAdder();
    final LongAdder impersonated = new LongAdder();
    final LongAdder unreachable = new LongAdder();
    private final LaneCounts[] lanes =
            Stream.of(Lane.values()).map(lane -> new LaneCounts()).toArray(LaneCounts[]::new);

    /** The events of one lane. */
    static final class LaneCounts {
        final LongAdder inDoubt = new LongAdder();
        final LongAdder closed = new LongAdder();
        final LongAdder failed = new LongAdder();
        final LongAdder corrupt = new LongAdder();
        final LongAdder processFailed = new LongAdder();
        final Durations roundTrips = Durations.ofRoundTrips();
    }

    /** The snapshots with data of one direction. */
    static final class Snapshots {
        final AtomicInteger inFlight = new AtomicInteger();
        final AtomicLong bytes = new AtomicLong();
        final LongAdder failed = new LongAdder();
        final Durations durations = Durations.ofSnapshots();
        private final AtomicLongArray retries = new AtomicLongArray(RetryReason.values().length);

        long retries(RetryReason reason) {
            return retries.get(reason.ordinal());
        }

        private void ended(long more) {
            inFlight.decrementAndGet();
            bytes.addAndGet(more);
        }
    }

    PeerCounts(MemberId id, TransportCounts transport) {
        this.id = id;
        this.transport = transport;
    }

    MemberId id() {
        return id;
    }

    Snapshots snapshots(Direction direction) {
        return direction == Direction.OUTBOUND ? snapshotsSent : snapshotsReceived;
    }

    LaneCounts lane(Lane lane) {
        return lanes[lane.ordinal()];
    }

    @Override
    public void started(Supplier<PeerStatus> status) {
        transport.started(this, status);
    }

    @Override
    public void closed() {
        transport.closed(this);
    }

    @Override
    public void sent(Lane lane, MessageType type, int messages, long bytes) {
        if (sent.add(lane, type, messages, bytes)) {
            transport.appeared(this);
        }
    }

    @Override
    public void received(Lane lane, MessageType type, int messages, long bytes) {
        if (received.add(lane, type, messages, bytes)) {
            transport.appeared(this);
        }
    }

    @Override
    public void dropped(Lane lane, MessageType type, DropReason reason) {
        if (dropped.add(lane, type, reason)) {
            transport.appeared(this);
        }
    }

    @Override
    public void droppedReceived(Lane lane, MessageType type, DropReason reason) {
        if (droppedReceived.add(lane, type, reason)) {
            transport.appeared(this);
        }
    }

    @Override
    public void inDoubt(Lane lane, long messages) {
        lane(lane).inDoubt.add(messages);
    }

    @Override
    public void processFailed(Lane lane, MessageType type) {
        lane(lane).processFailed.increment();
    }

    @Override
    public void streamClosed(StreamType type, Direction direction, Throwable cause) {
        if (direction == Direction.OUTBOUND) {
            lane(type.lane()).closed.increment();
        }
    }

    @Override
    public void failed(Lane lane) {
        lane(lane).failed.increment();
    }

    @Override
    public void corrupt(Lane lane) {
        lane(lane).corrupt.increment();
    }

    @Override
    public void impersonated() {
        impersonated.increment();
    }

    @Override
    public void active(boolean active) {
        if (!active) {
            disconnected.increment();
        }
    }

    @Override
    public void unreachable() {
        unreachable.increment();
    }

    @Override
    public void snapshotSending() {
        snapshotsSent.inFlight.incrementAndGet();
    }

    @Override
    public void snapshotSent(long bytes, long nanos) {
        snapshotsSent.ended(bytes);
        snapshotsSent.durations.record(nanos);
    }

    @Override
    public void snapshotSendFailed(long bytes) {
        snapshotsSent.ended(bytes);
        snapshotsSent.failed.increment();
    }

    @Override
    public void snapshotReceiving() {
        snapshotsReceived.inFlight.incrementAndGet();
    }

    @Override
    public void snapshotReceived(long bytes, long nanos) {
        snapshotsReceived.ended(bytes);
        snapshotsReceived.durations.record(nanos);
    }

    @Override
    public void snapshotReceiveFailed(long bytes) {
        snapshotsReceived.ended(bytes);
        snapshotsReceived.failed.increment();
    }

    @Override
    public void snapshotRetried(Direction direction, RetryReason reason) {
        snapshots(direction).retries.incrementAndGet(reason.ordinal());
    }

    @Override
    public void roundTrip(Lane lane, long nanos) {
        lane(lane).roundTrips.record(nanos);
    }

    @Override
    public String toString() {
        return "counts of peer " + id + ": sent " + sent + ", received " + received + ", " + dropped;
    }
}
