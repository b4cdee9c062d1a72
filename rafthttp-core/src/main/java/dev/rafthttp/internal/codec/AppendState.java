package dev.rafthttp.internal.codec;

import dev.rafthttp.raftpb.Message;

/** What both ends of a msgappv2 stream remember of a group, so that its next MsgApp need not repeat it. */
final class AppendState {
    long from;
    long to;
    long term;
    long index;

    /** Whether {@link #from} and {@link #to} are replica IDs, which the group's messages tell. */
    private final boolean isOfGroup;

    /** The state of the messages of no group, between two members. */
    AppendState(long from, long to) {
        this.from = from;
        this.to = to;
        this.isOfGroup = false;
    }

    /** The state of a group before its first message. */
    AppendState() {
        this.isOfGroup = true;
    }

    /** A message was written whole. */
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
