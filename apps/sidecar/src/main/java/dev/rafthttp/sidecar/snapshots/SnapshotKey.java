package dev.rafthttp.sidecar.snapshots;

import dev.rafthttp.Envelope;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.raftpb.SnapshotMetadata;
import dev.rafthttp.spi.FileSnapshotStore;

/** What tells snapshots apart. Term and index alone do not, because groups count them independently. All are unsigned. */
record SnapshotKey(long group, long term, long index) {
    static SnapshotKey of(long group, Message snapshot) {
        SnapshotMetadata metadata = snapshot.getSnapshot().getMetadata();
        return new SnapshotKey(group, metadata.getTerm(), metadata.getIndex());
    }

    static SnapshotKey of(FileSnapshotStore.Stored data) {
        return new SnapshotKey(data.group(), data.term(), data.index());
    }

    /** As in paths and events: GROUP-TERM-INDEX, or TERM-INDEX for a snapshot of no group. */
    @Override
    public String toString() {
        return (group == Envelope.NO_GROUP ? "" : Long.toUnsignedString(group) + "-") + Long.toUnsignedString(term)
                + "-" + Long.toUnsignedString(index);
    }
}
