package dev.rafthttp.internal.error;

import java.util.concurrent.RejectedExecutionException;

/** The Raft node to which a message was sent has detached. The message was not delivered. */
public final class NodeDetachedException extends RejectedExecutionException {

    public NodeDetachedException() {
        super("the message was sent to a Raft node that has since detached");
    }
}
