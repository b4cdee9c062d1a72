package dev.rafthttp.internal.stats;

import dev.rafthttp.DropReason;
import dev.rafthttp.Envelope;
import dev.rafthttp.Lane;
import dev.rafthttp.MemberId;
import dev.rafthttp.internal.util.Clock;
import dev.rafthttp.internal.util.LogLimiter;
import dev.rafthttp.internal.util.LogText;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.raftpb.MessageType;
import java.util.EnumMap;
import java.util.Map;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Logs dropped inbound and outbound messages for one peer. Each drop reason has its own rate limit. Thread-safe. */
final class DropLog {
    private static final Logger LOG = LoggerFactory.getLogger(DropLog.class);

    private final MemberId local;
    private final MemberId peer;
    private final Map<DropReason, LogLimiter> logs = new EnumMap<>(DropReason.class);

    DropLog(MemberId local, MemberId peer, Clock clock) {
        this.local = local;
        this.peer = peer;
        for (DropReason reason : DropReason.values()) {
            logs.put(reason, new LogLimiter(clock::nanoTime));
        }
    }

    /** Logs a dropped outbound message. */
    void sending(Lane lane, long group, Message m, DropReason reason) {
        if (reason != DropReason.TOO_LARGE) {
            dropped("to", lane, group, m, reason, "");
        }
    }

    /** Logs an outbound message that exceeds a size limit, and returns a description of the error. */
    String tooLarge(Lane lane, Envelope envelope, int limit, boolean isPeersLimit) {
        String detail = "; the size limit on member " + (isPeersLimit ? peer : local) + " is " + limit + " bytes"
                + " (--max-message-bytes, or maxMessageBytes in Java)"
                + (envelope.message().getType() == MessageType.MsgSnap
                        ? "; send the snapshot data separately with sendSnapshot"
                        : "");
        dropped("to", lane, envelope.group(), envelope.message(), DropReason.TOO_LARGE, detail);
        return "message of " + envelope.message().getSerializedSize() + " bytes is too large" + detail;
    }

    /** Logs an inbound message that was dropped because Raft is too slow. */
    void received(Lane lane, long group, Message m, DropReason reason) {
        dropped("from", lane, group, m, reason, "");
    }

    private void dropped(String direction, Lane lane, long group, Message m, DropReason reason, String detail) {
        long suppressed = acquire(reason);
        if (suppressed >= 0) {
            LOG.warn(
                    "dropped {} of {} bytes {} peer {} ({} lane): {}{}",
                    LogText.typeIn(group, m.getType()),
                    m.getSerializedSize(),
                    direction,
                    peer,
                    lane.label(),
                    reason.label() + detail,
                    LogLimiter.suffix(suppressed));
        }
    }

    /** Logs a stream message that failed validation. */
    void rejected(Lane lane, long group, Message m, DropReason reason) {
        long suppressed = acquire(reason);
        if (suppressed >= 0) {
            LOG.warn(
                    "rejected {} from member {} to member {} (local member {}, {} stream from peer {}): {}{}",
                    LogText.typeIn(group, m.getType()),
                    Long.toHexString(m.getFrom()),
                    Long.toHexString(m.getTo()),
                    local,
                    lane.label(),
                    peer,
                    reason.label(),
                    LogLimiter.suffix(suppressed));
        }
    }

    private long acquire(DropReason reason) {
        LogLimiter limiter = logs.get(reason);
        return limiter == null ? -1 : limiter.acquire();
    }
}
