package dev.rafthttp.sidecarclient;

/** Thrown when the sidecar's member or cluster ID differs from the node's. No messages may be sent through it. */
public final class WrongSidecarException extends Exception {

    WrongSidecarException(String message) {
        super(message);
    }
}
