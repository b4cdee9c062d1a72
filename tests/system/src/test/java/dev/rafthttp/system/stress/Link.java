package dev.rafthttp.system.stress;

import dev.rafthttp.Envelope;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.system.stress.Scenario.Stall;

/** A one-way connection between the hub and a peer. */
record Link(Member from, Member to) {
    boolean isHealthy() {
        return canSend() && to.stall == Stall.NONE;
    }

    /** Returns whether the sender can send during the stall. A frozen sidecar node stops reading but keeps writing. */
    boolean canSend() {
        return from.stall != Stall.FREEZE || from instanceof SidecarNode;
    }

    boolean carriesHeartbeats() {
        return canSend() && to.stall != Stall.FREEZE;
    }

    Envelope address(Message template, long group, long index) {
        Message message = template.toBuilder()
                .setFrom(from.id.value())
                .setTo(to.id.value())
                .setTerm(1)
                .setIndex(index)
                .build();
        return new Envelope(to.id, group, message);
    }

    @Override
    public String toString() {
        return from.id + " -> " + to.id;
    }
}
