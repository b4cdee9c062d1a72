package dev.rafthttp;

import java.time.Duration;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * The progress of an inbound or outbound snapshot transfer.
 *
 * <p>Only rafthttp creates this record. Its constructor is not API, because a release may add components.
 *
 * @param outbound whether the local member is the sender
 * @param group the snapshot's group, or {@link Envelope#NO_GROUP}
 * @param term the snapshot's term, unsigned
 * @param index the index of the snapshot's last entry, unsigned
 * @param state the current phase
 * @param bytes the bytes sent or stored so far, including the message and earlier attempts. Can decrease when an
 *     interrupted transfer resumes
 * @param totalBytes the size of the message and its data, or empty if unknown
 * @param bytesPerSecond the average rate over the last two to four seconds
 * @param retries the number of retries for each reason that has occurred
 * @param lastError the cause of the last retry, in human-readable form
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

    /** The phase of a transfer. */
    public enum State {
        /** Waiting for other transfers to finish. */
        QUEUED,
        /** Determining which bytes the receiver has already stored. */
        RESUMING,
        /** Transferring the data. */
        TRANSFERRING,
        /** Verifying and syncing the received data. With etcd, this includes the wait for its node. */
        COMPLETING,
        /** The transfer is complete, and the receiving node has not yet accepted or rejected the snapshot. */
        WAITING;

        /** Returns the name used in JSON and metrics. */
        public String label() {
            return name().toLowerCase(Locale.ROOT);
        }
    }

    /**
     * The cause of a retry. The receiving side reports every cause other than {@link #DAMAGED} as {@link #CONNECTION}.
     */
    public enum RetryReason {
        /** A connection was refused or lost, or a proxy responded with an error. */
        CONNECTION,
        /** A request timed out. */
        TIMEOUT,
        /** A part's checksum or the snapshot's digest did not match. */
        DAMAGED,
        /** The receiver was not ready, or had reached its memory or connection limit. */
        BUSY,
        /** The receiver lost the upload's state, for example in a restart. */
        UPLOAD_LOST,
        /** The receiver had different data for the same term and index, so the transfer restarted. */
        DATA_CHANGED,
        /** A proxy rejected a part as too large. */
        PART_TOO_LARGE;

        /** Returns the name used in JSON and metrics. */
        public String label() {
            return name().toLowerCase(Locale.ROOT);
        }
    }

    /** Returns the estimated remaining time, or empty if the size is unknown or the transfer is stalled. */
    public Optional<Duration> remaining() {
        return totalBytes.isEmpty() || bytesPerSecond == 0
                ? Optional.empty()
                : Optional.of(
                        Duration.ofMillis((long) (1e3 * Math.max(0, totalBytes.getAsLong() - bytes) / bytesPerSecond)));
    }
}
