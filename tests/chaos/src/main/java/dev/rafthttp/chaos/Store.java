package dev.rafthttp.chaos;

import java.io.IOException;
import java.util.Map;
import java.util.Optional;

/**
 * A client for one member of a replicated store. Thread-safe. Each method throws an {@link IOException} that names the
 * member, the request and the response.
 */
interface Store {
    /**
     * The result of a read.
     *
     * @param member the member that responded, after any redirect
     * @param value empty if the key is missing
     */
    record Read(String member, Optional<String> value) {}

    /** A member's own ID, and that of the leader which it knows. Only their equality has a meaning. */
    record Status(String id, String leader) {
        boolean isLeader() {
            return id.equals(leader);
        }
    }

    /**
     * Writes through this member, which need not be the leader, and waits for the acknowledgement.
     *
     * @return the member that responded, after any redirect
     * @throws IOException if the write was rejected or timed out; it may still have been applied
     */
    String put(String key, String value) throws IOException, InterruptedException;

    /** Reads a key. The value may be stale, unless the store promises linearizable reads. */
    Read get(String key) throws IOException, InterruptedException;

    /** Reads all keys and values of the local replica. */
    Map<String, String> replica() throws IOException, InterruptedException;

    Status status() throws IOException, InterruptedException;

    /**
     * Returns this member's Raft term. If the store has multiple groups, returns a counter that increases whenever the
     * term of any group does.
     */
    long term() throws IOException, InterruptedException;
}
