package dev.rafthttp.internal.protocol;

import dev.rafthttp.internal.error.FailureReason;
import dev.rafthttp.internal.error.PeerException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.stream.LongStream;

/**
 * The cumulative counters that the receiver of a push stream reports to the sender.
 *
 * @param delivered messages accepted by Raft or by a backlog
 * @param rejected messages rejected; 0 if not reported
 * @param linkHeartbeats link heartbeats read; 0 if not reported
 * @param droppedGroups groups whose backlogs have dropped messages since the previous acknowledgement
 */
public record Acknowledgement(long delivered, long rejected, long linkHeartbeats, List<Long> droppedGroups) {
    /** Maximum number of groups in one acknowledgement. */
    public static final int MAX_DROPPED_GROUPS = 4096;

    public Acknowledgement(long delivered, long rejected, long linkHeartbeats) {
        this(delivered, rejected, linkHeartbeats, List.of());
    }

    /** Encodes the group list without its length prefix. */
    public ByteBuffer encodeGroups() {
        ByteBuffer out = ByteBuffer.allocate(droppedGroups.size() * Long.BYTES);
        droppedGroups.forEach(out::putLong);
        return out.flip();
    }

    /**
     * Decodes the remaining bytes as a group list.
     *
     * @throws PeerException if the list is malformed
     */
    public static List<Long> decodeGroups(ByteBuffer in) {
        if (in.remaining() % Long.BYTES != 0) {
            throw new PeerException(
                    FailureReason.REJECTED,
                    "invalid acknowledgement: group list length (" + in.remaining() + " bytes) is not a multiple of 8");
        }
        int count = checkedCount(in.remaining() / Long.BYTES);
        return LongStream.generate(in::getLong).limit(count).boxed().toList();
    }

    /**
     * Validates and returns the number of groups in an acknowledgement.
     *
     * @throws PeerException if the count is out of range
     */
    public static int checkedCount(int groups) {
        if (groups < 0 || groups > MAX_DROPPED_GROUPS) {
            throw new PeerException(
                    FailureReason.REJECTED,
                    "invalid acknowledgement: group count " + Integer.toUnsignedString(groups)
                            + " exceeds the limit of " + MAX_DROPPED_GROUPS);
        }
        return groups;
    }
}
