package dev.rafthttp.internal.server;

import dev.rafthttp.internal.util.Scheduler;
import dev.rafthttp.internal.util.Scheduler.Cancellable;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Ticks all open push streams in turn, on the scheduler's thread. One timer serves all of them, and none runs while
 * there is no stream.
 */
final class StreamTicker {
    private static final Logger LOG = LoggerFactory.getLogger(StreamTicker.class);

    private final Scheduler scheduler;
    private final long periodNanos;
    private final Set<InboundPushStream> streams = ConcurrentHashMap.newKeySet();

    // Guarded by this.
    private @Nullable Cancellable ticks;

    StreamTicker(Scheduler scheduler, long periodNanos) {
        this.scheduler = scheduler;
        this.periodNanos = periodNanos;
    }

    long periodNanos() {
        return periodNanos;
    }

    void add(InboundPushStream stream) {
        streams.add(stream);
        synchronized (this) {
            if (ticks == null) {
                ticks = scheduler.repeat(this::tick, periodNanos, periodNanos);
            }
        }
    }

    void remove(InboundPushStream stream) {
        streams.remove(stream);
    }

    private static void tick(InboundPushStream stream) {
        try {
            stream.tick();
        } catch (RuntimeException | Error e) {
            LOG.error("the tick of a stream failed; other streams are not affected", e);
        }
    }

    private void tick() {
        streams.forEach(StreamTicker::tick);
        synchronized (this) {
            if (ticks != null && streams.isEmpty()) {
                ticks.cancel();
                ticks = null;
            }
        }
    }

    @Override
    public String toString() {
        return "ticker of " + streams.size() + " streams";
    }
}
