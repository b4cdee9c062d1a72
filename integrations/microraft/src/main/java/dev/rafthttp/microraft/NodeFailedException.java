package dev.rafthttp.microraft;

import dev.rafthttp.MemberId;
import dev.rafthttp.RaftTransportException;

/**
 * Indicates that MicroRaft terminated a member's node after a fatal failure, typically an exception from its store.
 * MicroRaft only logs that failure, so this exception has no cause. Close the member, and restart it from its store
 * once the fault is repaired.
 */
public final class NodeFailedException extends RaftTransportException {
    NodeFailedException(MemberId member) {
        super("MicroRaft terminated member " + member + " after a fatal failure, such as an error of its store;"
                + " see the log for the cause");
    }

    @Override
    public boolean isPermanent() {
        return true;
    }
}
