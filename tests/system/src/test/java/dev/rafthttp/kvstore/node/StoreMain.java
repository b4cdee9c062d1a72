package dev.rafthttp.kvstore.node;

import dev.rafthttp.ClusterId;
import dev.rafthttp.MemberId;
import dev.rafthttp.kvstore.command.StopSignal;
import dev.rafthttp.kvstore.kv.RaftGroup;
import java.net.URI;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import picocli.CommandLine;
import picocli.CommandLine.Option;

/**
 * Runs a node of the MicroRaft store with the options of the other example stores. {@code kvstore node} cannot join a
 * test cluster, because it derives its IDs from the peer URLs.
 */
public final class StoreMain implements Runnable {
    @Option(names = "--id")
    private String id;

    @Option(names = "--cluster")
    private String cluster;

    @Option(names = "--members", split = ",")
    private Map<String, URI> members;

    @Option(names = "--node")
    private URI sidecar;

    @Option(names = "--data")
    private Path data;

    @Option(names = "--listen")
    private String listen;

    public static void main(String[] arguments) {
        System.exit(new CommandLine(new StoreMain()).execute(arguments));
    }

    @Override
    public void run() {
        List<MemberId> ids = members.keySet().stream().map(MemberId::parse).toList();
        NodeOptions options = new NodeOptions(
                id,
                MemberId.parse(id),
                RaftGroup.of(ClusterId.parse(cluster), ids),
                sidecar,
                Optional.empty(),
                Optional.empty(),
                data,
                URI.create("http://" + listen),
                Map.of());
        StopSignal stop = new StopSignal();
        try (NodeProcess process = new NodeProcess(options, stop)) {
            process.start();
            stop.await();
            throw process.failure().orElseThrow();
        }
    }
}
