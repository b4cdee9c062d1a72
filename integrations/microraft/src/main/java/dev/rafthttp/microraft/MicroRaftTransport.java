package dev.rafthttp.microraft;

import dev.rafthttp.Envelope;
import dev.rafthttp.MemberId;
import dev.rafthttp.RaftTransport;
import dev.rafthttp.raftpb.Message;
import io.microraft.RaftEndpoint;
import io.microraft.model.log.SnapshotChunk;
import io.microraft.model.message.AppendEntriesFailureResponse;
import io.microraft.model.message.AppendEntriesSuccessResponse;
import io.microraft.model.message.InstallSnapshotRequest;
import io.microraft.model.message.RaftMessage;
import io.microraft.transport.Transport;
import java.io.IOException;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Sends for MicroRaft: converts its messages into raftpb's, and sends them. For one Raft node, which calls it on its thread.
 *
 * <p>A message that cannot be converted or sent is dropped, and an error is logged. MicroRaft repeats messages that get
 * no response.
 */
public final class MicroRaftTransport implements Transport {
    private static final Logger LOG = LoggerFactory.getLogger(MicroRaftTransport.class);

    private final RaftpbMapping mapping;
    private final Consumer<Message> send;
    private final Predicate<MemberId> isReachable;
    private final @Nullable ChunkUploads chunks;

    /** The newest entry that this member has taken from a leader since it was started; 0 if none. */
    private long newestTaken;

    /**
     * Sends through a transport in this process. Snapshot chunks of 512 KiB or more go as snapshots with data, so
     * each member's transport needs a {@link ChunkReceiver} as {@code snapshots}.
     *
     * @param transport whose peers are the other members. The caller starts and closes it
     */
    public MicroRaftTransport(RaftpbMapping mapping, RaftTransport transport) {
        this(
                mapping,
                transport::send,
                peer -> transport.activeSince(peer).isPresent(),
                new ChunkUploads(
                        mapping,
                        transport::send,
                        (message, data) -> transport.sendSnapshot(Envelope.of(message), data)));
    }

    /**
     * Sends in any other way, such as through a sidecar. Each snapshot chunk is one message.
     *
     * @param send called on MicroRaft's thread. Must not block
     * @param isReachable whether a member can be reached, as far as is known. Must not block
     */
    public MicroRaftTransport(RaftpbMapping mapping, Consumer<Message> send, Predicate<MemberId> isReachable) {
        this(mapping, send, isReachable, null);
    }

    MicroRaftTransport(
            RaftpbMapping mapping,
            Consumer<Message> send,
            Predicate<MemberId> isReachable,
            @Nullable ChunkUploads chunks) {
        this.chunks = chunks;
        this.mapping = mapping;
        this.send = send;
        this.isReachable = isReachable;
    }

    @Override
    public void send(RaftEndpoint target, RaftMessage message) {
        try {
            if (chunks != null && message instanceof InstallSnapshotRequest install) {
                SnapshotChunk chunk = install.getSnapshotChunk();
                if (chunk != null) {
                    chunks.send(target, install, chunk);
                    return;
                }
            }
            Message raftpb = mapping.write(target, message);
            if (message instanceof AppendEntriesSuccessResponse taken) {
                newestTaken = taken.getLastLogIndex();
            } else if (message instanceof AppendEntriesFailureResponse) {
                raftpb = raftpb.toBuilder().setIndex(newestTaken).build();
            }
            send.accept(raftpb);
        } catch (IOException | RuntimeException failure) {
            // By MicroRaft's contract, a transport does not throw.
            LOG.error("cannot send {} to member {}", message, target, failure);
        }
    }

    /** Whether an endpoint is a member that can be reached. */
    @Override
    public boolean isReachable(RaftEndpoint endpoint) {
        return endpoint instanceof MemberEndpoint member && isReachable.test(member.id());
    }
}
