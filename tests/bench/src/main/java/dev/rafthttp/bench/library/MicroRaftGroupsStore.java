package dev.rafthttp.bench.library;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import dev.rafthttp.microraft.MemberEndpoint;
import dev.rafthttp.microraft.MicroRaftGroups;
import dev.rafthttp.microraft.OperationCodec;
import dev.rafthttp.microraft.store.MemberStore;
import io.microraft.RaftConfig;
import io.microraft.RaftNode;
import io.microraft.statemachine.StateMachine;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.ObjLongConsumer;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** Three members with durable groups, for comparison with SOFAJRaft: no TLS, and a state machine that does nothing. */
public final class MicroRaftGroupsStore implements ObjLongConsumer<byte[]>, Closeable {
    private final List<MemberStore> stores = new ArrayList<>();
    private final List<MicroRaftGroups> members = new ArrayList<>();
    private final List<List<RaftNode>> groups = new ArrayList<>();

    public MicroRaftGroupsStore(Path directory, List<Integer> ports) throws IOException {
        List<MemberEndpoint> endpoints = IntStream.range(0, ports.size())
                .mapToObj(i -> MemberEndpoint.of(i + 1L, "http://127.0.0.1:" + ports.get(i)))
                .toList();
        for (MemberEndpoint local : endpoints) {
            stores.add(MemberStore.create(directory.resolve(local.toString()), MicroRaftStore.CLUSTER, local.id()));
            members.add(MicroRaftGroups.builder(MicroRaftStore.CLUSTER, local, endpoints)
                    .build(new Bytes()));
        }
        members.forEach(MicroRaftGroups::start);
        RaftConfig config = RaftConfig.newBuilder()
                .setCommitCountToTakeSnapshot(Integer.getInteger("bench.snapshotInterval"))
                .build();
        for (long group = 1; group <= Integer.getInteger("bench.groups"); group++) {
            List<RaftNode> nodes = new ArrayList<>();
            for (int i = 0; i < endpoints.size(); i++) {
                MemberEndpoint local = endpoints.get(i);
                nodes.add(members.get(i)
                        .add(
                                group,
                                stores.get(i).storage(),
                                raft -> raft.setConfig(config)
                                        .setLocalEndpoint(local)
                                        .setInitialGroupMembers(List.copyOf(endpoints))
                                        .setStateMachine(new Stateless()))
                        .join());
            }
            groups.add(nodes);
        }
    }

    @Override
    public void accept(byte[] value, long number) {
        for (RaftNode node : groups.get((int) (number % groups.size()))) {
            if (node.getLocalEndpoint().equals(node.getTerm().getLeaderEndpoint())) {
                node.replicate(UnsafeByteOperations.unsafeWrap(value)).join();
                return;
            }
        }
        throw new IllegalStateException("no leader");
    }

    @Override
    public void close() throws IOException {
        members.forEach(MicroRaftGroups::close);
        for (MemberStore store : stores) {
            store.close();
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

    private static final class Stateless implements StateMachine {
        @Override
        public @Nullable Object runOperation(long commitIndex, Object operation) {
            return null;
        }

        @Override
        public void takeSnapshot(long commitIndex, Consumer<Object> chunks) {
            chunks.accept(ByteString.EMPTY);
        }

        @Override
        public void installSnapshot(long commitIndex, List<Object> chunks) {}

        @Override
        public Object getNewTermOperation() {
            return ByteString.EMPTY;
        }
    }
}
