package dev.rafthttp.chaos;

import java.io.IOException;
import java.util.Optional;

/** One member of a replicated store, as a client sees it. Thread-safe. */
interface Store {

    /**
     * Writes through this member, whichever member leads, and returns when the write has been acknowledged.
     *
     * @throws IOException if the write was refused, or there was no response; it may then have taken place
     */
    void put(String key, String value) throws IOException, InterruptedException;

    /** Reads from this member's own copy, which may be older than that of the leader. */
    Optional<String> get(String key) throws IOException, InterruptedException;

    /** Reads this member's whole copy. */
    Replica replica() throws IOException, InterruptedException;

    /** Whether this member considers itself the leader. */
    boolean isLeader() throws IOException, InterruptedException;

    /** This member's Raft term. For a store with several groups, a number that grows with the term of each group. */
    long term() throws IOException, InterruptedException;
}
