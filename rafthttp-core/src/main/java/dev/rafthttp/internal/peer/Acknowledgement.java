package dev.rafthttp.internal.peer;

import dev.rafthttp.internal.error.PeerUnreachableException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.stream.LongStream;

/**
 * What the receiver of a push stream has done with it so far.
 *
 * @param delivered messages that its Raft has taken, or that it has passed to a backlog
 * @param refused messages that it has rejected; 0 if it does not say
 * @param linkHeartbeats link heartbeats that it has read; 0 if it does not say
 * @param droppedGroups the groups whose backlogs have dropped messages since the previous acknowledgement
 */
public record Acknowledgement(long delivered, long refused, long linkHeartbeats, List<Long> droppedGroups) {
    /** The most groups that one acknowledgement lists. */
    public static final int MAX_DROPPED_GROUPS = 4096;

    /** An acknowledgement that lists no groups. */
    public Acknowledgement(long delivered, long refused, long linkHeartbeats) {
        this(delivered, refused, linkHeartbeats, List.of());
    }

    /** The list of groups on the wire, without its length. */
    public ByteBuffer encodeGroups() {
        ByteBuffer out = ByteBuffer.allocate(droppedGroups.size() * Long.BYTES);
        droppedGroups.forEach(out::putLong);
        return out.flip();
    }

    /**
     * Reads all remaining bytes as a list of groups.
     *
     * @throws PeerUnreachableException if they are none
     */
    public static List<Long> decodeGroups(ByteBuffer in) {
        if (in.remaining() % Long.BYTES != 0) {
            throw new PeerUnreachableException(
                    "impossible acknowledgement: a list of groups of " + in.remaining() + " bytes");
        }
        int count = checkedCount(in.remaining() / Long.BYTES);
        return LongStream.generate(in::getLong).limit(count).boxed().toList();
    }

    /** @throws PeerUnreachableException if no list has that many groups */
    static int checkedCount(int groups) {
        if (groups < 0 || groups > MAX_DROPPED_GROUPS) {
            throw new PeerUnreachableException("impossible acknowledgement: it lists "
                    + Integer.toUnsignedString(groups) + " groups, expected at most " + MAX_DROPPED_GROUPS);
        }
        return groups;
    }
}
