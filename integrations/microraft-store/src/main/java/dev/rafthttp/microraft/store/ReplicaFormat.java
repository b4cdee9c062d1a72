package dev.rafthttp.microraft.store;

import com.google.protobuf.ByteString;
import dev.rafthttp.microraft.OperationCodec;
import dev.rafthttp.microraft.RaftpbMapping;
import dev.rafthttp.raftpb.Entry;
import io.microraft.RaftEndpoint;
import io.microraft.model.RaftModelFactory;
import io.microraft.model.impl.DefaultRaftModelFactory;
import io.microraft.model.log.LogEntry;
import io.microraft.model.log.RaftGroupMembersView;
import io.microraft.model.log.SnapshotChunk;
import io.microraft.model.log.SnapshotEntry;
import io.microraft.model.persistence.RaftEndpointPersistentState;
import io.microraft.model.persistence.RaftTermPersistentState;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The values of format version 1. Numbers are big-endian, and a member list is what {@link RaftpbMapping#writeMembers}
 * produces, which includes the URLs. Immutable.
 *
 * <ul>
 *   <li>{@code TOMBSTONE}: nothing.
 *   <li>{@code ENDPOINT}: a member list with the replica, as a voter or not.
 *   <li>{@code INITIAL_MEMBERS}: a member list. It is written last, and so marks a replica's existence.
 *   <li>{@code TERM}: the term (4 bytes), and a member list with the vote, if any.
 *   <li>{@code SNAPSHOT}: the index (8), term (4), chunk count (4) and member list of the complete snapshot.
 *   <li>{@code CHUNK}: what the codec produces.
 *   <li>{@code ENTRY}: a raftpb {@code Entry}.
 *   <li>{@code LOSS}: the evidence, as a sentence in UTF-8.
 * </ul>
 */
final class ReplicaFormat {
    private static final RaftModelFactory MODELS = new DefaultRaftModelFactory();
    private static final int SNAPSHOT_HEADER_BYTES = Long.BYTES + 2 * Integer.BYTES;

    /** Leaves operations and chunks as bytes, for the store's own work, in which it has no codec. */
    static final ReplicaFormat UNDECODED = new ReplicaFormat(new Bytes());

    private final OperationCodec operations;
    private final RaftpbMapping mapping;

    ReplicaFormat(OperationCodec operations) {
        this.operations = operations;
        // Only messages contain the group ID.
        mapping = new RaftpbMapping("", MODELS, operations);
    }

    ByteString write(RaftEndpointPersistentState state) {
        List<RaftEndpoint> local = List.of(state.getLocalEndpoint());
        return write(local, state.isVoting() ? local : List.of());
    }

    RaftEndpointPersistentState readEndpoint(byte[] value) throws IOException {
        RaftGroupMembersView local = readMembers(value, 0);
        return MODELS.createRaftEndpointPersistentStateBuilder()
                .setLocalEndpoint(local.getMembers().iterator().next())
                .setVoting(!local.getVotingMembers().isEmpty())
                .build();
    }

    ByteString write(RaftTermPersistentState state) {
        RaftEndpoint vote = state.getVotedFor();
        return ByteString.copyFrom(ByteBuffer.allocate(Integer.BYTES).putInt(0, state.getTerm()))
                .concat(write(vote == null ? List.of() : List.of(vote), List.of()));
    }

    /** @param value null if the replica has not left term 0 */
    RaftTermPersistentState readTerm(byte @Nullable [] value) throws IOException {
        RaftTermPersistentState.RaftTermPersistentStateBuilder state = MODELS.createRaftTermPersistentStateBuilder();
        if (value != null) {
            state.setTerm(ByteBuffer.wrap(value).getInt());
            readMembers(value, Integer.BYTES).getMembers().forEach(state::setVotedFor);
        }
        return state.build();
    }

    private ByteString write(List<RaftEndpoint> members, List<RaftEndpoint> voters) {
        return write(MODELS.createRaftGroupMembersViewBuilder()
                .setMembers(members)
                .setVotingMembers(voters)
                .build());
    }

    ByteString write(RaftGroupMembersView members) {
        return mapping.writeMembers(members);
    }

    RaftGroupMembersView readMembers(byte[] value, int offset) throws IOException {
        return mapping.readMembers(ByteString.copyFrom(value, offset, value.length - offset));
    }

    ByteString write(LogEntry entry) {
        return mapping.write(entry).toByteString();
    }

    LogEntry readEntry(ByteString value) throws IOException {
        return mapping.read(Entry.parseFrom(value));
    }

    ByteString writeChunk(SnapshotChunk chunk) {
        return operations.writeChunk(chunk.getOperation());
    }

    Object readChunk(ByteString value) throws IOException {
        return operations.readChunk(value);
    }

    ByteString writeSnapshot(long index, int term, int chunkCount, RaftGroupMembersView members) {
        ByteBuffer header = ByteBuffer.allocate(SNAPSHOT_HEADER_BYTES)
                .putLong(index)
                .putInt(term)
                .putInt(chunkCount);
        return ByteString.copyFrom(header.flip()).concat(write(members));
    }

    /** @param snapshot null if there is none, which has the index 0 */
    static long snapshotIndex(byte @Nullable [] snapshot) {
        return snapshot == null ? 0 : ByteBuffer.wrap(snapshot).getLong();
    }

    SnapshotHeader readSnapshot(byte[] value) throws IOException {
        ByteBuffer header = ByteBuffer.wrap(value);
        long index = header.getLong();
        int term = header.getInt();
        int chunkCount = header.getInt();
        return new SnapshotHeader(index, term, chunkCount, readMembers(value, SNAPSHOT_HEADER_BYTES));
    }

    /** A snapshot without its chunks. */
    record SnapshotHeader(long index, int term, int chunkCount, RaftGroupMembersView members) {
        SnapshotChunk chunk(long number, Object content) {
            return MODELS.createSnapshotChunkBuilder()
                    .setIndex(index)
                    .setTerm(term)
                    .setSnapshotChunkIndex(Math.toIntExact(number))
                    .setSnapshotChunkCount(chunkCount)
                    .setGroupMembersView(members)
                    .setOperation(content)
                    .build();
        }

        SnapshotEntry entry(List<SnapshotChunk> chunks) {
            return MODELS.createSnapshotEntryBuilder()
                    .setIndex(index)
                    .setTerm(term)
                    .setGroupMembersView(members)
                    .setSnapshotChunks(chunks)
                    .build();
        }
    }

    private static final class Bytes implements OperationCodec {
        @Override
        public ByteString write(Object operation) {
            return (ByteString) operation;
        }

        @Override
        public Object read(ByteString operation) {
            return operation;
        }

        @Override
        public ByteString writeChunk(Object chunk) {
            return (ByteString) chunk;
        }

        @Override
        public Object readChunk(ByteString chunk) {
            return chunk;
        }
    }
}
