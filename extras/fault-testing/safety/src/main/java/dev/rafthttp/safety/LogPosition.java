package dev.rafthttp.safety;

import dev.rafthttp.raftpb.Message;

/** The index and the term of a log entry. */
record LogPosition(long index, long term) {
    /** Returns the end of a candidate's log, or the entry that precedes those of an append. */
    static LogPosition of(Message message) {
        return new LogPosition(message.getIndex(), message.getLogTerm());
    }

    /** Returns whether a log that ends here is less up to date than one that ends there (section 5.4.1). */
    boolean isBefore(LogPosition other) {
        return term < other.term || (term == other.term && index < other.index);
    }

    @Override
    public String toString() {
        return "entry " + index + " of term " + term;
    }
}
