package dev.rafthttp.internal.stats;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.rafthttp.Direction;
import dev.rafthttp.SnapshotProgress;
import dev.rafthttp.SnapshotProgress.RetryReason;
import dev.rafthttp.SnapshotProgress.State;
import dev.rafthttp.internal.concurrent.Clock;
import dev.rafthttp.internal.events.InternalEvent;
import dev.rafthttp.internal.events.InternalListener;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.spi.PeerEvent;
import java.util.Collections;
import java.util.EnumMap;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Measures the progress of one snapshot transfer, and notifies listeners at most once per second. Thread-safe. */
public final class SnapshotMeter {
    private static final long REPORT_NANOS = TimeUnit.SECONDS.toNanos(1);
    private static final long SAMPLE_NANOS = TimeUnit.SECONDS.toNanos(2);

    private final boolean outbound;
    private final long group;
    private final long term;
    private final long index;
    private final Clock clock;
    private final Set<SnapshotMeter> meters;
    private final InternalListener events;
    private final long startNanos;
    private volatile Consumer<SnapshotProgress> observer = progress -> {};
    private volatile Message message = Message.getDefaultInstance();

    @GuardedBy("this") private final Map<RetryReason, Integer> retries = new EnumMap<>(RetryReason.class);

    @GuardedBy("this") private State state;

    @GuardedBy("this") private long bytes;

    @GuardedBy("this") private long totalBytes = -1;

    @GuardedBy("this") private @Nullable String lastError;

    @GuardedBy("this") private long reportedNanos;

    /**
     * The basis of the rate, and the reported size of an inbound transfer. Excludes bytes that were already stored when
     * the transfer resumed.
     */
    @GuardedBy("this") private long transferred;

    @GuardedBy("this") private Sample older;

    @GuardedBy("this") private Sample newer;

    private record Sample(long nanos, long transferred) {}

    /** Lists the transfer in the peer's status, until {@link #end} or {@link #withdraw} is called. */
    SnapshotMeter(
            boolean outbound,
            long group,
            long term,
            long index,
            Clock clock,
            Set<SnapshotMeter> meters,
            InternalListener events) {
        this.outbound = outbound;
        this.group = group;
        this.term = term;
        this.index = index;
        this.clock = clock;
        this.meters = meters;
        this.events = events;
        state = outbound ? State.QUEUED : State.TRANSFERRING;
        startNanos = clock.nanoTime();
        reportedNanos = startNanos;
        older = new Sample(startNanos, 0);
        newer = older;
        meters.add(this);
    }

    /**
     * Passes the progress to the transfer's sender whenever the listeners get it, and at once when the state becomes
     * {@link State#WAITING}.
     */
    public void observe(Consumer<SnapshotProgress> onProgress) {
        observer = onProgress;
    }

    /**
     * Ends an inbound transfer, and reports the bytes that were {@linkplain #add added} as its size.
     *
     * @param failure the cause of the failure, or empty on success
     */
    public void end(Optional<String> failure) {
        long total;
        synchronized (this) {
            total = transferred;
        }
        events.onEvent(finish(failure.isEmpty(), total));
        events.onEvent(new InternalEvent.SnapshotReceived(progress(), message, failure));
        // An ended upload is remembered for its sender's retries, but its message is no longer charged.
        message = Message.getDefaultInstance();
    }

    /** Ends the transfer, and returns the event for the caller to emit. */
    public PeerEvent finish(boolean succeeded, long total) {
        withdraw();
        return new PeerEvent.SnapshotEnded(direction(), succeeded, total, clock.nanoTime() - startNanos);
    }

    /** Removes the transfer from the status without an outcome. */
    public void withdraw() {
        meters.remove(this);
    }

    /** Sets the MsgSnap of an inbound transfer, which tells listeners what part of a snapshot it is. */
    public void setMessage(Message received) {
        message = received;
    }

    /** Sets the total size in bytes, or -1 if it is unknown. */
    public synchronized void setTotal(long total) {
        totalBytes = total;
    }

    public void enter(State next) {
        synchronized (this) {
            if (state == State.QUEUED) {
                older = new Sample(clock.nanoTime(), transferred);
                newer = older;
            }
            state = next;
        }
        if (next == State.WAITING) {
            observer.accept(progress());
        }
        reportIfDue();
    }

    /** Records that the transfer has resumed at an offset. */
    public void resumed(long offset) {
        synchronized (this) {
            bytes = offset;
        }
        enter(State.TRANSFERRING);
    }

    /** Records transferred bytes. */
    public void add(long more) {
        synchronized (this) {
            bytes += more;
            transferred += more;
        }
        reportIfDue();
    }

    public void retried(RetryReason reason, String error) {
        synchronized (this) {
            retries.merge(reason, 1, Integer::sum);
            lastError = error;
        }
        SnapshotProgress progress = progress();
        observer.accept(progress);
        events.onEvent(new PeerEvent.SnapshotRetried(direction(), reason, progress));
        reportIfDue();
    }

    /** Notifies the listeners, unless they were notified within the last second. */
    public void reportIfDue() {
        synchronized (this) {
            long now = clock.nanoTime();
            if (now - reportedNanos < REPORT_NANOS) {
                return;
            }
            reportedNanos = now;
        }
        if (meters.contains(this)) {
            SnapshotProgress progress = progress();
            observer.accept(progress);
            events.onEvent(new InternalEvent.SnapshotProgressed(progress));
        }
    }

    private Direction direction() {
        return outbound ? Direction.OUTBOUND : Direction.INBOUND;
    }

    synchronized SnapshotProgress progress() {
        long now = clock.nanoTime();
        if (now - newer.nanos >= SAMPLE_NANOS) {
            older = newer;
            newer = new Sample(now, transferred);
        }
        long rate = (long) (1e9 * (transferred - older.transferred) / Math.max(1, now - older.nanos));
        return new SnapshotProgress(
                outbound,
                group,
                term,
                index,
                state,
                bytes,
                totalBytes < 0 ? OptionalLong.empty() : OptionalLong.of(totalBytes),
                rate,
                Collections.unmodifiableMap(new EnumMap<>(retries)),
                Optional.ofNullable(lastError));
    }
}
