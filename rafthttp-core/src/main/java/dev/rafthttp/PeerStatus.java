package dev.rafthttp;

import java.net.URI;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * The status of a peer. Counters start at zero when the peer is added.
 *
 * <p>Only rafthttp creates this record and the nested ones. Their constructors are not API, because a release may add
 * components.
 *
 * @param id the peer's ID
 * @param urls the peer's URLs, in configuration order
 * @param dialect the peer's dialect
 * @param activeSince the time when the peer became active, or empty if it is inactive
 * @param stalledSince the time when {@link RaftCallback#process} returned a stage for this peer that is still
 *     incomplete after ten seconds, or empty if there is none. The peer stays active, but the later messages of that
 *     stream do not reach Raft. The stages of proposals, snapshots and groups do not count. A callback executor that
 *     completes no call for ten seconds stalls all peers
 * @param remote whether the member is a remote, which exchanges messages but was not added as a peer
 * @param lanes the status of each lane to the peer
 * @param received the number of messages from the peer that were passed to Raft
 * @param inboundDropped the number of messages from the peer that this member read and then dropped, by reason
 * @param impersonated the number of requests that claimed to be from the peer, but were rejected because they did not
 *     present its certificate
 * @param probe the result of the last probe, or empty if there is none yet
 * @param snapshots the inbound and outbound snapshot transfers in progress, oldest first
 * @param maxMessageBytes the message size limits of both members, or empty until the peer announces its limit
 */
public record PeerStatus(
        MemberId id,
        List<URI> urls,
        Dialect dialect,
        Optional<Instant> activeSince,
        Optional<Instant> stalledSince,
        boolean remote,
        Map<Lane, LaneStatus> lanes,
        long received,
        Map<DropReason, Long> inboundDropped,
        long impersonated,
        Optional<ProbeStatus> probe,
        List<SnapshotProgress> snapshots,
        Optional<MessageLimits> maxMessageBytes) {

    /**
     * The message size limits of both ends of a stream, in bytes. The sender drops larger messages as {@link
     * DropReason#TOO_LARGE}.
     *
     * @param local the local member's effective limit
     * @param peer the limit that the peer announced when the last outbound stream opened
     */
    public record MessageLimits(int local, int peer) {}

    /**
     * The status of a lane, and the counters of the messages that it carries to the peer.
     *
     * <p>{@code sent} is the sum of {@code delivered}, {@code inDoubt} and the messages in flight. For the pipeline, it
     * also includes {@linkplain DropReason#REJECTED rejected} posts. Snapshots with data are counted in the pipeline
     * lane. {@link Dialect#ETCD} streams have no acknowledgements, so their messages are counted only as sent, or as in
     * doubt if the write failed.
     *
     * @param attached whether a stream is attached; always false for the pipeline
     * @param batched whether the stream is sent as a series of finite posts, because a proxy buffers long requests
     * @param queuedMessages the number of queued messages
     * @param queuedBytes the encoded size of the queued messages
     * @param inFlight the number of dequeued but unacknowledged messages, excluding snapshots with data. Resets to 0
     *     when the stream is idle, because the peer never acknowledges messages that it drops. For {@link
     *     Dialect#ETCD}, the number of dequeued but unwritten messages
     * @param sent the number of messages that were fully or partly written to a stream or post. A post that could not
     *     connect is counted as {@link DropReason#UNREACHABLE} instead
     * @param delivered the number of acknowledged messages. Excludes messages that the peer read and then dropped
     * @param inDoubt the number of messages that were unacknowledged when their stream or post failed, including
     *     messages that the peer had dropped
     * @param dropped the number of messages that were never written, or whose post was rejected, by reason
     * @param roundTripP50Nanos the median round-trip time of recent link heartbeats, or 0 if none has been measured
     * @param roundTripP99Nanos the 99th percentile of those round-trip times
     * @param lastFailure the last failure of a dial, stream or post, if any. Explains why a lane is detached
     * @param encoding the lane's frames, checksums and compression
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
     * How a lane's messages are encoded. For the pipeline, the values refer to outbound snapshots.
     *
     * @param compactFrames the number of MsgApps sent in msgappv2's compact frame, which has only the entries and the
     *     commit index. A MsgApp qualifies if it continues the previous one in the same term, and has no context.
     *     Always 0 unless the lane is {@link Lane#MSGAPP}
     * @param fullFrames the number of other MsgApps sent on that lane
     * @param checksums whether the last outbound stream used checksums
     * @param compression the compression algorithm of that stream, if any
     * @param bytesBefore the uncompressed size of the data written to compressed outbound streams
     * @param bytesAfter the compressed size of that data, including block headers and checksums but not HTTP framing
     * @param checksumMismatches the number of inbound streams, posts and snapshot parts that were corrupted in transit
     */
    public record Encoding(
            long compactFrames,
            long fullFrames,
            boolean checksums,
            Optional<String> compression,
            long bytesBefore,
            long bytesAfter,
            long checksumMismatches) {}

    /**
     * A failure of a lane.
     *
     * @param time the time of the failure
     * @param reason the peer's response or the cause, in human-readable form
     */
    public record LaneFailure(Instant time, String reason) {}

    /**
     * The result of a probe.
     *
     * @param healthy whether the peer responded
     * @param roundTripNanos the round-trip time, or 0 if the peer did not respond
     * @param clockDifferenceNanos how far the peer's clock is ahead, accurate to the round-trip time, or 0 if unknown
     */
    public record ProbeStatus(boolean healthy, long roundTripNanos, long clockDifferenceNanos) {}
}
