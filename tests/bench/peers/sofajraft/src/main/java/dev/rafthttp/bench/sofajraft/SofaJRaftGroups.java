package dev.rafthttp.bench.sofajraft;

import com.alipay.sofa.jraft.Iterator;
import com.alipay.sofa.jraft.Node;
import com.alipay.sofa.jraft.RaftGroupService;
import com.alipay.sofa.jraft.Status;
import com.alipay.sofa.jraft.conf.Configuration;
import com.alipay.sofa.jraft.core.StateMachineAdapter;
import com.alipay.sofa.jraft.entity.PeerId;
import com.alipay.sofa.jraft.entity.Task;
import com.alipay.sofa.jraft.option.NodeOptions;
import com.alipay.sofa.jraft.rpc.RaftRpcServerFactory;
import com.alipay.sofa.jraft.rpc.RpcServer;
import java.io.Closeable;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.ObjLongConsumer;

/**
 * Three members with SOFAJRaft's defaults: Bolt without TLS, a RocksDB log for each replica that syncs every batch, and
 * no snapshots. Only the timers are shared, as SOFAJRaft recommends for many groups. The state machine does nothing.
 */
public final class SofaJRaftGroups implements ObjLongConsumer<byte[]>, Closeable {
    private final List<List<Node>> groups = new ArrayList<>();

    public SofaJRaftGroups(Path directory, List<Integer> ports) throws IOException {
        List<PeerId> peers =
                ports.stream().map(port -> new PeerId("127.0.0.1", port)).toList();
        List<RpcServer> servers = peers.stream()
                .map(peer -> RaftRpcServerFactory.createAndStartRaftRpcServer(peer.getEndpoint()))
                .toList();
        for (int group = 0; group < Integer.getInteger("bench.groups"); group++) {
            List<Node> nodes = new ArrayList<>();
            for (int member = 0; member < peers.size(); member++) {
                NodeOptions options = options(Files.createDirectory(directory.resolve(member + "-" + group)), peers);
                nodes.add(new RaftGroupService("group" + group, peers.get(member), options, servers.get(member), true)
                        .start(false));
            }
            groups.add(nodes);
        }
    }

    private static NodeOptions options(Path directory, List<PeerId> peers) {
        NodeOptions options = new NodeOptions();
        options.setLogUri(directory.resolve("log").toString());
        options.setRaftMetaUri(directory.resolve("meta").toString());
        options.setInitialConf(new Configuration(peers));
        options.setSharedTimerPool(true);
        options.setSharedElectionTimer(true);
        options.setSharedVoteTimer(true);
        options.setSharedStepDownTimer(true);
        options.setSharedSnapshotTimer(true);
        options.setFsm(new StateMachineAdapter() {
            @Override
            public void onApply(Iterator entries) {
                for (; entries.hasNext(); entries.next()) {
                    if (entries.done() != null) {
                        entries.done().run(Status.OK());
                    }
                }
            }
        });
        return options;
    }

    @Override
    public void accept(byte[] value, long number) {
        for (Node node : groups.get((int) (number % groups.size()))) {
            if (node.isLeader()) {
                CompletableFuture<Status> applied = new CompletableFuture<>();
                node.apply(new Task(ByteBuffer.wrap(value), applied::complete));
                if (applied.join().isOk()) {
                    return;
                }
            }
        }
        throw new IllegalStateException("no leader");
    }

    @Override
    public void close() {
        groups.forEach(nodes -> nodes.forEach(Node::shutdown));
    }
}
