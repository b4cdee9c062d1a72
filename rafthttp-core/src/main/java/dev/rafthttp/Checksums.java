package dev.rafthttp;

/**
 * Controls when a member requests checksums on streams with {@link Dialect#PUSH} peers. A stream uses checksums if
 * either end requests them. Posts and snapshot uploads to such peers always use them.
 */
public enum Checksums {
    /** Requests checksums unless the local end of the connection uses TLS. */
    AUTO,
    /**
     * Requires checksums even with TLS, because a proxy may terminate the TLS connection. Streams, posts and snapshots
     * without checksums are neither sent nor accepted, and {@link Dialect#ETCD} peers are rejected.
     */
    ON,
    /** Uses checksums only if the peer requests them. */
    OFF
}
