package dev.rafthttp.internal.peer;

import org.jspecify.annotations.Nullable;

/**
 * What the receiver of a push stream has done with it so far.
 *
 * @param delivered messages that its Raft has taken
 * @param refused messages that it has dropped; 0 if it does not say
 * @param linkHeartbeats link heartbeats that it has read; 0 if it does not say
 * @param groups null unless the stream carries groups
 */
public record Acknowledgement(
        long delivered,
        long refused,
        long linkHeartbeats,
        @Nullable GroupWindow groups) {
    /** Of a stream without groups. */
    public Acknowledgement(long delivered, long refused, long linkHeartbeats) {
        this(delivered, refused, linkHeartbeats, null);
    }
}
