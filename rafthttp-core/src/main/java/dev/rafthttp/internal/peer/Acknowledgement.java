package dev.rafthttp.internal.peer;

/**
 * What the receiver of a push stream has done with it so far.
 *
 * @param delivered messages that its Raft has taken
 * @param refused messages that it has dropped; 0 if it does not say
 * @param linkHeartbeats link heartbeats that it has read; 0 if it does not say
 */
public record Acknowledgement(long delivered, long refused, long linkHeartbeats) {}
