package dev.rafthttp.microraft.internal.node;

import io.microraft.model.RaftModelFactory;
import io.microraft.model.impl.DefaultRaftModelFactory;
import io.microraft.model.log.LogEntry;
import io.microraft.model.log.SnapshotChunk;
import io.microraft.model.log.SnapshotEntry;
import java.util.ArrayList;
import java.util.List;

/** Copies MicroRaft's entries and snapshots with changes, for which it has no methods. */
final class Models {
    static final RaftModelFactory FACTORY = new DefaultRaftModelFactory();

    private Models() {}

    static LogEntry withOperation(LogEntry entry, Object operation) {
        return FACTORY.createLogEntryBuilder()
                .setTerm(entry.getTerm())
                .setIndex(entry.getIndex())
                .setOperation(operation)
                .build();
    }

    static SnapshotChunk withOperation(SnapshotChunk chunk, Object operation) {
        return FACTORY.createSnapshotChunkBuilder()
                .setTerm(chunk.getTerm())
                .setIndex(chunk.getIndex())
                .setOperation(operation)
                .setSnapshotChunkIndex(chunk.getSnapshotChunkIndex())
                .setSnapshotChunkCount(chunk.getSnapshotChunkCount())
                .setGroupMembersView(chunk.getGroupMembersView())
                .build();
    }

    /** Returns a snapshot that has a mutable list of its own. */
    static SnapshotEntry withChunks(SnapshotEntry snapshot, List<SnapshotChunk> chunks) {
        return FACTORY.createSnapshotEntryBuilder()
                .setTerm(snapshot.getTerm())
                .setIndex(snapshot.getIndex())
                .setGroupMembersView(snapshot.getGroupMembersView())
                .setSnapshotChunks(new ArrayList<>(chunks))
                .build();
    }

    @SuppressWarnings("unchecked") // A snapshot's operation is its list of chunks.
    static List<SnapshotChunk> chunksOf(SnapshotEntry snapshot) {
        return SnapshotEntry.isNonInitial(snapshot) ? (List<SnapshotChunk>) snapshot.getOperation() : new ArrayList<>();
    }
}
