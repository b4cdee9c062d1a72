package dev.rafthttp.internal.peer.send;

import dev.rafthttp.Lane;
import dev.rafthttp.internal.concurrent.Invariants;
import dev.rafthttp.internal.error.FailureReason;
import dev.rafthttp.internal.error.PeerException;
import dev.rafthttp.internal.log.LogText;
import dev.rafthttp.internal.protocol.Acknowledgement;
import dev.rafthttp.internal.stats.PeerStats;

/** Counts the sent, written and acknowledged messages of one stream. Owned by the lane's mailbox. */
final class StreamCounters {
    /**
     * The number of link heartbeat send times to store. The number of unacknowledged heartbeats exceeds this value only
     * under backpressure. In that case, the round-trip times of the oldest heartbeats are not measured.
     */
    private static final int TIMED_HEARTBEATS = 16;

    private final PeerStats stats;
    private final Lane lane;
    private final boolean acknowledged;
    private long sent;
    private long written;
    private long delivered;
    private long rejected;
    private long heartbeatsSent;
    private long heartbeatsAcked;

    /** Send times of recent link heartbeats, as a ring buffer. */
    private final long[] heartbeatNanos = new long[TIMED_HEARTBEATS];

    /** Value of {@link #sent} at the last link heartbeat. */
    private long sentAtHeartbeat;

    /** The value of {@link #sent} when the stream was last idle between two link heartbeats. */
    private long sentAtSilence;

    /** @param acknowledged whether the peer sends acknowledgements */
    StreamCounters(PeerStats stats, Lane lane, boolean acknowledged) {
        this.stats = stats;
        this.lane = lane;
        this.acknowledged = acknowledged;
    }

    /** Counts messages that have been encoded but not yet written. */
    void sent(int messages) {
        sent += messages;
    }

    long sent() {
        return sent;
    }

    /** Counts messages that were fully written to the socket. */
    void written(int messages) {
        written += messages;
        assert written == sent : Invariants.violation(written + " of " + sent + " encoded messages were written");
    }

    /** Records that a link heartbeat was encoded. In the stream, it follows all messages counted so far. */
    void linkHeartbeatSent(long nowNanos) {
        if (sent == sentAtHeartbeat) {
            sentAtSilence = sent;
        }
        heartbeatNanos[(int) (heartbeatsSent++ % TIMED_HEARTBEATS)] = nowNanos;
        sentAtHeartbeat = sent;
    }

    /**
     * Applies an acknowledgement.
     *
     * @return the round-trip time of the oldest newly acknowledged link heartbeat in nanoseconds, or 0 if there is none
     * @throws PeerException if a counter is out of range
     */
    long acknowledged(Acknowledgement ack, long nowNanos) {

        long total = ack.delivered();
        if (total < delivered || total > sent) {
            throw new PeerException(
                    FailureReason.REJECTED,
                    "invalid acknowledgement: delivered message count " + Long.toUnsignedString(total)
                            + " is out of range (" + sent + " sent, " + delivered + " already acknowledged)");
        }
        if (ack.rejected() < rejected
                || ack.rejected() > sent - total
                || ack.linkHeartbeats() < heartbeatsAcked
                || ack.linkHeartbeats() > heartbeatsSent) {
            throw new PeerException(
                    FailureReason.REJECTED,
                    "invalid acknowledgement " + ack + ": counts are out of range ("
                            + LogText.count(sent, "message") + " and " + LogText.count(heartbeatsSent, "link heartbeat")
                            + " sent)");
        }
        stats.delivered(lane, total - delivered);
        delivered = total;
        rejected = ack.rejected();
        long oldest = Math.max(heartbeatsAcked, heartbeatsSent - TIMED_HEARTBEATS);
        heartbeatsAcked = ack.linkHeartbeats();
        return oldest < heartbeatsAcked ? Math.max(1, nowNanos - heartbeatNanos[(int) (oldest % TIMED_HEARTBEATS)]) : 0;
    }

    /** Returns the number of messages that would be in doubt if the stream closed now. */
    long inDoubt() {
        // WIRE: etcd's dialect has no acknowledgements, so only messages that were not fully written are in doubt.
        // Fully written messages are counted as sent, but not as delivered.
        return sent - (acknowledged ? delivered : written);
    }

    /**
     * Returns the number of messages in flight. If the peer does not report rejections, a rejected message is still
     * counted as in flight until the stream has been idle for a full link heartbeat interval.
     */
    long inFlight() {
        long ended = acknowledged ? Math.max(delivered + rejected, sentAtSilence) : written;
        assert ended <= sent : Invariants.violation(ended + " of " + sent + " sent messages have ended");
        return sent - ended;
    }
}
