package dev.rafthttp.outbound;

import dev.rafthttp.Lane;
import dev.rafthttp.error.PeerUnreachableException;
import dev.rafthttp.ledger.PeerLedger;

/**
 * Counts the messages of one stream: sent, written, and delivered according to the other end. Guarded by its own lock,
 * which is taken twice per batch and once per acknowledgement.
 */
final class StreamAccount {
    private final PeerLedger ledger;
    private final Lane lane;
    private final boolean acknowledged;
    private long sent;
    private long written;
    private long delivered;
    private final UnansweredHeartbeats heartbeats = new UnansweredHeartbeats();

    /** How many messages had been sent at the last link heartbeat. */
    private long sentAtHeartbeat;

    /** The same for the last link heartbeat that followed another without a message between them. */
    private long sentAtSilence;

    private boolean ended;

    /** @param acknowledged whether the other end sends acknowledgements */
    StreamAccount(PeerLedger ledger, Lane lane, boolean acknowledged) {
        this.ledger = ledger;
        this.lane = lane;
        this.acknowledged = acknowledged;
    }

    /** Messages were encoded, and must be written now. */
    synchronized void sent(int messages) {
        sent += messages;
    }

    /** The operating system has all bytes of these messages. */
    synchronized void written(int messages) {
        written += messages;
    }

    /** A link heartbeat was encoded behind all messages so far. */
    synchronized void linkHeartbeatSent(long nowNanos) {
        boolean isSilent = sent == sentAtHeartbeat;
        if (isSilent) {
            // What the other end has not confirmed by now, it has dropped.
            heartbeats.forgetAbove(delivered);
            sentAtSilence = sent;
        }
        heartbeats.add(nowNanos, isSilent ? delivered : sent);
        sentAtHeartbeat = sent;
    }

    /**
     * The other end has delivered {@code total} messages.
     *
     * @return the round trip of the link heartbeat that this answers, in nanoseconds; 0 if it answers none
     * @throws PeerUnreachableException if the number is impossible
     */
    synchronized long acknowledged(long total, long nowNanos) {
        if (ended) {
            return 0;
        }
        if (total < delivered || total > sent) {
            throw new PeerUnreachableException("impossible acknowledgement of " + Long.toUnsignedString(total)
                    + " messages: " + sent + " were sent, and " + delivered + " acknowledged before");
        }
        ledger.delivered(lane, total - delivered);
        delivered = total;
        return heartbeats.answered(total, nowNanos);
    }

    /** The stream has closed. Returns how many messages are in doubt. */
    synchronized long end() {
        ended = true;
        // WIRE: in etcd's dialect nothing is acknowledged. Messages that were written completely count as sent and
        // nothing more. Messages that were not written completely are in doubt.
        return sent - (acknowledged ? delivered : written);
    }

    /**
     * How many messages the stream still has to bring to the other end. A message that the other end drops is never
     * acknowledged, so it counts only until the stream has been silent from one link heartbeat to the next.
     */
    synchronized long underWay() {
        return sent - (acknowledged ? Math.max(delivered, sentAtSilence) : written);
    }
}
