package dev.rafthttp.bench.library;

import com.google.protobuf.ByteString;
import dev.rafthttp.ClusterId;
import dev.rafthttp.MemberId;
import dev.rafthttp.RaftCallback;
import dev.rafthttp.kvstore.kv.KvNode;
import dev.rafthttp.kvstore.kv.PeerLink;
import dev.rafthttp.kvstore.kv.RaftGroup;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Random;
import java.util.function.BiConsumer;
import java.util.stream.IntStream;

/** Three members of the demo's store, which is on MicroRaft, with their logs on disk. */
abstract class MicroRaftStore implements BiConsumer<String, byte[]>, Closeable {
    static final ClusterId CLUSTER = new ClusterId(1);
    private static final int MEMBERS = 3;

    private final List<KvNode> nodes = new ArrayList<>();
    private final List<LogFile> logs = new ArrayList<>();

    /** Starts the members, which elect a leader by themselves. */
    final void start(Path folder, List<Integer> ports) throws IOException {
        List<MemberId> members =
                IntStream.range(0, MEMBERS).mapToObj(MicroRaftStore::member).toList();
        RaftGroup group = RaftGroup.of(CLUSTER, members);
        for (int i = 0; i < MEMBERS; i++) {
            int index = i;
            LogFile log = new LogFile(CLUSTER, folder.resolve("log-" + i));
            logs.add(log);
            KvNode node = new KvNode(
                    group,
                    members.get(i),
                    log,
                    callback -> link(index, ports, callback),
                    removed -> {},
                    // So that no two want to be elected at the same time.
                    new Random(i));
            nodes.add(node);
            node.start();
        }
    }

    /** The ID of the member with this number, from 0. */
    static MemberId member(int index) {
        return new MemberId(index + 1L);
    }

    /**
     * Makes the link between a member and its peers.
     *
     * @param index the member's number, from 0
     * @param ports where each member has to listen on loopback
     */
    abstract PeerLink link(int index, List<Integer> ports, RaftCallback callback);

    @Override
    public void accept(String key, byte[] value) {
        nodes.stream()
                .filter(KvNode::isLeader)
                .max(Comparator.comparingInt(KvNode::term))
                .orElseThrow(() -> new IllegalStateException("there is no leader"))
                .put(key, ByteString.copyFrom(value))
                .join();
    }

    @Override
    public void close() throws IOException {
        nodes.forEach(KvNode::close);
        for (LogFile log : logs) {
            log.close();
        }
    }
}
