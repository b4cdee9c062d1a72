package dev.rafthttp.microraft;

import io.microraft.RaftConfig;
import io.microraft.RaftEndpoint;
import io.microraft.impl.RaftNodeImpl;
import io.microraft.impl.log.RaftLog;
import io.microraft.model.RaftModelFactory;
import io.microraft.model.log.SnapshotEntry;
import io.microraft.persistence.RestoredRaftState;

/** Guards against two faults in how MicroRaft 0.9 restores a node from any store. */
final class Restoration {
    private Restoration() {}

    /**
     * Returns the state with the role that its snapshot implies. MicroRaft stores a received snapshot before the role.
     * After a crash in between, it would change the role before it has a store, and fail at every start.
     */
    static RestoredRaftState withRoleOfSnapshot(RestoredRaftState state, RaftModelFactory models) {
        SnapshotEntry snapshot = state.getSnapshotEntry();
        RaftEndpoint local = state.getLocalEndpointPersistentState().getLocalEndpoint();
        if (snapshot == null || !SnapshotEntry.isNonInitial(snapshot)) {
            return state;
        }
        boolean isVoting = snapshot.getGroupMembersView().getVotingMembers().contains(local);
        if (isVoting == state.getInitialGroupMembers().getVotingMembers().contains(local)) {
            return state;
        }
        return new RestoredRaftState(
                models.createRaftEndpointPersistentStateBuilder()
                        .setLocalEndpoint(local)
                        .setVoting(isVoting)
                        .build(),
                state.getInitialGroupMembers(),
                state.getTermPersistentState(),
                snapshot,
                state.getLogEntries());
    }

    /** MicroRaft restores the log into a ring buffer, and overwrites its start without an error. */
    static void checkCapacity(RaftNodeImpl raft) {
        RaftConfig config = raft.getConfig();
        RaftLog log = raft.state().log();
        long entries = log.lastLogOrSnapshotIndex() - log.snapshotIndex();
        int capacity =
                RaftLog.getLogCapacity(config.getCommitCountToTakeSnapshot(), config.getMaxPendingLogEntryCount());
        if (entries > capacity) {
            throw new IllegalArgumentException("cannot restore " + Nodes.nameOf(raft) + ": its log has " + entries
                    + " entries, but its configuration allows " + capacity
                    + "; use the former commitCountToTakeSnapshot and maxPendingLogEntryCount, and lower them after a"
                    + " snapshot");
        }
    }
}
