package dev.rafthttp.conformance.member;

import java.io.IOException;

/** Observes the messages that the implementation delivers to Raft. */
public interface Raft extends AutoCloseable {
    /** Returns whether the suite can inspect delivered messages, rather than only detect that they were delivered. */
    boolean exposesMessages();

    /**
     * Permanently removes the third member from the cluster.
     *
     * @param term a term higher than any used so far
     */
    void removeOther(long term) throws IOException, InterruptedException;

    /** Returns whether {@link #removeOther} is supported. */
    boolean canRemove();

    @Override
    void close() throws IOException;
}
