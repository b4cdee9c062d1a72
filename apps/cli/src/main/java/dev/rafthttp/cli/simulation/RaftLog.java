package dev.rafthttp.cli.simulation;

import dev.rafthttp.raftpb.Entry;
import java.util.ArrayList;
import java.util.List;

/** The entries of a simulated peer since its last snapshot, and how far they are committed. Not thread-safe. */
final class RaftLog {
    private final List<Entry> entries = new ArrayList<>();
    private long committed;

    /** The last entry that the snapshot stands for; 0 without a snapshot. */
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

    /** The term of an entry; 0 for the one before the first, and for those there are not. */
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

    boolean has(long index, long term) {
        return index <= lastIndex() && termAt(index) == term;
    }

    /** Whether a log with this last entry is at least as up to date as this one: Raft's condition for a vote. */
    boolean isUpToDate(long index, long term) {
        return term > lastTerm() || (term == lastTerm() && index >= lastIndex());
    }

    /**
     * Appends what is not there yet, in place of what contradicts it.
     *
     * @throws IllegalStateException if that is committed, which no leader may do
     */
    void append(List<Entry> more) {
        for (Entry entry : more) {
            long index = entry.getIndex();
            if (has(index, entry.getTerm())) {
                continue;
            }
            if (index <= committed || index > lastIndex() + 1) {
                throw new IllegalStateException("entry " + index + " of term " + entry.getTerm() + " after "
                        + lastIndex() + ", of which " + committed + " are committed");
            }
            entries.subList(position(index), entries.size()).clear();
            entries.add(entry);
        }
    }

    /** Commits up to an index, but no further than there are entries; returns what that adds. */
    List<Entry> commit(long index) {
        long until = Math.min(index, lastIndex());
        if (until <= committed) {
            return List.of();
        }
        List<Entry> added = List.copyOf(entries.subList(position(committed + 1), position(until + 1)));
        committed = until;
        return added;
    }
}
