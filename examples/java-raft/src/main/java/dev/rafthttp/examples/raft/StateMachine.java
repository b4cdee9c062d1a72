package dev.rafthttp.examples.raft;

import com.google.protobuf.ByteString;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import org.jspecify.annotations.Nullable;

/**
 * The state that Raft replicates. It starts empty, and is rebuilt from the latest snapshot and the log after a restart.
 * All methods run on the Raft thread, and any exception stops the node.
 *
 * @param <R> the result of a command
 */
public interface StateMachine<R extends @Nullable Object> {
    /**
     * Executes a committed command, and returns the result for its proposer. The result and the new state must depend
     * only on the state and the command. Return an error for an invalid command: an exception would stop every member.
     */
    R apply(long index, ByteString command);

    /** Writes the whole state, without closing the stream. */
    void save(OutputStream snapshot) throws IOException;

    /** Replaces the whole state with what a member saved after the entry at {@code index}. */
    void restore(long index, InputStream snapshot) throws IOException;
}
