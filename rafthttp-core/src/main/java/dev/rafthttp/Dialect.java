package dev.rafthttp;

import java.util.Locale;

/**
 * Determines whether the sender or the receiver dials a stream. A stream request is rejected if it does not use the
 * dialect that is configured for the peer.
 */
public enum Dialect {
    /**
     * The sender dials: each member opens the streams on which it sends messages. Use this for peers that run rafthttp.
     */
    PUSH,

    /** The receiver dials, as in etcd: each member requests its peer's messages. Use this for etcd members. */
    ETCD;

    /** Returns the name used in options, JSON and logs. */
    public String label() {
        return name().toLowerCase(Locale.ROOT);
    }
}
