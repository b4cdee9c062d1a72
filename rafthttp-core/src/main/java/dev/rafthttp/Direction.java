package dev.rafthttp;

/** The direction of a stream or message, relative to the local member. */
public enum Direction {
    /** From the peer to the local member. */
    INBOUND,
    /** From the local member to the peer. */
    OUTBOUND
}
