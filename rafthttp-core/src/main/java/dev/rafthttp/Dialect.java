package dev.rafthttp;

import java.util.Locale;

/** Decides which member dials the streams between this member and a peer. Streams of the other dialect are refused. */
public enum Dialect {
    /** The writer dials: each member opens the streams for its own messages. For peers that run this transport. */
    PUSH,

    /**
     * The reader dials, as in etcd: each member asks for the messages of the other. For peers that are etcd members.
     */
    ETCD;

    /** The name in options, JSON and logs. */
    public String label() {
        return name().toLowerCase(Locale.ROOT);
    }
}
