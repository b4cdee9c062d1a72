package dev.rafthttp.internal.queue;

import dev.rafthttp.RaftTransportException;
import dev.rafthttp.SnapshotProgress;
import dev.rafthttp.internal.concurrent.Stages;
import dev.rafthttp.internal.error.PeerException;
import dev.rafthttp.internal.log.Failures;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Travels with a snapshot, and informs the caller of {@code sendSnapshot}. Whoever holds the snapshot when it ends
 * completes the result, after the report to Raft has been emitted.
 *
 * @param onProgress called while the snapshot is posted or uploaded. A stream reports no progress
 * @param outcome completes when the peer has accepted the message, or fails with a {@link RaftTransportException}. If
 *     the sender fails it first, the pipeline aborts the post
 */
public record SnapshotResult(Consumer<SnapshotProgress> onProgress, CompletableFuture<Void> outcome) {
    /** The result of a message that no caller waits for. */
    public static final SnapshotResult NONE =
            new SnapshotResult(progress -> {}, CompletableFuture.completedFuture(null));

    /** Completes the result, with a failure unless that is null. Only the first call has an effect. */
    public void complete(@Nullable Throwable failure) {
        Stages.complete(
                outcome,
                failure == null || failure instanceof RaftTransportException
                        ? failure
                        : PeerException.unreachable(Failures.brief(failure), failure));
    }
}
