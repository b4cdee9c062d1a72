package dev.rafthttp.conformance.member;

/** Determines which member opens a stream. */
public enum Dialect {
    /** The reader opens the stream with {@code GET}. */
    ETCD,
    /** The writer opens the stream with {@code POST}. */
    PUSH
}
