package dev.rafthttp.internal.health;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.rafthttp.internal.concurrent.Clock;
import dev.rafthttp.internal.error.FailureReason;
import dev.rafthttp.internal.error.PeerException;
import dev.rafthttp.internal.log.LogText;
import dev.rafthttp.internal.protocol.RejectedException;
import dev.rafthttp.internal.protocol.Rejection;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;

/**
 * The groups whose snapshot a peer has just rejected for lack of disk space. Raft retries at its next heartbeat, and a
 * sidecar or relay would write each attempt to its own disk before it learns that the peer is still full. Thread-safe.
 */
final class SpaceShortage {
    private static final long PAUSE_SECONDS = 5;
    private static final int MAX_QUOTED_CHARACTERS = 200;

    private final Clock clock;

    /** By group, oldest first. */
    @GuardedBy("this") private final Map<Long, Pause> rejections = new LinkedHashMap<>();

    private record Pause(long nanos, long bytes, Rejection response) {}

    SpaceShortage(Clock clock) {
        this.clock = clock;
    }

    synchronized void recordRejected(long group, long bytes, Rejection response) {
        removeExpired();
        rejections.remove(group);
        rejections.put(group, new Pause(clock.nanoTime(), bytes, response));
    }

    /**
     * Ends the pauses of the snapshots that may fit now, because the peer had room for a similar one. Much larger
     * ones stay paused, or a snapshot that never fits would be written again after each small one.
     */
    synchronized void recordAccepted(long bytes) {
        rejections.values().removeIf(rejected -> rejected.bytes <= 2 * bytes);
    }

    /** Returns the error for a group's next snapshot, with the peer's response as its cause, until the pause is over. */
    synchronized Optional<PeerException> error(long group) {
        removeExpired();
        return Optional.ofNullable(rejections.get(group))
                .map(Pause::response)
                .map(response -> new PeerException(
                        FailureReason.REJECTED,
                        "cannot send snapshot" + LogText.ofGroup(group) + " for " + PAUSE_SECONDS
                                + " s after the peer responded with " + response.status() + " \""
                                + LogText.shortened(response.body().strip(), MAX_QUOTED_CHARACTERS) + "\"",
                        new RejectedException(response)));
    }

    @GuardedBy("this") private void removeExpired() {
        long now = clock.nanoTime();
        Iterator<Pause> oldest = rejections.values().iterator();
        while (oldest.hasNext() && now - oldest.next().nanos >= TimeUnit.SECONDS.toNanos(PAUSE_SECONDS)) {
            oldest.remove();
        }
    }
}
