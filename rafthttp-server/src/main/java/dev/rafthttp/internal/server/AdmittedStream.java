package dev.rafthttp.internal.server;

import dev.rafthttp.Dialect;
import dev.rafthttp.Direction;
import dev.rafthttp.ServerVersion;
import dev.rafthttp.StreamType;
import dev.rafthttp.internal.node.LocalNode.Attachment;
import dev.rafthttp.internal.peer.Peer;
import dev.rafthttp.internal.peer.receive.BatchReceiver;
import org.jspecify.annotations.Nullable;

/** A request under {@code /raft/stream} that has passed {@link Admission}. */
sealed interface AdmittedStream {
    /**
     * A request that opens a stream.
     *
     * @param attachment the Raft node that was attached when the request began
     * @param version the sender's etcd version
     * @param batchesId the stream's ID if the request is its first batch; otherwise null
     */
    record NewStream(
            Peer peer,
            StreamType type,
            Attachment attachment,
            ServerVersion version,
            @Nullable String batchesId) implements AdmittedStream {
        /** Returns the direction in which the messages flow. */
        Direction direction() {
            return peer.dialect() == Dialect.PUSH ? Direction.INBOUND : Direction.OUTBOUND;
        }
    }

    /** A batch of a stream that has already been accepted. */
    record NextBatch(Peer peer, BatchReceiver stream, BatchPost.Headers headers) implements AdmittedStream {}
}
