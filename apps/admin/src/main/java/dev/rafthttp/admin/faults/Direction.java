package dev.rafthttp.admin.faults;

import dev.rafthttp.raftpb.Message;

/** From one member to another. */
record Direction(long from, long to) {
    static Direction of(Message message) {
        return new Direction(message.getFrom(), message.getTo());
    }
}
