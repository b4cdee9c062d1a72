package dev.rafthttp;

/**
 * When a member requests checksums on its streams with peers of {@link Dialect#PUSH}. They are used if either end
 * requests them. Posts and snapshot uploads to such peers always have them.
 */
public enum Checksums {
    /** If its end of the connection has no TLS. */
    AUTO,
    /**
     * Required, also with TLS, which a proxy between the members may terminate. A stream, post or snapshot without
     * checksums is neither sent nor accepted, and peers of {@link Dialect#ETCD} are rejected.
     */
    ON,
    /** Only if the peer requests them. */
    OFF
}
