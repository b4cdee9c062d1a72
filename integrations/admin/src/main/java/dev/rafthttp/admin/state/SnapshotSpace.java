package dev.rafthttp.admin.state;

import dev.rafthttp.admin.diagnosis.Diagnosis;
import dev.rafthttp.internal.log.Failures;
import dev.rafthttp.internal.log.LogText;
import dev.rafthttp.internal.log.RateLimitedLogger;
import dev.rafthttp.internal.snapshot.receive.StagingDirectory;
import io.prometheus.metrics.core.metrics.GaugeWithCallback;
import io.prometheus.metrics.model.registry.Collector;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.TimeUnit;

/** Reports the space in the snapshot directory of a sidecar or relay, as metrics and as a problem. Thread-safe. */
public final class SnapshotSpace {
    /** Raft retries within seconds, so a rejection that has not recurred for this long is considered resolved. */
    private static final long EXPIRY_NANOS = TimeUnit.SECONDS.toNanos(60);

    private final RateLimitedLogger log = new RateLimitedLogger(SnapshotSpace.class);
    private final StagingDirectory directory;

    private interface Measurement {
        long bytes() throws IOException;
    }

    public SnapshotSpace(StagingDirectory directory) {
        this.directory = directory;
    }

    /** Adds a recent rejection for lack of space to the diagnosis. */
    public void addTo(Diagnosis diagnosis) {
        directory
                .shortage()
                .filter(shortage -> System.nanoTime() - shortage.nanoTime() < EXPIRY_NANOS)
                .ifPresent(shortage -> diagnosis.snapshotDirFull(LogText.size(shortage.neededBytes()) + " more needed, "
                        + LogText.size(shortage.availableBytes()) + " available"));
    }

    /** Returns gauges that read the file system at each scrape. */
    public List<Collector> metrics() {
        return List.of(
                gauge(
                        "rafthttp_snapshot_dir_used_bytes",
                        "Size of the files in the snapshot directory",
                        directory::usedBytes),
                gauge(
                        "rafthttp_snapshot_dir_available_bytes",
                        "Bytes that may still be written to the snapshot directory, within its quota and the disk",
                        directory::availableBytes));
    }

    /** The gauge has no sample if the measurement fails, so that the other metrics can still be scraped. */
    private Collector gauge(String name, String help, Measurement measurement) {
        return GaugeWithCallback.builder()
                .name(name)
                .help(help)
                .callback(gauge -> {
                    try {
                        gauge.call((double) measurement.bytes());
                    } catch (IOException e) {
                        log.warn("cannot measure the snapshot directory: {}", Failures.brief(e));
                    }
                })
                .build();
    }
}
