package dev.rafthttp.bench.library;

import com.google.protobuf.ByteString;
import dev.rafthttp.ClusterId;
import dev.rafthttp.MemberId;
import dev.rafthttp.RaftCallback;
import dev.rafthttp.kvstore.kv.KvNode;
import dev.rafthttp.kvstore.kv.RaftGroup;
import dev.rafthttp.microraft.PeerLink;
import dev.rafthttp.microraft.store.MemberStore;
import dev.rafthttp.testkit.LibraryMember;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/** A member of the demo's MicroRaft store, with mutual TLS and its log on disk. */
abstract class MicroRaftStore implements LibraryMember {
    static final ClusterId CLUSTER = new ClusterId(1);
    private static final int KEYS = 64;

    private final MemberStore store;
    private final KvNode node;
    private final AtomicLong writes = new AtomicLong();

    /** @param link creates the link between the member and its peers */
    MicroRaftStore(Setup setup, Function<RaftCallback, PeerLink> link) throws IOException {
        List<MemberId> members = IntStream.range(0, setup.ports().size())
                .mapToObj(MicroRaftStore::member)
                .toList();
        MemberId local = members.get(setup.index());
        store = MemberStore.create(setup.directory(), CLUSTER, local);
        node = new KvNode(
                RaftGroup.of(CLUSTER, members),
                local,
                store.storage(),
                member -> member.link(link),
                // Use a different seed for each member, so that their election timeouts do not expire at the same
                // time.
                new Random(setup.index()));
        node.start();
    }

    /** Returns the member ID for a zero-based index. */
    static MemberId member(int index) {
        return new MemberId(index + 1L);
    }

    /** Returns the ports of the other members. */
    static Map<MemberId, Integer> peerPorts(Setup setup) {
        return IntStream.range(0, setup.ports().size())
                .filter(index -> index != setup.index())
                .boxed()
                .collect(Collectors.toMap(MicroRaftStore::member, setup.ports()::get));
    }

    @Override
    public long leaderTerm(int group) {
        return node.isLeader() ? node.term() : 0;
    }

    @Override
    public boolean knowsLeader(int group) {
        return node.leader().isPresent();
    }

    @Override
    public CompletableFuture<?> write(int group, byte[] value) {
        return node.put("key-" + writes.getAndIncrement() % KEYS, ByteString.copyFrom(value));
    }

    @Override
    public void close() throws IOException {
        node.close();
        store.close();
    }
}
