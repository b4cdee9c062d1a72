package dev.rafthttp.cli.options;

import java.util.Set;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The options that name all members of a cluster. They are those of etcd. */
public class ClusterOptions {
    public static final String INITIAL_CLUSTER = "--initial-cluster";
    public static final String TOKEN = "--initial-cluster-token";

    @Option(
            names = INITIAL_CLUSTER,
            paramLabel = "a=URL,…",
            description = "the peer URLs that all members advertise, as etcd has them; a name may have several")
    public @Nullable String initialCluster;

    @Option(
            names = TOKEN,
            paramLabel = "TOKEN",
            defaultValue = "etcd-cluster",
            description = "the IDs are derived from it and the peer URLs, as in etcd (default etcd-cluster)")
    public String token = "";

    /** The names of all members, also of members whose URLs are wrong. */
    public final Set<String> names() {
        return NamedValues.names(initialCluster);
    }
}
