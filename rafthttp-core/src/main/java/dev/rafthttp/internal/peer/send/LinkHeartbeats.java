package dev.rafthttp.internal.peer.send;

import dev.rafthttp.StreamType;
import dev.rafthttp.internal.protocol.Extensions;
import java.time.Duration;

/**
 * Decides when an outbound stream writes a link heartbeat. Busy streams write them too, in order to measure the
 * round-trip time. Confined to the lane's mailbox.
 */
final class LinkHeartbeats {
    private final long intervalNanos;
    private final long idleIntervalNanos;

    /**
     * If a link heartbeat becomes due within this time after a write, the heartbeat is deferred so that it can share a
     * packet with the next write. Zero unless the stream is in quiet mode.
     */
    private final long piggybackNanos;

    private boolean isDue;
    private long lastDueNanos;
    private long lastMessagesNanos;

    /**
     * Starts as true so that the first link heartbeat is not delayed. The reader considers the stream open only after
     * it has received some data.
     */
    private boolean hasSentSinceHeartbeat = true;

    LinkHeartbeats(StreamType type, long intervalNanos, Extensions extensions) {
        this.intervalNanos = intervalNanos;
        this.idleIntervalNanos = extensions.idleNanos(type, Duration.ofNanos(intervalNanos));
        this.piggybackNanos = extensions.isQuiet() ? intervalNanos / 2 : 0;
    }

    /** Returns how much longer the interval is while the stream is idle. */
    long idleAllowanceNanos() {
        return idleIntervalNanos - intervalNanos;
    }

    void start(long now) {
        lastDueNanos = now;
        lastMessagesNanos = now - piggybackNanos;
    }

    boolean isDue() {
        return isDue;
    }

    void makeDue() {
        isDue = true;
    }

    /** Records the start of a write that contains messages. */
    void recordMessages(long now) {
        lastMessagesNanos = now;
        hasSentSinceHeartbeat = true;
    }

    void recordHeartbeat(boolean isWithMessages) {
        isDue = false;
        hasSentSinceHeartbeat = isWithMessages;
    }

    /** Makes a link heartbeat due if its interval has passed. Returns whether one must be written without delay. */
    boolean tick(long now) {
        if (isDue) {
            return true;
        }
        if (now - lastDueNanos < (hasSentSinceHeartbeat ? intervalNanos : idleIntervalNanos)) {
            return false;
        }
        lastDueNanos = now;
        isDue = true;
        // On a busy stream, send the heartbeat together with the next message, but delay it by at most one tick.
        return !hasSentSinceHeartbeat || piggybackNanos == 0 || now - lastMessagesNanos >= piggybackNanos;
    }
}
