package dev.rafthttp.bench.library;

import com.google.protobuf.ByteString;
import dev.rafthttp.ClusterId;
import dev.rafthttp.MemberId;
import dev.rafthttp.RaftCallback;
import dev.rafthttp.kvstore.kv.KvNode;
import dev.rafthttp.kvstore.kv.RaftGroup;
import dev.rafthttp.microraft.PeerLink;
import dev.rafthttp.microraft.store.MemberStore;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Random;
import java.util.function.ObjLongConsumer;
import java.util.stream.IntStream;

/** A three-member cluster of the demo's MicroRaft store, with mutual TLS and logs on disk. */
abstract class MicroRaftStore implements ObjLongConsumer<byte[]>, Closeable {
    static final ClusterId CLUSTER = new ClusterId(1);
    private static final int MEMBERS = 3;
    private static final int KEYS = 64;

    private final List<KvNode> nodes = new ArrayList<>();
    private final List<MemberStore> stores = new ArrayList<>();

    /** Starts the members without waiting for a leader. */
    final void start(Path directory, List<Integer> ports) throws IOException {
        List<MemberId> members =
                IntStream.range(0, MEMBERS).mapToObj(MicroRaftStore::member).toList();
        RaftGroup group = RaftGroup.of(CLUSTER, members);
        for (int i = 0; i < MEMBERS; i++) {
            int index = i;
            MemberStore store = MemberStore.create(directory.resolve("member-" + i), CLUSTER, members.get(i));
            stores.add(store);
            KvNode node = new KvNode(
                    group,
                    members.get(i),
                    store.storage(),
                    member -> member.link(callback -> link(index, ports, callback)),
                    // Use a different seed for each member, so that their election timeouts do not expire at the same
                    // time.
                    new Random(i));
            nodes.add(node);
            node.start();
        }
    }

    /** Returns the member ID for a zero-based index. */
    static MemberId member(int index) {
        return new MemberId(index + 1L);
    }

    /**
     * Creates the link between a member and its peers.
     *
     * @param index the zero-based member index
     * @param ports the loopback ports of all members
     */
    abstract PeerLink link(int index, List<Integer> ports, RaftCallback callback);

    @Override
    public void accept(byte[] value, long number) {
        nodes.stream()
                .filter(KvNode::isLeader)
                .max(Comparator.comparingInt(KvNode::term))
                .orElseThrow(() -> new IllegalStateException("no leader"))
                .put("key-" + number % KEYS, ByteString.copyFrom(value))
                .join();
    }

    @Override
    public void close() throws IOException {
        nodes.forEach(KvNode::close);
        for (MemberStore store : stores) {
            store.close();
        }
    }
}
