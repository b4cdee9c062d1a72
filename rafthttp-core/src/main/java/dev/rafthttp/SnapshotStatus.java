package dev.rafthttp;

/** The result of sending a snapshot; etcd's {@code raft.SnapshotStatus}. */
public enum SnapshotStatus {
    /** The peer stored the snapshot, and its Raft node accepted the message. */
    FINISH,
    /** The snapshot was not delivered, or its outcome is unknown. */
    FAILURE
}
