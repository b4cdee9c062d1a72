package dev.rafthttp.chaos;

import java.io.IOException;
import java.util.Optional;

/** A client for one member of a replicated store. Thread-safe. */
interface Store {

    /**
     * Writes through this member, which need not be the leader, and waits for the acknowledgement.
     *
     * @throws IOException if the write was rejected or timed out; it may still have been applied
     */
    void put(String key, String value) throws IOException, InterruptedException;

    /** Reads a key from the local replica, which may lag behind the leader. */
    Optional<String> get(String key) throws IOException, InterruptedException;

    /** Reads the entire local replica. */
    Replica replica() throws IOException, InterruptedException;

    /** Returns whether this member considers itself the leader. */
    boolean isLeader() throws IOException, InterruptedException;

    /**
     * Returns this member's Raft term. If the store has multiple groups, returns a counter that increases whenever the
     * term of any group does.
     */
    long term() throws IOException, InterruptedException;
}
