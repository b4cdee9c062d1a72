package dev.rafthttp.metrics.export;

import dev.rafthttp.MemberId;
import dev.rafthttp.TransportStatus;
import dev.rafthttp.spi.PeerListener;
import dev.rafthttp.spi.TransportListener;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Supplier;

/** Publishes a running transport's own series, and creates the meters of its peers. Thread-safe. */
final class TransportMeters implements TransportListener {
    private final MemberId local;
    private final ProcessMeters process;
    private final LongAdder toUnknown = new LongAdder();

    TransportMeters(MemberId local, ProcessMeters process) {
        this.local = local;
        this.process = process;
    }

    @Override
    public Runnable onStart(Supplier<TransportStatus> status) {
        Series series = Series.of(Metric.UNKNOWN_PEER_MESSAGES, local);
        Supplier<Reading> source = () -> Reading.of(toUnknown.doubleValue());
        process.table().add(series, source);
        Runnable removeBudget = process.addBudget(() -> status.get().memory());
        Runnable removeCertificates =
                process.addCertificates(() -> status.get().tls().expiry());
        return () -> {
            process.table().remove(series, source);
            removeBudget.run();
            removeCertificates.run();
        };
    }

    @Override
    public PeerListener forPeer(MemberId id) {
        return new PeerMeters(local, id, process.table());
    }

    /**
     * Returns a listener for an unknown member. All unknown members share one time series, which bounds the metric's
     * cardinality.
     */
    @Override
    public PeerListener forUnknown(MemberId id) {
        return drop -> toUnknown.increment();
    }
}
