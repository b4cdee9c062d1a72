package dev.rafthttp.internal.node;

import dev.rafthttp.DropReason;
import dev.rafthttp.Envelope;
import dev.rafthttp.MemberId;
import dev.rafthttp.RaftCallback;
import dev.rafthttp.RemovedMemberException;
import dev.rafthttp.SnapshotStatus;
import dev.rafthttp.internal.error.PeerException;
import dev.rafthttp.internal.protocol.Rejection;
import java.io.IOException;
import java.time.Instant;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.function.Function;

/**
 * What a transport delivers to: an application's callback ({@link CallbackNode}), a sidecar's session, or the relay's
 * route to a member. Each method has the contract of its namesake in {@link RaftCallback}.
 *
 * <p>Messages and snapshots go to the node that is {@linkplain LocalNode attached}. All other calls go to the node that
 * the transport was built with, even while none is attached.
 *
 * <p>Thread-safe. Only {@link #processSnapshot} may block.
 */
public interface RaftNode {
    // Messages.

    /** Processes a message from a stream. */
    CompletionStage<Void> process(Envelope envelope) throws Exception;

    /** Processes the message of a {@code POST /raft} request. The stage may fail with a {@linkplain Rejection#relayed relayed} response. */
    default CompletionStage<Void> processPost(Envelope envelope) throws Exception {
        return process(envelope);
    }

    /**
     * Returns whether {@link #process} charges a message to the memory budget while its stage is incomplete. By
     * default, the message remains charged to its stream.
     */
    default boolean chargesPendingMessages() {
        return false;
    }

    boolean isIdRemoved(MemberId id);

    // Snapshots.

    /**
     * Processes a MsgSnap and its data.
     *
     * @return a stage that completes when Raft accepts the snapshot. Its result is reported to the sender
     * @throws IOException if the data cannot be read or stored
     */
    CompletionStage<Void> processSnapshot(Envelope snapshot, SnapshotFile file) throws IOException;

    /**
     * Returns whether the node accepts a message's {@code snapshot.data} field as a file. Such a node also takes the
     * data out of a posted MsgSnap, and charges it to the memory budget itself.
     */
    default boolean acceptsInline() {
        return false;
    }

    /** Returns why a member's snapshot should not be received now, if the node forwards it to a peer that is down or full. */
    default Optional<PeerException> snapshotRejection(MemberId sender) {
        return Optional.empty();
    }

    /** Called with the message of a single request that was aborted because of a {@link #snapshotRejection}. */
    default void snapshotAborted(Envelope snapshot, PeerException error) {}

    // Reports.

    /**
     * Reports that messages to a peer may have been lost.
     *
     * @param cause why the last ungrouped message was dropped since the previous report, or {@link
     *     DropReason#UNREACHABLE} if none was
     */
    default void reportUnreachable(MemberId peer, DropReason cause) {}

    default void reportDropped(MemberId peer, long group, DropReason cause) {}

    default void reportSnapshot(Envelope snapshot, SnapshotStatus status) {}

    default void reportRemoved(RemovedMemberException cause) {}

    // Threads.

    /** Returns the handoff to the node's own executor, or empty if the transport's threads deliver the messages. */
    default Optional<ExecutorHandoff> onExecutor() {
        return Optional.empty();
    }

    /**
     * Returns the executor that runs the reports in order, or empty to run them on the transport's pool. By default
     * they run on the thread of the event, so that they never accumulate. They must not call the transport then.
     */
    default Optional<Executor> reportExecutor() {
        return Optional.of(Runnable::run);
    }

    /**
     * Warns if the node has begun to block or stall. Call from one timer, while the transport is running.
     *
     * @param peers the current peers and remotes
     * @return since when a peer's messages have been waiting for the node, if that counts as a mistake
     */
    default Function<MemberId, Optional<Instant>> check(Set<MemberId> peers) {
        return peer -> Optional.empty();
    }
}
