package dev.rafthttp.admin.faults;

import dev.rafthttp.admin.json.Routed;

/** From one member to another. */
record Direction(long from, long to) {
    static Direction of(Routed message) {
        return new Direction(message.from(), message.to());
    }
}
