package dev.rafthttp;

/** Which member's messages a stream carries. */
public enum Direction {
    /** The peer's, to this member. */
    INBOUND,
    /** This member's, to the peer. */
    OUTBOUND
}
