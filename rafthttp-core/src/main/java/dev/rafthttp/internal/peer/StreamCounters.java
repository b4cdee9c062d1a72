package dev.rafthttp.internal.peer;

import dev.rafthttp.Lane;
import dev.rafthttp.internal.error.PeerUnreachableException;
import dev.rafthttp.internal.stats.PeerStats;

/**
 * Counts the messages of one stream: sent, written, and delivered according to the other end. Belongs to the mailbox of its lane.
 */
final class StreamCounters {
    /** More link heartbeats are on the way only under backpressure. The older ones then give no round trip. */
    private static final int TIMED_HEARTBEATS = 16;

    private final PeerStats stats;
    private final Lane lane;
    private final boolean acknowledged;
    private long sent;
    private long written;
    private long delivered;
    private long refused;
    private long heartbeatsSent;
    private long heartbeatsAcked;

    /** When the last link heartbeats were sent, by their number. */
    private final long[] heartbeatNanos = new long[TIMED_HEARTBEATS];

    /** How many messages had been sent at the last link heartbeat. */
    private long sentAtHeartbeat;

    /** The same for the last link heartbeat that followed another without a message between them. */
    private long sentAtSilence;

    /** @param acknowledged whether the other end sends acknowledgements */
    StreamCounters(PeerStats stats, Lane lane, boolean acknowledged) {
        this.stats = stats;
        this.lane = lane;
        this.acknowledged = acknowledged;
    }

    /** Messages were encoded, and must be written now. */
    void sent(int messages) {
        sent += messages;
    }

    long sent() {
        return sent;
    }

    /** The operating system has all bytes of these messages. */
    void written(int messages) {
        written += messages;
    }

    /** A link heartbeat was encoded behind all messages so far. */
    void linkHeartbeatSent(long nowNanos) {
        if (sent == sentAtHeartbeat) {
            sentAtSilence = sent;
        }
        heartbeatNanos[(int) (heartbeatsSent++ % TIMED_HEARTBEATS)] = nowNanos;
        sentAtHeartbeat = sent;
    }

    /**
     * The other end has sent an acknowledgement.
     *
     * @return the round trip of the oldest link heartbeat that this acknowledges, in nanoseconds; 0 if there is none
     * @throws PeerUnreachableException if a number is impossible
     */
    long acknowledged(Acknowledgement ack, long nowNanos) {

        long total = ack.delivered();
        if (total < delivered || total > sent) {
            throw new PeerUnreachableException("impossible acknowledgement of " + Long.toUnsignedString(total)
                    + " messages: " + sent + " were sent, and " + delivered + " acknowledged before");
        }
        if (ack.refused() < refused
                || ack.refused() > sent - total
                || ack.linkHeartbeats() < heartbeatsAcked
                || ack.linkHeartbeats() > heartbeatsSent) {
            throw new PeerUnreachableException("impossible acknowledgement " + ack + ": " + sent + " messages and "
                    + heartbeatsSent + " link heartbeats were sent");
        }
        stats.delivered(lane, total - delivered);
        delivered = total;
        refused = ack.refused();
        long oldest = Math.max(heartbeatsAcked, heartbeatsSent - TIMED_HEARTBEATS);
        heartbeatsAcked = ack.linkHeartbeats();
        return oldest < heartbeatsAcked ? Math.max(1, nowNanos - heartbeatNanos[(int) (oldest % TIMED_HEARTBEATS)]) : 0;
    }

    /** How many messages are in doubt if the stream closes now. */
    long inDoubt() {
        // WIRE: in etcd's dialect nothing is acknowledged. Messages that were written completely count as sent and
        // nothing more. Messages that were not written completely are in doubt.
        return sent - (acknowledged ? delivered : written);
    }

    /**
     * How many messages the stream still has to bring to the other end. If the other end does not say what it
     * has dropped, such a message counts until the stream has been silent from one link heartbeat to the next.
     */
    long underWay() {
        return sent - (acknowledged ? Math.max(delivered + refused, sentAtSilence) : written);
    }
}
