package dev.rafthttp.microraft.internal.node;

import io.microraft.exception.RaftNodeFatalException;
import org.jspecify.annotations.Nullable;

/**
 * Why a node has stopped.
 *
 * @param message names the replica, its group, the index and the cause
 * @param cause null if only MicroRaft knows it, which has logged it
 * @param isSharedStore whether the store has failed that all of the member's replicas may use
 */
public record NodeFailure(String message, @Nullable Throwable cause, boolean isSharedStore) {
    /** Returns the exception with which MicroRaft terminates a node. Its own would print without the message. */
    @SuppressWarnings({"serial", "OverrideThrowableToString"})
    RaftNodeFatalException toException() {
        return new RaftNodeFatalException(message, null, cause) {
            @Override
            public String toString() {
                return RaftNodeFatalException.class.getName() + ": " + getMessage();
            }
        };
    }
}
