package dev.rafthttp.internal.node;

import dev.rafthttp.DropReason;
import dev.rafthttp.Envelope;
import dev.rafthttp.MemberId;
import dev.rafthttp.RaftCallback;
import dev.rafthttp.RemovedMemberException;
import dev.rafthttp.SnapshotStatus;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;

/**
 * Receives a transport's reports, and tells it which members are removed. Unlike a {@link RaftNode}, it stays for the
 * life of the transport. Methods have the contract of their namesakes in {@link RaftCallback}.
 *
 * <p>Thread-safe. No method may block.
 */
public interface ReportHandler {
    boolean isIdRemoved(MemberId id);

    /**
     * Reports that messages to a peer may have been lost.
     *
     * @param cause why the last ungrouped message was dropped since the previous report, or {@link
     *     DropReason#UNREACHABLE} if none was
     */
    default void reportUnreachable(MemberId peer, DropReason cause) {}

    /** Returns a stage that completes when the peer's later messages can no longer overtake the report. */
    default CompletionStage<Void> reportDown(MemberId peer) {
        return RaftCallback.ACCEPTED;
    }

    default void reportDropped(MemberId peer, long group, DropReason cause) {}

    default void reportSnapshot(Envelope snapshot, SnapshotStatus status) {}

    default void reportRemoved(RemovedMemberException cause) {}

    /**
     * Returns the executor that runs the reports in order, or empty to run them on the transport's pool. By default
     * they run on the thread of the event, so that they never accumulate. They must not call the transport then.
     */
    default Optional<Executor> reportExecutor() {
        return Optional.of(Runnable::run);
    }
}
