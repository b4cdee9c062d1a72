package dev.rafthttp.internal.stats;

import dev.rafthttp.internal.util.Clock;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.Optional;
import java.util.Queue;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Tracks when a peer became active, like etcd's {@code peerStatus}. A peer is active while a stream is attached. If no
 * stream is attached, a successful post makes the peer active and a failed post makes it inactive.
 *
 * <p>Thread-safe. Changes are reported in order and outside the lock. If another thread is already reporting, that
 * thread also reports the new change.
 */
final class Activity {
    private final Clock clock;
    private final Consumer<Boolean> changed;

    // Guarded by this.
    private final Queue<Boolean> unreported = new ArrayDeque<>();
    private boolean reporting;
    private int attachedStreams;
    private boolean closed;
    private @Nullable Instant since;

    /** @param changed called when the peer becomes active or inactive. Must not throw */
    Activity(Clock clock, Consumer<Boolean> changed) {
        this.clock = clock;
        this.changed = changed;
    }

    void attached() {
        update(() -> {
            attachedStreams++;
            begin();
        });
    }

    void detached() {
        update(() -> {
            if (--attachedStreams == 0) {
                end();
            }
        });
    }

    void posted() {
        update(this::begin);
    }

    /** Marks a silent peer as inactive until it responds again, even if its streams remain open. */
    void unresponsive() {
        update(this::end);
    }

    void responsive() {
        update(() -> {
            if (attachedStreams > 0) {
                begin();
            }
        });
    }

    void postFailed() {
        update(() -> {
            if (attachedStreams == 0) {
                end();
            }
        });
    }

    /** Marks a removed peer as permanently inactive. */
    void close() {
        update(() -> {
            closed = true;
            end();
        });
    }

    synchronized boolean hasStreams() {
        return attachedStreams > 0;
    }

    synchronized Optional<Instant> since() {
        return Optional.ofNullable(since);
    }

    private void begin() {
        if (since == null && !closed) {
            since = clock.now();
            unreported.add(true);
        }
    }

    private void end() {
        if (since != null) {
            since = null;
            unreported.add(false);
        }
    }

    private void update(Runnable change) {
        synchronized (this) {
            change.run();
            if (reporting || unreported.isEmpty()) {
                return;
            }
            reporting = true;
        }
        for (Boolean active = nextReport(); active != null; active = nextReport()) {
            changed.accept(active);
        }
    }

    private synchronized @Nullable Boolean nextReport() {
        reporting = !unreported.isEmpty();
        return unreported.poll();
    }
}
