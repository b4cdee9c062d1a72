package dev.rafthttp.kvstore.store;

import io.microraft.model.RaftModelFactory;
import io.microraft.model.log.SnapshotChunk;
import io.microraft.model.log.SnapshotEntry;
import io.microraft.persistence.RaftStore;
import io.microraft.persistence.RestoredRaftState;
import java.io.IOException;
import java.util.List;
import java.util.Optional;

/**
 * A member's persistent storage. Only flushed writes survive a crash.
 *
 * <p>Confined to the node's Raft thread. Another node may use the storage after that thread has terminated.
 */
public interface MemberDisk extends RaftStore {

    /** Returns the flushed state from which to restore a node at startup, or empty if nothing has been stored yet. */
    Optional<RestoredRaftState> restore() throws IOException;

    /** Assembles a snapshot from its complete, ordered list of chunks. */
    static SnapshotEntry snapshot(RaftModelFactory models, List<SnapshotChunk> chunks) {
        SnapshotChunk first = chunks.get(0);
        return models.createSnapshotEntryBuilder()
                .setIndex(first.getIndex())
                .setTerm(first.getTerm())
                .setSnapshotChunks(chunks)
                .setGroupMembersView(first.getGroupMembersView())
                .build();
    }
}
