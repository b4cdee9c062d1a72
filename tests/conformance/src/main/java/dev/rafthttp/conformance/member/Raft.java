package dev.rafthttp.conformance.member;

import java.io.IOException;

/** How the suite sees what the implementation gives to its Raft. */
public interface Raft extends AutoCloseable {
    /** Whether whole messages are seen, and not only marks. */
    boolean showsMessages();

    /**
     * Removes the other member from the cluster, for good.
     *
     * @param term that is higher than all before
     */
    void removeOther(long term) throws IOException, InterruptedException;

    /** Whether {@link #removeOther} can work. */
    boolean canRemove();

    @Override
    void close() throws IOException;
}
