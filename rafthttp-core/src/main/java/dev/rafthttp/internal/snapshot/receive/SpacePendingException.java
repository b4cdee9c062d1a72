package dev.rafthttp.internal.snapshot.receive;

import java.util.concurrent.CompletionStage;

/** Signals that data does not fit yet, but may fit once the file of an ended transfer has been closed. */
final class SpacePendingException extends Exception {
    private static final long serialVersionUID = 1;

    private final transient CompletionStage<?> released;

    SpacePendingException(CompletionStage<?> released) {
        super("waiting for the disk space of an ended transfer");
        this.released = released;
    }

    /** Returns a stage that completes when another attempt may succeed. */
    CompletionStage<?> released() {
        return released;
    }
}
