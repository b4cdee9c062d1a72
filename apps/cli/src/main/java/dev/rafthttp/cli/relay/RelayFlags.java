package dev.rafthttp.cli.relay;

import dev.rafthttp.admin.state.Folders;
import dev.rafthttp.cli.options.ApiOptions;
import dev.rafthttp.cli.options.ClusterOptions;
import dev.rafthttp.cli.options.ExperimentOptions;
import dev.rafthttp.cli.options.LimitOptions;
import dev.rafthttp.cli.options.NetworkOptions;
import dev.rafthttp.cli.options.PeerTlsOptions;
import dev.rafthttp.cli.options.ShutdownOptions;
import dev.rafthttp.cli.options.StateOptions;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.ArgGroup;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** The options of the relay, still as text. {@link RelayChecks} checks all of them together. */
final class RelayFlags {
    static final String TARGETS = "--targets";
    static final String LOCAL = "--local";
    static final String LISTEN_UPLINK = "--listen-uplink";
    static final String UPLINKS = "--uplinks";
    static final String TARGET_PORT_OFFSET = "--target-port-offset";
    static final String FOLLOW_MEMBERS = "--follow-members";
    static final String MEMBER_IDS = "--member-ids";
    static final String CLUSTER_ID = "--cluster-id";
    static final String FORWARD_PATHS = "--forward-paths";
    static final String MAX_SNAPSHOT_DIR_BYTES = "--max-snapshot-dir-bytes";

    @ArgGroup(validate = false, order = 1, heading = "%nMember and cluster:%n")
    Cluster cluster = new Cluster();

    @ArgGroup(validate = false, order = 2, heading = "%nPeers:%n")
    Peering peering = new Peering();

    @ArgGroup(validate = false, order = 3, heading = "%nTLS with peers:%n")
    PeerTlsOptions tls = new PeerTlsOptions();

    @ArgGroup(validate = false, order = 4, heading = "%nNetwork and timeouts:%n")
    NetworkOptions network = new NetworkOptions();

    @ArgGroup(validate = false, order = 5, heading = "%nNode side:%n")
    ApiOptions api = new ApiOptions();

    @ArgGroup(validate = false, order = 6, heading = "%nFolders:%n")
    State state = new State();

    @ArgGroup(validate = false, order = 7, heading = "%nLimits:%n")
    Limits limits = new Limits();

    @ArgGroup(validate = false, order = 8, heading = "%nExperiments:%n")
    ExperimentOptions experiment = new ExperimentOptions();

    @Mixin
    final ShutdownOptions shutdown = new ShutdownOptions();

    static final class Cluster extends ClusterOptions {
        @Option(
                names = MEMBER_IDS,
                paramLabel = "a=HEX,…",
                description = "with --initial-cluster and --cluster-id, the IDs that cannot be derived (default: none)")
        @Nullable String memberIds;

        @Option(
                names = CLUSTER_ID,
                paramLabel = "HEX",
                description = "the only cluster to accept (default: derived from --initial-cluster, or else learned)")
        @Nullable String clusterId;

        @Option(
                names = LOCAL,
                paramLabel = "NAME",
                description =
                        "the name or ID of the member that this relay stands beside (default: none, it stands in front of all of them)")
        @Nullable String local;

        @Option(
                names = FOLLOW_MEMBERS,
                paramLabel = "true|false",
                arity = "0..1",
                fallbackValue = "true",
                description =
                        "follow the members that the targets list; false: only the API changes them (default true)")
        @Nullable String followMembers;
    }

    static final class Peering {
        @Option(
                names = TARGETS,
                paramLabel = "a=REAL,…",
                description = "where each member really listens for peers; with --local, that member's. Of several"
                        + " URLs for one name, the relay takes the one that responds")
        @Nullable String targets;

        @Option(
                names = TARGET_PORT_OFFSET,
                paramLabel = "N",
                description =
                        "a member also may listen at its peer URL with N added to the port (default: no such rule)")
        @Nullable String targetPortOffset;

        @Option(
                names = LISTEN_UPLINK,
                paramLabel = "URL",
                description = "with --local, where the other members' relays reach this one")
        @Nullable String listenUplink;

        @Option(
                names = UPLINKS,
                paramLabel = "b=URL,…",
                description = "with --local, where the relay of each other member listens, by the member's name or ID")
        @Nullable String uplinks;

        @Option(
                names = FORWARD_PATHS,
                paramLabel = "METHOD:PATH,…",
                description =
                        "requests to forward besides those of etcd's members, as in GET:/debug/pprof/* (default: none)")
        @Nullable String forwardPaths;
    }

    static final class State extends StateOptions {
        @Option(
                names = Folders.SNAPSHOT_DIR,
                paramLabel = "DIR",
                description = "with --local, where a snapshot from another relay is kept until the member has it"
                        + " (default: snapshots in --state-dir)")
        @Nullable String snapshotDir;
    }

    static final class Limits extends LimitOptions {
        @Option(
                names = MAX_SNAPSHOT_DIR_BYTES,
                paramLabel = "SIZE",
                description =
                        "with --local, the most that snapshots may take there; 0: none is kept, and none can be resumed"
                                + " (default: all of the disk but a twentieth, or but 1GiB of a large one)")
        @Nullable String maxSnapshotDirBytes;
    }
}
