package dev.rafthttp.microraft;

import io.microraft.RaftEndpoint;
import io.microraft.impl.RaftNodeImpl;
import io.microraft.impl.state.LeaderState;
import io.microraft.model.log.LogEntry;
import io.microraft.model.message.AppendEntriesRequest;
import io.microraft.model.message.RaftMessage;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BiConsumer;

/**
 * Delays a leader's appends until the tasks that are already queued have run, and adds the entries that those append.
 *
 * <p>MicroRaft sends an append as soon as it has one entry, and then nothing until the response. The writes right behind
 * that entry would wait for a whole round trip and sync. It also announces each commit in an append of its own, which
 * the next one now replaces. Confined to the node's executor.
 */
final class AppendBatcher {
    private final RaftNodeImpl raft;
    private final BiConsumer<RaftEndpoint, RaftMessage> next;
    private final Map<RaftEndpoint, AppendEntriesRequest> delayed = new LinkedHashMap<>();

    AppendBatcher(RaftNodeImpl raft, BiConsumer<RaftEndpoint, RaftMessage> next) {
        this.raft = raft;
        this.next = next;
    }

    void send(RaftEndpoint target, RaftMessage message) {
        if (message instanceof AppendEntriesRequest append) {
            if (delayed.isEmpty()) {
                Nodes.execute(raft, this::flush);
            }
            delayed.put(target, append);
        } else {
            flush();
            next.accept(target, message);
        }
    }

    /** Sends the delayed appends now. */
    void flush() {
        try {
            delayed.forEach((target, append) -> next.accept(target, extend(append)));
        } finally {
            delayed.clear();
        }
    }

    private AppendEntriesRequest extend(AppendEntriesRequest append) {
        LeaderState leader = raft.state().leaderState();
        long first = append.getPreviousLogIndex() + 1;
        long last = Math.min(
                raft.state().log().lastLogOrSnapshotIndex(),
                first + raft.getConfig().getAppendEntriesRequestBatchSize());
        // An empty append may be a probe, and a snapshot may have removed the first entry.
        if (leader == null
                || append.getTerm() != raft.state().term()
                || append.getLogEntries().isEmpty()
                || last < first + append.getLogEntries().size()
                || !raft.state().log().containsLogEntry(first)) {
            return append;
        }
        // MicroRaft flushes only after it has sent an entry, and it will not send these.
        raft.submitLeaderFlushTask(leader);
        List<LogEntry> entries = raft.state().log().getLogEntriesBetween(first, last);
        return raft.getModelFactory()
                .createAppendEntriesRequestBuilder()
                .setGroupId(append.getGroupId())
                .setSender(append.getSender())
                .setTerm(append.getTerm())
                .setPreviousLogIndex(append.getPreviousLogIndex())
                .setPreviousLogTerm(append.getPreviousLogTerm())
                .setCommitIndex(raft.state().commitIndex())
                .setLogEntries(entries)
                .setQuerySequenceNumber(append.getQuerySequenceNumber())
                .setFlowControlSequenceNumber(append.getFlowControlSequenceNumber())
                .build();
    }
}
