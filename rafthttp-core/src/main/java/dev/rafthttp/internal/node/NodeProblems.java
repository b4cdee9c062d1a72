package dev.rafthttp.internal.node;

import dev.rafthttp.RaftTransport;

/**
 * Lets an adapter show its node's failures in the status of the embedded dashboard or of the sidecar. Thread-safe. No
 * method blocks, and each may be called before the transport starts and after it closes.
 */
public interface NodeProblems {
    /**
     * Returns the problems of the node that uses a transport. They have no effect unless it is a {@code
     * JettyRaftTransport} or a {@code SidecarClient}, so do not pass a wrapper of one.
     */
    static NodeProblems of(RaftTransport transport) {
        return ProblemTable.of(transport);
    }

    /**
     * Sets or replaces the problem of a group's replica.
     *
     * @param group the group, or 0 for a single replica
     * @param problem a sentence that names the group, the index and the cause
     */
    void set(long group, String problem);

    /** Removes the problem of a group's replica, if it has one. */
    void clear(long group);

    /**
     * Reports that the whole member has stopped, which makes {@code /readyz} fail. A {@code SidecarClient} passes the
     * cause to its sidecar, and then stops. Only the first call counts.
     *
     * @param cause completes the sentence "This member has stopped: "
     */
    void memberStopped(String cause);
}
