package dev.rafthttp;

/** When a member asks for checksums on the streams between it and a peer of {@link Dialect#PUSH}. They are used if either end asks. */
public enum Checksums {
    /** If its end of the connection has no TLS. */
    AUTO,
    /** Also with TLS, which a proxy between the members may terminate. Snapshots then travel only as uploads. */
    ON,
    /** Never. */
    OFF
}
