package dev.rafthttp.internal.stats;

import dev.rafthttp.internal.util.Clock;
import dev.rafthttp.spi.PeerListener;
import java.time.Instant;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The time since which a peer has been active; etcd's {@code peerStatus}. A peer is active while a stream is attached.
 * Without a stream, it is active from a successful post until the next post that fails. Guarded by its own lock, which
 * is taken when a stream or post begins or ends.
 */
final class Activity {
    private final Clock clock;
    private final PeerListener metrics;
    private int attachedStreams;
    private boolean closed;
    private @Nullable Instant since;

    Activity(Clock clock, PeerListener metrics) {
        this.clock = clock;
        this.metrics = metrics;
    }

    synchronized void attached() {
        attachedStreams++;
        begin();
    }

    synchronized void detached() {
        if (--attachedStreams == 0) {
            end();
        }
    }

    synchronized void posted() {
        begin();
    }

    synchronized void postFailed() {
        if (attachedStreams == 0) {
            end();
        }
    }

    /** The peer has been removed. From now on it is not active, whatever its last streams and posts do. */
    synchronized void close() {
        closed = true;
        end();
    }

    synchronized Optional<Instant> since() {
        return Optional.ofNullable(since);
    }

    private void begin() {
        if (since == null && !closed) {
            since = clock.now();
            metrics.active(true);
        }
    }

    private void end() {
        if (since != null) {
            since = null;
            metrics.active(false);
        }
    }

    @Override
    public synchronized String toString() {
        return attachedStreams + " streams attached, " + (since == null ? "not active" : "active since " + since);
    }
}
