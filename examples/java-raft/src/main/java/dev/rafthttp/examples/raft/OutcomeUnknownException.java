package dev.rafthttp.examples.raft;

/** Reports that a command may have been committed, or may be later. Proposing it again could apply it twice. */
public final class OutcomeUnknownException extends Exception {
    OutcomeUnknownException(String reason) {
        super(reason + "; the command may still be committed");
    }
}
