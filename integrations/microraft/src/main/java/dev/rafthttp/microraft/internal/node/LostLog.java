package dev.rafthttp.microraft.internal.node;

import dev.rafthttp.microraft.internal.SharedStore;
import io.microraft.impl.log.RaftLog;
import io.microraft.model.message.AppendEntriesRequest;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/**
 * Stops a node that lacks an entry that it has acknowledged, because its vote could elect a leader without that entry.
 * Only the leader that saw the acknowledgement can reveal the loss, so the shared store remembers it for later starts.
 * Confined to the node's executor.
 */
final class LostLog {
    private final NodeLoop loop;

    /** Null unless the store is shared. */
    private final SharedStore.@Nullable Log store;

    LostLog(NodeLoop loop, SharedStore.@Nullable Log store) {
        this.loop = loop;
        this.store = store;
    }

    /** Leaves the node's start if an earlier process has learned of a loss. */
    void checkStore() {
        if (store != null) {
            store.lossOfLog().ifPresent(evidence -> stop(exception(evidence)));
        }
    }

    /** Leaves the current task if a leader's heartbeat shows a loss. Unlike a probe, it names an acknowledged entry. */
    void check(AppendEntriesRequest heartbeat) {
        RaftLog log = loop.state().log();
        long acknowledged = heartbeat.getPreviousLogIndex();
        if (heartbeat.getFlowControlSequenceNumber() != Progress.HEARTBEAT
                || heartbeat.getTerm() < loop.state().term()
                || acknowledged <= log.snapshotIndex()) {
            return;
        }
        if (acknowledged > log.lastLogOrSnapshotIndex()) {
            onLoss(heartbeat, "its log ends at " + log.lastLogOrSnapshotIndex());
        } else if (heartbeat.getPreviousLogTerm() != 0
                && heartbeat.getPreviousLogTerm()
                        != log.getLogEntry(acknowledged).getTerm()) {
            onLoss(heartbeat, "its log has another entry there");
        }
    }

    private void onLoss(AppendEntriesRequest heartbeat, String found) {
        String evidence = "it acknowledged entry " + heartbeat.getPreviousLogIndex() + " to leader "
                + heartbeat.getSender() + ", but " + found;
        IllegalStateException loss = exception(evidence);
        try {
            if (store != null) {
                store.persistAndFlushLossOfLog(evidence);
            }
        } catch (IOException e) {
            loss.addSuppressed(e);
        }
        stop(loss);
    }

    private static IllegalStateException exception(String evidence) {
        return new IllegalStateException(
                "its log was lost: " + evidence + "; start it with its latest store, or replace it under a new ID");
    }

    private void stop(IllegalStateException loss) {
        loop.fail("vote safely", loss, false);
        loop.throwIfFailed();
    }
}
