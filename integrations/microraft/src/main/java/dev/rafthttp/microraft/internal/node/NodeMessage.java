package dev.rafthttp.microraft.internal.node;

import io.microraft.RaftEndpoint;
import io.microraft.model.message.AppendEntriesFailureResponse;
import io.microraft.model.message.AppendEntriesRequest;
import io.microraft.model.message.InstallSnapshotRequest;
import io.microraft.model.message.InstallSnapshotResponse;
import io.microraft.model.message.RaftMessage;
import java.util.List;

/** A message between two replicas: one of MicroRaft's, possibly with an addition, or a forwarded request. */
public sealed interface NodeMessage {
    /** One of MicroRaft's messages as it is. */
    record Plain(RaftMessage message) implements NodeMessage {}

    /**
     * An append without entries.
     *
     * @param foundersDigest identifies the leader's founders in a probe, and is otherwise 0
     */
    record Heartbeat(AppendEntriesRequest message, long foundersDigest) implements NodeMessage {}

    /**
     * A rejected append.
     *
     * @param hint the entry after which the leader should continue, or 0 if unknown. Any value is safe, because the
     *     follower verifies the next append too
     */
    record Rejection(AppendEntriesFailureResponse message, long hint) implements NodeMessage {}

    /**
     * The offer of a snapshot, with some of its consecutive chunks or with none.
     *
     * @param offer has no chunk of its own
     * @param isRun false for the format of version 0.3.0, which has at most one chunk
     */
    record Snapshot(InstallSnapshotRequest offer, int firstChunk, List<Payload> chunks, boolean isRun)
            implements NodeMessage {}

    /**
     * Asks the leader for the next chunks of its snapshot.
     *
     * @param maxBytes the size of the run that the follower accepts, or 0 if it has version 0.3.0
     */
    record ChunkRequest(InstallSnapshotResponse message, long maxBytes) implements NodeMessage {}

    /** Asks the leader of a term to append operations, or for a read index if there are none. */
    record Request(RaftEndpoint sender, int term, long id, List<Payload> operations) implements NodeMessage {}

    /**
     * Says that the leader of a term has stepped down, and is about to stop. The recipient forwards no more writes in
     * that term, and responds with a refusal once it has the replies to the earlier ones.
     */
    record Departure(RaftEndpoint sender, int term, long id) implements NodeMessage {}

    /**
     * The response to a {@link Request} or a {@link Departure}.
     *
     * @param index the index of the first appended operation or the read index, or -1 after a refusal
     * @param count how many of the operations were appended. The others never will be
     * @param error why the next operation is invalid, or empty if it may be sent again
     */
    record Reply(RaftEndpoint sender, long id, long index, int count, String error) implements NodeMessage {
        static final long REFUSED = -1;

        static Reply refusal(RaftEndpoint sender, long id) {
            return new Reply(sender, id, REFUSED, 0, "");
        }
    }
}
