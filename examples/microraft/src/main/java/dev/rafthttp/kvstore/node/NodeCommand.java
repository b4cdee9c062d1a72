package dev.rafthttp.kvstore.node;

import dev.rafthttp.ClusterIdentity;
import dev.rafthttp.MemberId;
import dev.rafthttp.kvstore.command.StopSignal;
import dev.rafthttp.kvstore.kv.RaftGroup;
import java.net.URI;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/** The {@code kvstore node} command, which runs a single member. */
@Command(
        name = "node",
        description = "Run one member that connects to its peers through a sidecar.",
        exitCodeListHeading = "%nExit status:%n",
        exitCodeList = {
            "0:Clean shutdown.",
            "1:The sidecar belongs to another member, the data is lost, or its directory or the port cannot be used.",
            "2:An option is invalid.",
            "3:The member was removed from the cluster. Do not restart it."
        })
public final class NodeCommand implements Callable<Integer> {
    private final StopSignal stop;

    @Spec
    private CommandSpec spec;

    @Option(names = "--name", paramLabel = "NAME", required = true, description = "Name of this member.")
    private String name;

    @Option(
            names = "--initial-cluster",
            paramLabel = "NAME=URL",
            split = ",",
            required = true,
            description = "Peer URLs of all members. Must match the sidecar's --initial-cluster.")
    private List<String> initialCluster;

    @Option(
            names = "--initial-cluster-token",
            paramLabel = "TOKEN",
            description = "Cluster token. Must match the sidecar's --initial-cluster-token.")
    private String clusterToken = "etcd-cluster";

    @Option(names = "--node", paramLabel = "URL", description = "The sidecar's --listen-node address.")
    private URI sidecar = URI.create("http://127.0.0.1:2381");

    @Option(
            names = "--node-token-file",
            paramLabel = "FILE",
            description = "File containing the sidecar's bearer token.")
    private @Nullable Path tokenFile;

    @Option(
            names = "--node-trusted-ca-file",
            paramLabel = "FILE",
            description = "CA certificates for verifying the sidecar. Default: the JVM's trust store.")
    private @Nullable Path trustedCaFile;

    @Option(
            names = "--data-dir",
            paramLabel = "DIR",
            description = "Directory for the log and snapshots. Default: MEMBER-ID.rafthttp/data.")
    private @Nullable Path dataDir;

    @Option(names = "--listen-kv", paramLabel = "URL", description = "URL to listen on for client traffic.")
    private URI listenKv = URI.create("http://127.0.0.1:8080");

    @Option(
            names = "--kv-urls",
            paramLabel = "NAME=URL",
            split = ",",
            required = true,
            description = "Client URLs of all members. Followers redirect writes to the leader.")
    private Map<String, URI> kvUrls;

    public NodeCommand(StopSignal stop) {
        this.stop = stop;
    }

    @Override
    public Integer call() {
        try (NodeProcess process = new NodeProcess(options(), stop)) {
            process.start();
            stop.await();
            process.failure().ifPresent(failure -> {
                throw failure;
            });
            return 0;
        }
    }

    NodeOptions options() {
        Map<String, MemberId> ids = memberIds();
        MemberId self = ids.get(name);
        if (self == null) {
            throw invalid("--name " + name + " is not listed in --initial-cluster (members: " + ids.keySet() + ")");
        }
        if (!kvUrls.keySet().equals(ids.keySet())) {
            throw invalid("--kv-urls and --initial-cluster list different members: " + kvUrls.keySet() + " and "
                    + ids.keySet());
        }
        if (!"http".equals(listenKv.getScheme()) || listenKv.getPort() < 0) {
            throw invalid("invalid --listen-kv " + listenKv + ": expected http://HOST:PORT");
        }
        Map<MemberId, URI> kvUrlsById = new HashMap<>();
        ids.forEach((each, id) -> kvUrlsById.put(id, kvUrls.get(each)));
        return new NodeOptions(
                name,
                self,
                RaftGroup.of(ClusterIdentity.clusterId(ids.values()), ids.values()),
                sidecar,
                Optional.ofNullable(tokenFile),
                Optional.ofNullable(trustedCaFile),
                Objects.requireNonNullElse(dataDir, Path.of(self + ".rafthttp", "data")),
                listenKv,
                kvUrlsById);
    }

    /** Derives member IDs in the same way as etcd and the sidecar. A name may have several URLs. */
    private Map<String, MemberId> memberIds() {
        Map<String, List<URI>> urls = new LinkedHashMap<>();
        Map<String, MemberId> ids = new LinkedHashMap<>();
        try {
            for (String member : initialCluster) {
                String[] nameAndUrl = member.split("=", 2);
                if (nameAndUrl.length < 2) {
                    throw invalid("invalid --initial-cluster entry " + member + ": expected NAME=URL");
                }
                urls.computeIfAbsent(nameAndUrl[0], any -> new ArrayList<>()).add(URI.create(nameAndUrl[1]));
            }
            urls.forEach((each, peerUrls) -> ids.put(each, ClusterIdentity.memberId(peerUrls, clusterToken)));
        } catch (IllegalArgumentException e) {
            throw invalid("invalid --initial-cluster: " + e.getMessage());
        }
        if (Set.copyOf(ids.values()).size() < ids.size()) {
            throw invalid("duplicate peer URLs in --initial-cluster: " + urls);
        }
        return ids;
    }

    private ParameterException invalid(String message) {
        return new ParameterException(spec.commandLine(), message);
    }
}
