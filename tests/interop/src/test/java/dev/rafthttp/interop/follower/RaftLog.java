package dev.rafthttp.interop.follower;

import dev.rafthttp.raftpb.Entry;
import java.util.ArrayList;
import java.util.List;

/** The entries of a follower since its last snapshot, in memory, and how far they are committed. Belongs to its follower. */
final class RaftLog {
    private final List<Entry> entries = new ArrayList<>();
    private long committed;

    /** The last entry that the snapshot stands for; 0 without a snapshot. */
    private long snapshotIndex;

    private long snapshotTerm;

    long lastIndex() {
        return snapshotIndex + entries.size();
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

    /** Takes a snapshot in place of all entries, unless it is older than what is committed. */
    void restore(long index, long term) {
        if (index > committed) {
            entries.clear();
            snapshotIndex = index;
            snapshotTerm = term;
            committed = index;
        }
    }

    boolean has(long index, long term) {
        return index <= lastIndex() && termAt(index) == term;
    }

    /** Whether a log that ends like this holds all that this one holds; Raft's condition of a vote. */
    boolean isOutdoneBy(long index, long term) {
        long lastTerm = termAt(lastIndex());
        return term > lastTerm || term == lastTerm && index >= lastIndex();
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
