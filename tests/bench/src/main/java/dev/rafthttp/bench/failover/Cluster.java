package dev.rafthttp.bench.failover;

import java.io.IOException;
import java.time.Duration;

/** Running members, each in its own process. Not thread-safe. */
interface Cluster extends AutoCloseable {
    Duration TIMEOUT = Duration.ofMinutes(3);
    Duration POLL_INTERVAL = Duration.ofMillis(50);

    /**
     * Waits until all members follow a leader, writes for {@code settle}, and lets the leader fail. Then returns the
     * time until the next committed write, without waiting for the former leader, which is on its way back.
     */
    Duration failOver(Fault fault, Duration settle) throws IOException, InterruptedException;

    /**
     * Like {@link #failOver}, but shuts the leader down as an operator would, and starts it again. Every other member
     * receives a {@link RequestStream} until the former leader is back.
     */
    Disruption restartLeader(Duration settle) throws IOException, InterruptedException;

    @Override
    void close();
}
