package dev.rafthttp.internal.node;

import dev.rafthttp.Envelope;
import dev.rafthttp.MemberId;
import dev.rafthttp.RaftCallback;
import dev.rafthttp.internal.error.PeerException;
import dev.rafthttp.internal.protocol.Rejection;
import java.io.IOException;
import java.util.Optional;
import java.util.concurrent.CompletionStage;

/**
 * What a transport delivers messages and snapshots to: an application's callback ({@link CallbackNode}), a sidecar's
 * session, or the relay's route to a member. A transport has at most one {@linkplain LocalNode attached} node. Methods
 * have the contract of their namesakes in {@link RaftCallback}.
 *
 * <p>Thread-safe. Only {@link #processSnapshot} may block.
 */
public interface RaftNode {
    /**
     * Opens the queues for the messages of one peer's streams, which decide on which thread {@link #process} is called.
     * By default, that is the thread that has read the message. The caller must close the result.
     */
    default Dispatcher openDispatcher(Dispatcher.Context context, Dispatcher.Handler handler) {
        return new DirectDispatcher(context, handler);
    }

    /** Processes a message from a stream. Called by the handler of a {@link Dispatcher}. */
    CompletionStage<Void> process(Envelope envelope) throws Exception;

    /** Processes the message of a {@code POST /raft} request. The stage may fail with a {@linkplain Rejection#relayed relayed} response. */
    default CompletionStage<Void> processPost(Envelope envelope) throws Exception {
        return process(envelope);
    }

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
}
