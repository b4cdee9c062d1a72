package dev.rafthttp.microraft;

import dev.rafthttp.Envelope;
import dev.rafthttp.MemberId;
import dev.rafthttp.SnapshotSource;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.sidecarclient.ClusterMember;
import java.util.concurrent.CompletionStage;

/** A link with groups, snapshot uploads and peers, on the library or a sidecar. No method blocks. */
interface ManagedLink extends PeerLink {
    @Override
    default void send(Message message) {
        send(Envelope.of(message));
    }

    void send(Envelope envelope);

    /** Sends a chunk that {@link ChunkUploads} has taken out of its message. */
    CompletionStage<Void> sendSnapshot(Envelope snapshot, SnapshotSource data);

    /** Adds a member, which may be the local one, or changes whether it is a learner. */
    void addPeer(ClusterMember peer);

    /** Returns whether a member was accepted as a remote at other URLs, and {@link #addPeer} would replace those. */
    boolean isRemoteElsewhere(MemberEndpoint member);

    /** Disconnects from a member, and undoes {@link #notifyRemoved}. */
    void forgetPeer(MemberId id);

    /** Mirrors the callback's {@code isIdRemoved}, which a sidecar cannot call. */
    void notifyRemoved(MemberId id);
}
