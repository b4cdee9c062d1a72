package dev.rafthttp.relay.proxy;

import dev.rafthttp.MemberId;
import dev.rafthttp.StreamType;

/** Identifies a one-way stream of a given type from one member to another. */
record Link(MemberId from, MemberId to, StreamType type) {
    @Override
    public String toString() {
        return from + " → " + to + " (" + type.label() + ")";
    }
}
