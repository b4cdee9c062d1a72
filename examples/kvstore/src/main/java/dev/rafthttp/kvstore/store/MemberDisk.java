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
 * The disk of a member. When the member is killed, the disk keeps everything that was flushed, and nothing else.
 *
 * <p>Belongs to the Raft thread of the node that runs on it. The next node may use it after that thread has ended.
 */
public interface MemberDisk extends RaftStore {

    /** The state that was flushed, for a node that starts on this disk; empty if the disk is new. */
    Optional<RestoredRaftState> restore() throws IOException;

    /** Puts a snapshot together from all of its chunks, in their order. */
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
