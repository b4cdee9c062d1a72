package dev.rafthttp.admin.raft;

import dev.rafthttp.internal.health.OutageKind;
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

    private @Nullable Failure first;
    private @Nullable Failure later;
    private @Nullable Failure current;
    private long currentSince;

    /**
     * Why a link is down.
     *
     * @param kind the part that has failed, or null if the error does not show it
     * @param isFromDial whether a dial failed with this error. Otherwise a stream was closed or is silent
     * @param isSidecar see {@link OutageKind#describe}
     */
    record Failure(String error, @Nullable OutageKind kind, boolean isFromDial, boolean isSidecar) {
        private boolean isConclusive() {
            return kind != null && kind.isConclusive();
        }

        /** A closed stream shows only that the member is gone, and so does a dial that overlaps its end. */
        private boolean explainsMoreThan(Failure other) {
            return (isFromDial && !other.isFromDial) || (isConclusive() && !other.isConclusive());
        }

        /** Ignores numbers, because a timeout or a port may differ from one dial to the next. */
        private boolean isSame(@Nullable Failure other) {
            return other != null
                    && (error.equals(other.error)
                            || (kind == other.kind
                                    && error.replaceAll("\\d+", "").equals(other.error.replaceAll("\\d+", ""))));
        }

        private String describe(boolean isPast) {
            return kind == null ? error : kind.describe(isSidecar, isPast);
        }
    }

    void update(Failure failure, long now) {
        if (first == null || (failure.explainsMoreThan(first) && now - currentSince < LASTING && later == null)) {
            first = failure;
        }
        if (!failure.isSame(current)) {
            pause(now);
            current = failure;
            currentSince = now;
        }
    }

    /** Ends the current error, because another one has replaced it or the member has returned. */
    void pause(long now) {
        later = laterFailure(now);
        current = null;
    }

    Optional<String> first() {
        return Optional.ofNullable(first).map(Failure::error);
    }

    Optional<String> later(long now) {
        return Optional.ofNullable(laterFailure(now)).map(Failure::error);
    }

    private @Nullable Failure laterFailure(long now) {
        boolean hasLasted = current != null && !current.isSame(first) && now - currentSince >= LASTING;
        return hasLasted ? current : later;
    }

    /** Returns the best explanation of the present, or of the end of the outage. */
    private Optional<Failure> latest(long now) {
        boolean isCurrentKnown = current != null && (current.isConclusive() || current.isSame(first));
        return Optional.ofNullable(isCurrentKnown ? current : laterFailure(now)).or(() -> Optional.ofNullable(first));
    }

    /** Returns the part that is down, or once the outage has ended, the part that failed first. */
    Optional<OutageKind> kind(boolean hasEnded, long now) {
        return (hasEnded ? Optional.ofNullable(first) : latest(now)).map(Failure::kind);
    }

    /** Completes the sentence "The member is unreachable: ". */
    Optional<String> describe(boolean hasEnded, long now) {
        Optional<String> earlier = Optional.ofNullable(first).map(failure -> failure.describe(true));
        return latest(now)
                .map(last -> earlier.filter(text -> !text.equals(last.describe(true)) && !last.isSame(first))
                                .map(text -> text + (hasEnded ? "; then " : "; now "))
                                .orElse("")
                        + last.describe(hasEnded));
    }
}
