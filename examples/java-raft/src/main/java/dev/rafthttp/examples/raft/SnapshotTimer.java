package dev.rafthttp.examples.raft;

import java.io.IOException;
import java.time.Duration;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Logs how long each operation on a snapshot blocks the Raft thread. A leader sends no heartbeats meanwhile, so its
 * followers replace it if the operation outlasts their election timeout.
 */
final class SnapshotTimer {
    private static final Logger LOG = LoggerFactory.getLogger(SnapshotTimer.class);

    private final Config config;
    private final LongSupplier nanoTime;

    SnapshotTimer(Config config, LongSupplier nanoTime) {
        this.config = config;
        this.nanoTime = nanoTime;
    }

    /** @param verb names the operation in the past tense, such as "saved" */
    void time(String verb, long index, RaftNode.Task operation) throws IOException {
        long start = nanoTime.getAsLong();
        operation.run();
        Duration duration = Duration.ofNanos(nanoTime.getAsLong() - start);
        Duration electionTimeout = config.tick().multipliedBy(Raft.ELECTION_TICKS);
        if (duration.compareTo(electionTimeout) > 0) {
            LOG.warn(
                    "member {} {} the snapshot at index {} in {} ms, which exceeds the election timeout of {} ms and"
                            + " can cause an election; increase the tick or reduce the state",
                    config.id(),
                    verb,
                    index,
                    duration.toMillis(),
                    electionTimeout.toMillis());
        } else {
            LOG.info("member {} {} the snapshot at index {} in {} ms", config.id(), verb, index, duration.toMillis());
        }
    }
}
