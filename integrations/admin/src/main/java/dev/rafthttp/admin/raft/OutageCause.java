package dev.rafthttp.admin.raft;

import java.util.Optional;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * The causes of one outage: the first, and the latest other one that has lasted. A member that is starting again causes
 * errors of its own for a moment, which say nothing about why it was down. Guarded by the {@link Links} lock.
 */
final class OutageCause {
    /** Longer than a dial, so that an error which lasts this long has been confirmed by another one. */
    private static final long LASTING = TimeUnit.SECONDS.toNanos(3);

    private @Nullable String first;
    private boolean isFirstFromDial;
    private @Nullable String later;
    private @Nullable String current;
    private long currentSince;

    /** @param isFromDial whether a dial failed with this error. Otherwise a stream was closed with it */
    void update(String error, boolean isFromDial, long now) {
        if (first == null || (isFromDial && !isFirstFromDial && now - currentSince < LASTING && later == null)) {
            // A closed stream shows only that the member is gone. The dial that follows shows why.
            first = error;
            isFirstFromDial = isFromDial;
        }
        if (!isSame(error, current)) {
            pause(now);
            current = error;
            currentSince = now;
        }
    }

    /** Ends the current error, because another one has replaced it or the member has returned. */
    void pause(long now) {
        later = later(now).orElse(null);
        current = null;
    }

    Optional<String> first() {
        return Optional.ofNullable(first);
    }

    Optional<String> later(long now) {
        boolean hasLasted = current != null && !isSame(current, first) && now - currentSince >= LASTING;
        return Optional.ofNullable(hasLasted ? current : later);
    }

    /** Ignores numbers, because a timeout or a port may differ from one dial to the next. */
    private static boolean isSame(String error, @Nullable String other) {
        return error.equals(other)
                || (other != null && error.replaceAll("\\d+", "").equals(other.replaceAll("\\d+", "")));
    }
}
