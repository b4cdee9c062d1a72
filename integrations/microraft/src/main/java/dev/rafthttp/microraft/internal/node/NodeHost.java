package dev.rafthttp.microraft.internal.node;

import io.microraft.RaftEndpoint;
import io.microraft.report.RaftNodeReport;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;

/** What a {@link ManagedNode} needs from its member. Thread-safe, and no method blocks. */
public interface NodeHost {
    /** The lowest message size limit that a transport or a sidecar can have. */
    int MIN_MESSAGE_BYTES = 1 << 10;

    /**
     * The settings and resources that all nodes of a member share.
     *
     * @param rejections the exceptions with which the state machine rejects an operation
     * @param foundsWithMajority whether a majority of the founders may elect the first leader
     */
    record Shared(
            Codec codec,
            Timers timers,
            HeapBudget budget,
            List<Class<? extends Exception>> rejections,
            boolean foundsWithMajority) {}

    /** The kinds of problems that a running node can have at the same time. */
    enum Problem {
        CODEC,
        FOUNDERS,
        SILENT_FOLLOWERS,
        SNAPSHOT
    }

    Shared shared();

    /**
     * Sends a message, or drops it. Never throws.
     *
     * @return a stage that is incomplete while the message is being uploaded
     */
    CompletionStage<?> send(RaftEndpoint target, NodeMessage message);

    /** Returns the size limit for a message to a replica, which is a lower bound while {@link #knowsLimits} is false. */
    long maxMessageBytes(RaftEndpoint target);

    boolean knowsLimits();

    /** Returns whether a run of a snapshot's chunks may exceed the message size limit. */
    boolean canUpload();

    /** Returns whether the link has reported a replica's member as unreachable within the given time. */
    boolean wasUnreachable(RaftEndpoint replica, long nanos);

    /** Chooses the next leader, or returns empty if there is no candidate. */
    Optional<RaftEndpoint> chooseSuccessor(Collection<RaftEndpoint> candidates);

    /** Returns whether another node is waiting for a thread. */
    boolean isThreadWanted();

    /** Shows a problem in the status, or removes the one of that kind if the text is null. */
    void setProblem(Problem kind, @Nullable String text);

    /** Receives each of MicroRaft's reports on the node's executor, before the application does. */
    void onReport(RaftNodeReport report);
}
