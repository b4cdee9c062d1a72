package dev.rafthttp.microraft.internal.node;

import io.microraft.RaftConfig;
import io.microraft.RaftEndpoint;
import io.microraft.impl.RaftNodeImpl;
import io.microraft.impl.log.RaftLog;
import io.microraft.model.groupop.RaftGroupOp;
import io.microraft.model.log.LogEntry;
import io.microraft.model.log.SnapshotEntry;
import io.microraft.model.persistence.RaftEndpointPersistentState;
import io.microraft.persistence.RestoredRaftState;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Prepares a stored state for MicroRaft, and guards against the faults in how it restores a node. */
final class Restoration {
    private Restoration() {}

    /** @param codec encodes the objects that the application's store has restored. Null for the shared store */
    static RestoredRaftState prepare(RestoredRaftState state, @Nullable Codec codec) {
        SnapshotEntry snapshot = state.getSnapshotEntry();
        if (snapshot != null && !SnapshotEntry.isNonInitial(snapshot)) {
            snapshot = null;
        }
        long snapshotIndex = snapshot == null ? 0 : snapshot.getIndex();
        List<LogEntry> entries = state.getLogEntries().stream()
                .filter(entry -> entry.getIndex() > snapshotIndex)
                .map(entry -> encode(entry, codec))
                .toList();
        checkConsecutive(state.getLocalEndpointPersistentState().getLocalEndpoint(), snapshotIndex, entries);
        return new RestoredRaftState(
                snapshot != null ? roleOf(state, snapshot) : state.getLocalEndpointPersistentState(),
                state.getInitialGroupMembers(),
                state.getTermPersistentState(),
                snapshot != null ? encode(snapshot, codec) : null,
                entries);
    }

    /** MicroRaft would take each entry for the next one, whatever its index. */
    private static void checkConsecutive(RaftEndpoint replica, long snapshotIndex, List<LogEntry> entries) {
        long expected = snapshotIndex + 1;
        for (LogEntry entry : entries) {
            if (entry.getIndex() != expected) {
                throw new IllegalArgumentException("cannot restore replica " + replica + ": its log has entry "
                        + entry.getIndex() + " in place of entry " + expected + ", and "
                        + (snapshotIndex == 0 ? "it has no snapshot" : "its snapshot ends at " + snapshotIndex)
                        + "; the store must return every entry after its snapshot, in order");
            }
            expected++;
        }
    }

    private static LogEntry encode(LogEntry entry, @Nullable Codec codec) {
        return codec == null || entry.getOperation() instanceof RaftGroupOp
                ? entry
                : Models.withOperation(entry, new Payload(codec.write(entry.getOperation())));
    }

    private static SnapshotEntry encode(SnapshotEntry snapshot, @Nullable Codec codec) {
        return Models.withChunks(
                snapshot,
                Models.chunksOf(snapshot).stream()
                        .map(chunk -> codec == null
                                ? chunk
                                : Models.withOperation(chunk, new Payload(codec.writeChunk(chunk.getOperation()))))
                        .toList());
    }

    /**
     * Returns the role that the snapshot implies. MicroRaft stores a received snapshot before the role. After a crash in
     * between, it would change the role before it has a store, and fail at every start.
     */
    private static RaftEndpointPersistentState roleOf(RestoredRaftState state, SnapshotEntry snapshot) {
        RaftEndpoint local = state.getLocalEndpointPersistentState().getLocalEndpoint();
        boolean isVoting = snapshot.getGroupMembersView().getVotingMembers().contains(local);
        if (isVoting == state.getInitialGroupMembers().getVotingMembers().contains(local)) {
            return state.getLocalEndpointPersistentState();
        }
        return Models.FACTORY
                .createRaftEndpointPersistentStateBuilder()
                .setLocalEndpoint(local)
                .setVoting(isVoting)
                .build();
    }

    /** Refuses a log that does not fit in MicroRaft's ring buffer, whose start would be overwritten without an error. */
    static void checkCapacity(RaftNodeImpl raft, String name) {
        RaftConfig config = raft.getConfig();
        RaftLog log = raft.state().log();
        long entries = log.lastLogOrSnapshotIndex() - log.snapshotIndex();
        int capacity =
                RaftLog.getLogCapacity(config.getCommitCountToTakeSnapshot(), config.getMaxPendingLogEntryCount());
        if (entries > capacity) {
            throw new IllegalArgumentException("cannot restore " + name + ": its log has " + entries
                    + " entries, but its configuration allows " + capacity
                    + "; use the former commitCountToTakeSnapshot and maxPendingLogEntryCount, and lower them after a"
                    + " snapshot");
        }
    }
}
