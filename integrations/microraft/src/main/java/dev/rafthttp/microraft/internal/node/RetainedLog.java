package dev.rafthttp.microraft.internal.node;

import io.microraft.impl.log.RaftLog;
import io.microraft.model.log.BaseLogEntry;
import io.microraft.model.log.LogEntry;
import io.microraft.model.log.SnapshotEntry;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The entries that a node keeps in memory, with their sizes. MicroRaft limits its log only by a count. This class
 * follows that log, takes a snapshot when it has grown too large, and decides what remains for slow followers.
 * Confined to the node's executor.
 */
final class RetainedLog {
    /** The result of {@link #termAt} for an entry that is not retained. */
    static final int UNKNOWN_TERM = -1;

    private final NodeLoop loop;
    private final HeapBudget.Part budget;
    private final RaftLog log;

    /** From {@link #head} on. The first slot only names the entry before the retained ones. */
    private final List<@Nullable Slot> slots = new ArrayList<>();

    private int head;
    private long snapshotIndex;
    private long snapshotBytes;
    private boolean isSnapshotQueued;

    /** The index of the last snapshot whose chunks were released, or -1. */
    private long releasedIndex = -1;

    /** @param offset the total size of this entry and the earlier ones, from an arbitrary start */
    private record Slot(BaseLogEntry entry, long offset) {}

    RetainedLog(NodeLoop loop, HeapBudget.Part budget) {
        this.loop = loop;
        this.budget = budget;
        log = loop.state().log();
        restartAtSnapshot();
    }

    private void restartAtSnapshot() {
        slots.subList(head, slots.size()).forEach(RetainedLog::release);
        slots.clear();
        head = 0;
        // Not the snapshot itself, which would keep its chunks in memory.
        slots.add(new Slot(
                Models.FACTORY
                        .createLogEntryBuilder()
                        .setIndex(log.snapshotIndex())
                        .setTerm(log.snapshotEntry().getTerm())
                        .setOperation("")
                        .build(),
                0));
    }

    /** Adopts the changes to MicroRaft's log. Must be called before the getters, and before a snapshot is taken. */
    void sync() {
        if (releasedIndex == log.snapshotIndex()) {
            // MicroRaft only logs an Error within its own code. A follower must not receive the emptied snapshot.
            loop.fail(
                    "take a snapshot at entry " + loop.state().lastApplied(),
                    new IllegalStateException("MicroRaft has abandoned it"),
                    false);
        }
        if (termAt(log.snapshotIndex()) != log.snapshotEntry().getTerm()) {
            restartAtSnapshot();
        }
        long last = log.lastLogOrSnapshotIndex();
        while (lastIndex() > log.snapshotIndex()
                && (lastIndex() > last || log.getLogEntry(lastIndex()).getTerm() != termAt(lastIndex()))) {
            release(slots.remove(slots.size() - 1));
        }
        for (long index = lastIndex() + 1; index <= last; index++) {
            LogEntry entry = log.getLogEntry(index);
            slots.add(new Slot(entry, slot(index - 1).offset + Payload.sizeOf(entry.getOperation())));
        }
    }

    private static void release(@Nullable Slot slot) {
        if (slot != null && slot.entry.getOperation() instanceof Payload payload) {
            payload.release();
        }
    }

    private Slot slot(long index) {
        return Objects.requireNonNull(slots.get(head + (int) (index - baseIndex())));
    }

    /** Returns the lowest index after which entries can be sent. */
    long baseIndex() {
        return Objects.requireNonNull(slots.get(head)).entry.getIndex();
    }

    long lastIndex() {
        return baseIndex() + slots.size() - head - 1;
    }

    int termAt(long index) {
        return index < baseIndex() || index > lastIndex()
                ? UNKNOWN_TERM
                : slot(index).entry.getTerm();
    }

    /** Returns the size of the entries after {@code previous}, up to and including {@code last}. */
    long bytesBetween(long previous, long last) {
        return slot(last).offset - slot(previous).offset;
    }

    /** Returns at least one entry. They are copies, because a message may wait until after they are released. */
    List<LogEntry> entriesAfter(long previous, int maxCount, long maxBytes) {
        List<LogEntry> entries = new ArrayList<>();
        long last = Math.min(lastIndex(), previous + maxCount);
        for (long index = previous + 1; index <= last; index++) {
            if (!entries.isEmpty() && bytesBetween(previous, index) > maxBytes) {
                break;
            }
            LogEntry entry = (LogEntry) slot(index).entry;
            entries.add(
                    entry.getOperation() instanceof Payload payload
                            ? Models.withOperation(entry, new Payload(payload.bytes()))
                            : entry);
        }
        return entries;
    }

    /** Returns a snapshot that outlives {@link #releaseSnapshot}. */
    SnapshotEntry copyOfSnapshot() {
        return Models.withChunks(log.snapshotEntry(), Models.chunksOf(log.snapshotEntry()));
    }

    /** Frees the snapshot that is about to be replaced, so that the heap need not hold both. */
    void releaseSnapshot() {
        releasedIndex = log.snapshotIndex();
        Models.chunksOf(log.snapshotEntry()).clear();
    }

    /** Returns how much of the applied log may be kept for followers. */
    long maxBytes() {
        return budget.logBytes() + snapshotBytes;
    }

    /**
     * Enforces the budget. A snapshot is taken only when the log has outgrown the last one too, because a large state
     * would otherwise be written again and again.
     *
     * @param neededAfter the index after which a live follower needs the entries. They remain while there is room
     */
    @SuppressWarnings("FutureReturnValueIgnored") // A snapshot that fails stops the node.
    void compact(long neededAfter) {
        if (snapshotIndex != log.snapshotIndex()) {
            snapshotIndex = log.snapshotIndex();
            snapshotBytes = Models.chunksOf(log.snapshotEntry()).stream()
                    .mapToLong(chunk -> Payload.sizeOf(chunk.getOperation()))
                    .sum();
        }
        long applied = loop.state().lastApplied();
        while (baseIndex() < snapshotIndex
                && (bytesBetween(baseIndex(), applied) > maxBytes()
                        || (baseIndex() < neededAfter && !log.containsLogEntry(baseIndex() + 1)))) {
            slots.set(head++, null);
            release(slots.get(head));
        }
        if (head > slots.size() / 2) {
            slots.subList(0, head).clear();
            head = 0;
        }
        if (!isSnapshotQueued && bytesBetween(snapshotIndex, applied) > Math.max(budget.logBytes(), snapshotBytes)) {
            isSnapshotQueued = true;
            loop.raft().takeSnapshot().whenComplete((report, failure) -> isSnapshotQueued = false);
        }
    }
}
