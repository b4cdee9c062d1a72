package dev.rafthttp.cli.simulation;

import dev.rafthttp.raftpb.Entry;
import java.util.ArrayList;
import java.util.List;

/** The in-memory Raft log of a simulated peer. Not thread-safe. */
final class RaftLog {
    private final List<Entry> entries = new ArrayList<>();
    private long committed;

    /** Index of the last entry covered by the snapshot, or 0 if there is no snapshot. */
    private long snapshotIndex;

    private long snapshotTerm;

    long lastIndex() {
        return snapshotIndex + entries.size();
    }

    long lastTerm() {
        return termAt(lastIndex());
    }

    long committed() {
        return committed;
    }

    /** Returns the term at the given index, or 0 if the index is compacted or beyond the end of the log. */
    long termAt(long index) {
        if (index == snapshotIndex) {
            return snapshotTerm;
        }
        return index < snapshotIndex || index > lastIndex()
                ? 0
                : entries.get(position(index)).getTerm();
    }

    private int position(long index) {
        return Math.toIntExact(index - snapshotIndex - 1);
    }

    /** Replaces all entries with a snapshot. */
    void reset(long index, long term) {
        entries.clear();
        snapshotIndex = index;
        snapshotTerm = term;
        committed = index;
    }

    boolean matches(long index, long term) {
        return index <= lastIndex() && termAt(index) == term;
    }

    /**
     * Returns true if a log ending at this index and term is at least as up to date as this log (Raft section 5.4.1).
     */
    boolean isUpToDate(long index, long term) {
        return term > lastTerm() || (term == lastTerm() && index >= lastIndex());
    }

    /**
     * Appends new entries, truncating any conflicting suffix.
     *
     * @throws IllegalStateException if an entry conflicts with a committed entry or would leave a gap
     */
    void append(List<Entry> newEntries) {
        for (Entry entry : newEntries) {
            long index = entry.getIndex();
            if (matches(index, entry.getTerm())) {
                continue;
            }
            if (index <= committed || index > lastIndex() + 1) {
                throw new IllegalStateException("cannot append entry " + index + " with term " + entry.getTerm()
                        + ": last index is " + lastIndex() + ", commit index is " + committed);
            }
            entries.subList(position(index), entries.size()).clear();
            entries.add(entry);
        }
    }

    /** Advances the commit index, capped at the last index, and returns the newly committed entries. */
    List<Entry> commit(long index) {
        long newCommit = Math.min(index, lastIndex());
        if (newCommit <= committed) {
            return List.of();
        }
        List<Entry> added = List.copyOf(entries.subList(position(committed + 1), position(newCommit + 1)));
        committed = newCommit;
        return added;
    }
}
