package dev.rafthttp.sidecar;

import dev.rafthttp.RaftTransport;
import dev.rafthttp.sidecar.messages.NodeAttachment;
import dev.rafthttp.sidecar.messages.NodeLink;
import dev.rafthttp.sidecar.snapshots.OutgoingSnapshots;
import java.time.Duration;
import java.util.OptionalLong;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Waits during shutdown until all messages and snapshots between the node and its peers have been delivered. */
final class Drain {
    private static final Logger LOG = LoggerFactory.getLogger(Drain.class);

    /** Interval for polling the queues. There is no notification when they become empty. */
    private static final long POLL_INTERVAL_MILLIS = 10;

    /** Minimum time to flush the last messages, even if the node has used up the grace period. */
    private static final Duration MIN_FLUSH = Duration.ofSeconds(1);

    private final RaftTransport transport;
    private final NodeAttachment attachment;
    private final NodeLink link;
    private final OutgoingSnapshots snapshots;
    private OptionalLong startNanos = OptionalLong.empty();

    Drain(RaftTransport transport, NodeAttachment attachment, NodeLink link, OutgoingSnapshots snapshots) {
        this.transport = transport;
        this.attachment = attachment;
        this.link = link;
        this.snapshots = snapshots;
    }

    /** Starts the grace period. If this method is not called, {@link #await} starts it. */
    void begin() {
        startNanos = OptionalLong.of(System.nanoTime());
    }

    /**
     * Waits until everything is delivered or the grace period expires. On timeout, logs a warning and fails the pending
     * snapshots.
     *
     * @return whether everything was delivered
     */
    boolean await(Duration grace) {
        long now = System.nanoTime();
        long remaining = grace.toNanos() - (now - startNanos.orElse(now));
        long deadline = now + Math.max(remaining, Math.min(grace.toNanos(), MIN_FLUSH.toNanos()));
        try {
            while (!isDone()) {
                if (System.nanoTime() - deadline >= 0) {
                    LOG.warn(
                            "shutdown grace period expired; discarding {} outgoing messages, {} outgoing snapshots"
                                    + " and {} incoming messages",
                            pendingToPeers(),
                            snapshots.inFlight(),
                            attachment.status().messages());
                    snapshots.abortAll();
                    return false;
                }
                Thread.sleep(POLL_INTERVAL_MILLIS);
            }
            return true;
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return false;
        }
    }

    private boolean isDone() {
        boolean nodeDrained = !attachment.isAttached() || (attachment.status().messages() == 0 && link.isIdle());
        return nodeDrained && pendingToPeers() == 0 && snapshots.inFlight() == 0;
    }

    private long pendingToPeers() {
        return transport.status().peers().stream()
                .flatMap(peer -> peer.lanes().values().stream())
                .mapToLong(lane -> lane.queuedMessages() + lane.inFlight())
                .sum();
    }
}
