package dev.rafthttp.conformance.member;

/** Who opens the streams between two members. */
public enum Dialect {
    /** The member that reads asks for a stream with {@code GET}. */
    ETCD,
    /** The member that writes opens a stream with {@code POST}. */
    PUSH
}
