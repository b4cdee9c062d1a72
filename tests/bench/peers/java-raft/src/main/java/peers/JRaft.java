package peers;

import com.alipay.sofa.jraft.Closure;
import com.alipay.sofa.jraft.Iterator;
import com.alipay.sofa.jraft.Node;
import com.alipay.sofa.jraft.RaftGroupService;
import com.alipay.sofa.jraft.Status;
import com.alipay.sofa.jraft.conf.Configuration;
import com.alipay.sofa.jraft.core.StateMachineAdapter;
import com.alipay.sofa.jraft.entity.PeerId;
import com.alipay.sofa.jraft.entity.Task;
import com.alipay.sofa.jraft.option.NodeOptions;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;

/**
 * Three members of SOFAJRaft in this process, with its Bolt transport and its log on disk, in RocksDB, as they are configured by
 * default. Writes are handed to the leader without a client's connection, as in the other libraries.
 */
public final class JRaft implements BiConsumer<String, byte[]>, Closeable {
    private final List<RaftGroupService> services = new ArrayList<>();

    /**
     * @param folder for the logs
     * @param ports on loopback, one for each member
     */
    public JRaft(Path folder, List<Integer> ports) throws IOException {
        List<PeerId> peers = new ArrayList<>();
        for (int port : ports) {
            peers.add(new PeerId("127.0.0.1", port));
        }
        for (PeerId peer : peers) {
            Path own = Files.createDirectories(folder.resolve("m" + services.size()));
            NodeOptions options = new NodeOptions();
            options.setInitialConf(new Configuration(peers));
            options.setLogUri(own.resolve("log").toString());
            options.setRaftMetaUri(own.resolve("meta").toString());
            options.setFsm(new Store());
            RaftGroupService service = new RaftGroupService("bench", peer, options);
            services.add(service);
            service.start();
        }
    }

    @Override
    public void accept(String key, byte[] value) {
        Node leader = services.stream()
                .map(RaftGroupService::getRaftNode)
                .filter(Node::isLeader)
                .findFirst()
                .orElseThrow(() -> new IllegalStateException("there is no leader"));
        CompletableFuture<Status> applied = new CompletableFuture<>();
        leader.apply(new Task(Command.of(key, value), applied::complete));
        Status status = applied.join();
        if (!status.isOk()) {
            throw new IllegalStateException("the write was refused: " + status);
        }
    }

    @Override
    public void close() throws IOException {
        services.forEach(RaftGroupService::shutdown);
    }

    private static final class Store extends StateMachineAdapter {
        private final Command.Keys keys = new Command.Keys();

        @Override
        public void onApply(Iterator entries) {
            for (; entries.hasNext(); entries.next()) {
                keys.apply(entries.getData().duplicate());
                Closure done = entries.done();
                if (done != null) {
                    done.run(Status.OK());
                }
            }
        }
    }
}
