package dev.rafthttp;

import java.net.URI;
import java.time.Instant;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;

/**
 * The status of a peer. All counts begin when the peer is added.
 *
 * @param id the peer
 * @param urls its URLs, in the order of configuration
 * @param dialect decides which member dials the streams
 * @param activeSince the time since which the peer has been active; empty if it is not active
 * @param remote whether it is a remote, which exchanges messages but has not been added as a peer
 * @param paused whether messages to and from it are dropped
 * @param lanes the status of each lane
 * @param received how many messages from it were given to Raft
 * @param impersonated how many requests in its name were refused because they came with no certificate of it
 * @param link how long messages to it take; empty before enough has been measured
 * @param probe the result of the last probe; empty before the first
 * @param snapshots those with data that are being sent to it or received from it, the oldest first
 * @param maxMessageBytes the largest messages that the two members accept; empty unless the peer has stated its limit
 */
public record PeerStatus(
        MemberId id,
        List<URI> urls,
        Dialect dialect,
        Optional<Instant> activeSince,
        boolean remote,
        boolean paused,
        Map<Lane, LaneStatus> lanes,
        long received,
        long impersonated,
        Optional<LinkStatus> link,
        Optional<ProbeStatus> probe,
        List<SnapshotProgress> snapshots,
        Optional<MessageLimits> maxMessageBytes) {

    /**
     * The largest message that each end accepts on a stream, in bytes: its setting, or less if its receive budget cannot
     * hold that much. The sender drops a larger one as {@link DropReason#TOO_LARGE}.
     *
     * @param local the limit of this member
     * @param peer the limit that the peer stated when a stream to it last opened
     */
    public record MessageLimits(int local, int peer) {}

    /**
     * The status of a lane, with counts of its messages. {@code sent} is the sum of {@code delivered}, {@code inDoubt},
     * the messages that are on the way now, and, on the pipeline, those that were
     * {@linkplain DropReason#REFUSED refused}. Snapshots with data are counted on the pipeline. On a stream of
     * {@link Dialect#ETCD} nothing is confirmed: its messages are only counted as sent, or as in doubt if writing them
     * failed.
     *
     * @param attached whether a stream is attached; always false for the pipeline
     * @param batched whether that stream goes as a series of finite posts, because a proxy does not let a long request pass
     * @param queuedMessages how many messages wait
     * @param queuedBytes their encoded size, in bytes
     * @param inFlight how many messages have left the queue, and are not confirmed yet; 0 once the stream is
     *     idle, because the peer never confirms what it drops. On a stream of
     *     {@link Dialect#ETCD}, how many are not written yet. Snapshots with data are not counted
     * @param sent how many messages were written to a stream or post, perhaps only in part. If no connection could be
     *     made for a post, its message is counted as {@link DropReason#UNREACHABLE} instead
     * @param delivered how many messages the peer has confirmed. It does not confirm a message that it drops after
     *     reading it
     * @param inDoubt how many messages were written to a stream or post that failed before the peer confirmed them.
     *     This includes messages that the peer had dropped
     * @param dropped how many messages were dropped, by reason: messages to the peer before they were written, except
     *     for refused posts; messages from the peer before Raft got them
     * @param roundTripP50Nanos the median of the last round trips of link heartbeats, in nanoseconds; 0 before the
     *     first
     * @param roundTripP99Nanos their 99th percentile
     * @param lastFailure the last failure of a dial, stream or post; empty if there was none. If the lane is not
     *     attached, this is why
     * @param encoding how its bytes are protected and compressed
     */
    public record LaneStatus(
            boolean attached,
            boolean batched,
            int queuedMessages,
            long queuedBytes,
            long inFlight,
            long sent,
            long delivered,
            long inDoubt,
            Map<DropReason, Long> dropped,
            long roundTripP50Nanos,
            long roundTripP99Nanos,
            Optional<LaneFailure> lastFailure,
            Encoding encoding) {}

    /**
     * The checksums and the compression of a lane. On the pipeline, those of the snapshots to the peer.
     *
     * @param checksums whether the last stream to the peer has them
     * @param compression the name of that stream's algorithm; empty if it has none
     * @param bytesBefore how many bytes were given to streams to the peer that have compression
     * @param bytesAfter what they became, with the headers and checksums of blocks, but without those of HTTP
     * @param checksumMismatches how many streams, posts and parts from the peer were damaged on their way
     */
    public record Encoding(
            boolean checksums,
            Optional<String> compression,
            long bytesBefore,
            long bytesAfter,
            long checksumMismatches) {
        /** Of a lane that has neither. */
        public static final Encoding NONE = new Encoding(false, Optional.empty(), 0, 0, 0);
    }

    /**
     * A failure of a lane.
     *
     * @param time the time of the failure
     * @param reason the peer's response, or what went wrong, for people
     */
    public record LaneFailure(Instant time, String reason) {}

    /**
     * How long messages to a peer take, compared with what is usual for it. This is evaluated twice per second.
     *
     * @param slow whether the peer is slow. It becomes slow when the score reaches 1, and is well again when the score is
     *     below 0.5
     * @param score the higher one of two quotients: how much longer than usual messages take, divided by
     *     the builder's {@code slowDelay}; and {@code lostStreams}, divided by 3. Rounded down to hundredths
     * @param delayNanos how long a message takes now until the peer has confirmed it, in nanoseconds: the median of the
     *     last round trips of link heartbeats on the slower lane, and of how long messages waited before. In
     *     {@link Dialect#ETCD}, whose streams confirm nothing, the round trips are those of probes
     * @param baselineNanos the lowest delay of the last half hour to hour
     * @param lostStreams how many streams were lost within the last 30 seconds with messages in doubt; at most 3.
     *     Streams that were lost within the same second count as one
     */
    public record LinkStatus(boolean slow, double score, long delayNanos, long baselineNanos, int lostStreams) {
        @Override
        public String toString() {
            return String.format(
                    Locale.ROOT,
                    "messages take %.1f ms, usually %.1f ms; %d streams lost with messages in doubt in 30 s",
                    delayNanos / 1e6,
                    baselineNanos / 1e6,
                    lostStreams);
        }
    }

    /**
     * The result of a probe.
     *
     * @param healthy whether the peer responded
     * @param roundTripNanos how long the response took, in nanoseconds; 0 if there was none
     * @param clockDifferenceNanos how far the peer's clock is ahead of ours, within the round trip; 0 if unknown
     */
    public record ProbeStatus(boolean healthy, long roundTripNanos, long clockDifferenceNanos) {}
}
