package dev.rafthttp.microraft;

import dev.rafthttp.RaftTransportException;
import dev.rafthttp.microraft.internal.node.NodeFailure;

/**
 * Indicates that a replica has stopped, because its store has failed, its state could differ from the others', or its
 * log was lost. The message names the group, the index and the cause. Once the program or the disk is repaired, the
 * replica continues from its store. One whose log was lost must be replaced.
 */
public final class NodeFailedException extends RaftTransportException {
    NodeFailedException(NodeFailure failure) {
        super(failure.message(), failure.cause());
    }

    @Override
    public boolean isPermanent() {
        return true;
    }
}
