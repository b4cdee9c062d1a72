package dev.rafthttp.internal.node;

import dev.rafthttp.Envelope;
import dev.rafthttp.MemberId;
import dev.rafthttp.RaftCallback;
import dev.rafthttp.SnapshotSource;
import dev.rafthttp.internal.error.PeerUnreachableException;
import java.util.Optional;
import java.util.concurrent.CompletionStage;

/** A Raft node that reads snapshot files itself. The snapshot receiver then only provides the directory. */
public interface SnapshotFileCallback extends RaftCallback {
    /** Returns whether the node accepts a message's {@code snapshot.data} field as a file. */
    boolean acceptsInline();

    /** Returns why a member's snapshot should not be received now, if the node forwards it to a peer that is down or full. */
    default Optional<PeerUnreachableException> snapshotRefusal(MemberId sender) {
        return Optional.empty();
    }

    /** Called with the message of a single request that was aborted because of a {@link #snapshotRefusal}. */
    default void aborted(Envelope snapshot, PeerUnreachableException refusal) {}

    /**
     * Processes a MsgSnap and its data. May block.
     *
     * @param data a complete, verified file, which is deleted when the stage completes. The actions passed to its
     *     {@code cancelWith} run if the sender disconnects, and should fail the stage
     * @param inline whether the file holds the message's {@code snapshot.data} field
     * @return a stage that completes when Raft accepts the snapshot. Its result is reported to the sender
     */
    CompletionStage<Void> processFile(Envelope snapshot, SnapshotSource data, boolean inline);
}
