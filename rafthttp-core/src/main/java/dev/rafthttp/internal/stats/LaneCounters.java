package dev.rafthttp.internal.stats;

import dev.rafthttp.DropReason;
import dev.rafthttp.PeerStatus.Encoding;
import dev.rafthttp.PeerStatus.LaneFailure;
import dev.rafthttp.PeerStatus.LaneStatus;
import dev.rafthttp.internal.util.Failures;
import java.time.Instant;
import java.util.EnumMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicLongArray;
import org.jspecify.annotations.Nullable;

/** Counts one lane's messages by outcome, and records the lane's most recent failure. Thread-safe. */
final class LaneCounters {
    private static final DropReason[] REASONS = DropReason.values();

    /** The number of round-trip samples to keep. At the default link heartbeat interval, they cover about a minute. */
    private static final int ROUND_TRIPS = 128;

    private final DurationWindow roundTrips = new DurationWindow(ROUND_TRIPS);
    private final AtomicLong sent = new AtomicLong();
    private final AtomicLong delivered = new AtomicLong();
    private final AtomicLong inDoubt = new AtomicLong();
    private final AtomicLongArray dropped = new AtomicLongArray(REASONS.length);
    private final AtomicLong bytesBefore = new AtomicLong();
    private final AtomicLong bytesAfter = new AtomicLong();
    private final AtomicLong mismatches = new AtomicLong();
    private volatile @Nullable LaneFailure lastFailure;
    private volatile boolean batched;
    private volatile boolean hasChecksums;
    private volatile Optional<String> compression = Optional.empty();

    void roundTrip(long nanos) {
        roundTrips.record(nanos);
    }

    void batched(boolean isBatched) {
        batched = isBatched;
    }

    void sent(int messages) {
        sent.addAndGet(messages);
    }

    void delivered(long messages) {
        delivered.addAndGet(messages);
    }

    void inDoubt(long messages) {
        inDoubt.addAndGet(messages);
    }

    void dropped(DropReason reason) {
        dropped.incrementAndGet(reason.ordinal());
    }

    void negotiated(boolean checksums, Optional<String> algorithm) {
        hasChecksums = checksums;
        compression = algorithm;
    }

    void compressed(int before, int after) {
        bytesBefore.addAndGet(before);
        bytesAfter.addAndGet(after);
    }

    void checksumMismatch() {
        mismatches.incrementAndGet();
    }

    /** Records a failed dial, a failed post or a closed stream. */
    void failed(Instant time, Throwable cause) {
        String message = cause.getMessage();
        lastFailure = new LaneFailure(time, message == null ? Failures.brief(cause) : message);
    }

    /** Returns the nonzero drop counts. */
    private Map<DropReason, Long> dropped() {
        Map<DropReason, Long> counts = new EnumMap<>(DropReason.class);
        for (DropReason reason : REASONS) {
            long count = dropped.get(reason.ordinal());
            if (count > 0) {
                counts.put(reason, count);
            }
        }
        return Map.copyOf(counts);
    }

    /** Returns the lane's status, which combines these counters with the given stream and queue state. */
    LaneStatus status(boolean attached, int queuedMessages, long queuedBytes, long inFlight) {
        // Read these counters before the sent counter, so that the status never counts a message as delivered without
        // also counting it as sent.
        long deliveredSoFar = delivered.get();
        long inDoubtSoFar = inDoubt.get();
        return new LaneStatus(
                attached,
                attached && batched,
                queuedMessages,
                queuedBytes,
                inFlight,
                sent.get(),
                deliveredSoFar,
                inDoubtSoFar,
                dropped(),
                roundTrips.quantile(0.5),
                roundTrips.quantile(0.99),
                Optional.ofNullable(lastFailure),
                new Encoding(hasChecksums, compression, bytesBefore.get(), bytesAfter.get(), mismatches.get()));
    }
}
