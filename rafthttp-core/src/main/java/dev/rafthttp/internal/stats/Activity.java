package dev.rafthttp.internal.stats;

import dev.rafthttp.internal.util.Clock;
import java.time.Instant;
import java.util.Optional;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The time since which a peer has been active; etcd's {@code peerStatus}. A peer is active while a stream is attached.
 * Without a stream, it is active from a successful post until the next post that fails. Guarded by its own lock, which
 * is taken when a stream or post begins or ends.
 */
final class Activity {
    private final Clock clock;
    private final Consumer<Boolean> changed;
    private int attachedStreams;
    private boolean closed;
    private @Nullable Instant since;

    Activity(Clock clock, Consumer<Boolean> changed) {
        this.clock = clock;
        this.changed = changed;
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

    /** The peer is silent. Its streams may stay open, but it is not active before it has been heard again. */
    synchronized void unresponsive() {
        end();
    }

    synchronized void responsive() {
        if (attachedStreams > 0) {
            begin();
        }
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
            changed.accept(true);
        }
    }

    private void end() {
        if (since != null) {
            since = null;
            changed.accept(false);
        }
    }

    @Override
    public synchronized String toString() {
        return attachedStreams + " streams attached, " + (since == null ? "not active" : "active since " + since);
    }
}
