package dev.rafthttp.bench.library;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import dev.rafthttp.microraft.MicroRaftGroups;
import io.microraft.RaftConfig;
import io.microraft.RaftNode;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.LongStream;

/** A member on {@link MicroRaftGroups}. The system property {@code bench.snapshotInterval} may replace that default. */
public final class GroupsMember extends StatelessMember {
    private final MicroRaftGroups groups;

    public GroupsMember(Setup setup) throws IOException {
        super(setup);
        groups = MicroRaftGroups.builder(MicroRaftStore.CLUSTER, local, endpoints)
                .listen(HOST, setup.listenPort())
                .build(new Bytes());
        groups.start();
        RaftConfig config = RaftConfig.newBuilder()
                .setCommitCountToTakeSnapshot(
                        Integer.getInteger("bench.snapshotInterval", RaftConfig.DEFAULT_COMMIT_COUNT_TO_TAKE_SNAPSHOT))
                .build();
        List<CompletableFuture<RaftNode>> starting = LongStream.rangeClosed(1, setup.groups())
                .mapToObj(group -> groups.add(
                        group,
                        store.storage(),
                        raft -> raft.setConfig(config)
                                .setLocalEndpoint(local)
                                .setInitialGroupMembers(List.copyOf(endpoints))
                                .setStateMachine(new Stateless())))
                .toList();
        starting.forEach(node -> nodes.add(node.join()));
    }

    @Override
    public CompletableFuture<?> write(int group, byte[] value) {
        return groups.replicate(group + 1L, UnsafeByteOperations.unsafeWrap(value), TIMEOUT);
    }

    @Override
    public CompletableFuture<?> read(int group) {
        return groups.query(group + 1L, ByteString.EMPTY, TIMEOUT);
    }

    @Override
    public CompletableFuture<?> transferLeadership() {
        return groups.transferLeadership();
    }

    @Override
    public void close() throws IOException {
        groups.close();
        store.close();
    }
}
