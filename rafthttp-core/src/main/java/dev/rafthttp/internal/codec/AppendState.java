package dev.rafthttp.internal.codec;

import dev.rafthttp.raftpb.Message;

/**
 * The per-group state of a msgappv2 stream. Both ends track these fields, so that consecutive MsgApp frames can omit
 * them.
 */
final class AppendState {
    long from;
    long to;
    long term;
    long index;

    /** Whether {@link #from} and {@link #to} are replica IDs, which are learned from the group's messages. */
    private final boolean isOfGroup;

    /** Creates the state for ungrouped messages between two members. */
    AppendState(long from, long to) {
        this.from = from;
        this.to = to;
        this.isOfGroup = false;
    }

    /** Creates the initial state of a group. */
    AppendState() {
        this.isOfGroup = true;
    }

    /** Updates the state from a fully encoded message. */
    void follow(Message message) {
        if (isOfGroup) {
            from = message.getFrom();
            to = message.getTo();
        }
        term = message.getTerm();
        int count = message.getEntriesCount();
        index = count == 0 ? message.getIndex() : message.getEntries(count - 1).getIndex();
    }
}
