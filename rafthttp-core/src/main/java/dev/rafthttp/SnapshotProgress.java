package dev.rafthttp;

import java.time.Duration;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * How far a snapshot with data has come, while it is sent or received.
 *
 * @param outbound whether this member sends it
 * @param group that it belongs to, or {@link Envelope#NO_GROUP}
 * @param term of the snapshot, unsigned
 * @param index of the last entry in it, unsigned
 * @param state what happens now
 * @param bytes how many the receiver has stored, also from earlier tries. Towards etcd, how many were written to the
 *     network. These and the total include the message
 * @param totalBytes empty while the size is unknown
 * @param bytesPerSecond over the last two to four seconds
 * @param retries how often the transfer was interrupted and went on, by reason; reasons that never applied are absent
 * @param lastError the cause of the last retry, for people
 */
public record SnapshotProgress(
        boolean outbound,
        long group,
        long term,
        long index,
        State state,
        long bytes,
        OptionalLong totalBytes,
        long bytesPerSecond,
        Map<RetryReason, Integer> retries,
        Optional<String> lastError) {

    /** What happens to a snapshot. */
    public enum State {
        /** It waits until fewer snapshots are being sent. */
        QUEUED,
        /** The two ends find out which bytes the receiver already has. */
        RESUMING,
        /** Its bytes are on their way. */
        TRANSFERRING,
        /** All bytes have arrived. The receiver syncs them, and gives the message to Raft. */
        COMPLETING;

        /** The name in JSON and metrics. */
        public String label() {
            return name().toLowerCase(Locale.ROOT);
        }
    }

    /**
     * Why a transfer was interrupted. The receiver knows only of damage, and counts everything else as {@link
     * #CONNECTION}.
     */
    public enum RetryReason {
        /** A connection was refused or lost, or a proxy responded with an error. */
        CONNECTION,
        /** No response came in time. */
        TIMEOUT,
        /** A part did not match its checksum, or the whole did not match its digest. */
        DAMAGED,
        /** The receiver was not ready, or had no memory or connection left. */
        BUSY,
        /** The receiver no longer knew the upload, as after a restart. */
        UPLOAD_LOST,
        /** The receiver had other data under the same term and index, so the transfer began again. */
        DATA_CHANGED,
        /** A proxy refused the size of a part. */
        PART_TOO_LARGE;

        /** The name in JSON and metrics. */
        public String label() {
            return name().toLowerCase(Locale.ROOT);
        }
    }

    /** How long the remaining bytes take at the present rate; empty if the size is unknown, or nothing moves. */
    public Optional<Duration> remaining() {
        return totalBytes.isEmpty() || bytesPerSecond == 0
                ? Optional.empty()
                : Optional.of(
                        Duration.ofMillis((long) (1e3 * Math.max(0, totalBytes.getAsLong() - bytes) / bytesPerSecond)));
    }
}
