package dev.rafthttp.sidecarclient;

/**
 * Thrown when the sidecar's member or cluster ID differs from the node's. The node must not send messages through that
 * sidecar.
 */
public final class WrongSidecarException extends Exception {

    WrongSidecarException(String message) {
        super(message);
    }
}
