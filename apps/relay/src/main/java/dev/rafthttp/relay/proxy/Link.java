package dev.rafthttp.relay.proxy;

import dev.rafthttp.MemberId;
import dev.rafthttp.StreamType;

/** One lane in one direction between two members. */
record Link(MemberId from, MemberId to, StreamType type) {
    @Override
    public String toString() {
        return from + " → " + to + " (" + type.label() + ")";
    }
}
