package dev.rafthttp.metrics.export;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.rafthttp.MemberId;
import dev.rafthttp.spi.PeerListener;
import dev.rafthttp.spi.TransportListener;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Supplier;

/** Publishes the transport-wide metrics for as long as the transport has at least one peer. Thread-safe. */
final class TransportMeters implements TransportListener {
    private final MemberId local;
    private final SeriesTable table;
    private final LongAdder toUnknown = new LongAdder();
    private final Supplier<Reading> toUnknownSource = () -> Reading.of(toUnknown.doubleValue());

    @GuardedBy("this") private int peers;

    TransportMeters(MemberId local, SeriesTable table) {
        this.local = local;
        this.table = table;
    }

    @Override
    public PeerListener forPeer(MemberId id) {
        return new PeerMeters(local, id, table, this::countPeers);
    }

    /**
     * Returns a listener for an unknown member. All unknown members share one time series, which bounds the metric's
     * cardinality.
     */
    @Override
    public PeerListener forUnknown(MemberId id) {
        return drop -> toUnknown.increment();
    }

    private synchronized void countPeers(int change) {
        Series series = Series.of(Metric.UNKNOWN_PEER_MESSAGES, local);
        if (peers == 0) {
            table.add(series, toUnknownSource);
        }
        peers += change;
        if (peers == 0) {
            table.remove(series, toUnknownSource);
        }
    }
}
