package dev.rafthttp.bench.sofajraft;

import com.alipay.sofa.jraft.Iterator;
import com.alipay.sofa.jraft.Node;
import com.alipay.sofa.jraft.RaftGroupService;
import com.alipay.sofa.jraft.Status;
import com.alipay.sofa.jraft.closure.ReadIndexClosure;
import com.alipay.sofa.jraft.conf.Configuration;
import com.alipay.sofa.jraft.core.StateMachineAdapter;
import com.alipay.sofa.jraft.entity.PeerId;
import com.alipay.sofa.jraft.entity.Task;
import com.alipay.sofa.jraft.option.NodeOptions;
import com.alipay.sofa.jraft.rpc.RaftRpcServerFactory;
import com.alipay.sofa.jraft.rpc.RpcServer;
import com.alipay.sofa.jraft.util.Endpoint;
import dev.rafthttp.testkit.LibraryMember;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/**
 * A member with SOFAJRaft's defaults: Bolt without TLS, a RocksDB log for each replica that syncs every batch, and no
 * snapshots. Only the timers are shared, as SOFAJRaft recommends for many groups. The state machine does nothing.
 */
public final class SofaJRaftMember implements LibraryMember {
    private final List<Node> nodes = new ArrayList<>();
    private final List<Stateless> machines = new ArrayList<>();

    public SofaJRaftMember(Setup setup) throws IOException {
        List<PeerId> peers =
                setup.ports().stream().map(port -> new PeerId(HOST, port)).toList();
        RpcServer server = RaftRpcServerFactory.createAndStartRaftRpcServer(new Endpoint(HOST, setup.listenPort()));
        for (int group = 0; group < setup.groups(); group++) {
            String name = "group" + group;
            Stateless machine = new Stateless();
            NodeOptions options =
                    options(Files.createDirectories(setup.directory().resolve(name)), peers);
            options.setFsm(machine);
            machines.add(machine);
            nodes.add(new RaftGroupService(name, peers.get(setup.index()), options, server, true).start(false));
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
        return options;
    }

    @Override
    public long leaderTerm(int group) {
        return machines.get(group).leaderTerm;
    }

    @Override
    public boolean knowsLeader(int group) {
        return nodes.get(group).getLeaderId() != null;
    }

    /** Fails at a follower, because SOFAJRaft forwards only reads. */
    @Override
    public CompletableFuture<?> write(int group, byte[] value) {
        CompletableFuture<Void> applied = new CompletableFuture<>();
        nodes.get(group).apply(new Task(ByteBuffer.wrap(value), status -> complete(applied, status)));
        return applied;
    }

    @Override
    public CompletableFuture<?> read(int group) {
        CompletableFuture<Void> confirmed = new CompletableFuture<>();
        nodes.get(group).readIndex(new byte[0], new ReadIndexClosure() {
            @Override
            public void run(Status status, long index, byte[] context) {
                complete(confirmed, status);
            }
        });
        return confirmed;
    }

    private static void complete(CompletableFuture<Void> result, Status status) {
        if (status.isOk()) {
            result.complete(null);
        } else {
            result.completeExceptionally(new IOException(status.toString()));
        }
    }

    @Override
    public void close() {
        nodes.forEach(Node::shutdown);
    }

    private static final class Stateless extends StateMachineAdapter {
        private volatile long leaderTerm;

        @Override
        public void onApply(Iterator entries) {
            for (; entries.hasNext(); entries.next()) {
                if (entries.done() != null) {
                    entries.done().run(Status.OK());
                }
            }
        }

        @Override
        public void onLeaderStart(long term) {
            leaderTerm = term;
        }

        @Override
        public void onLeaderStop(Status status) {
            leaderTerm = 0;
        }
    }
}
