package dev.rafthttp.cli.relay;

import dev.rafthttp.cli.options.ApiOptions;
import dev.rafthttp.cli.options.ClusterOptions;
import dev.rafthttp.cli.options.ExperimentOptions;
import dev.rafthttp.cli.options.LimitOptions;
import dev.rafthttp.cli.options.PeerTlsOptions;
import dev.rafthttp.cli.options.ShutdownOptions;
import dev.rafthttp.cli.options.StateOptions;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** The options of the relay, still as text. {@link RelayChecks} checks all of them together. */
final class RelayFlags {
    static final String TARGETS = "--targets";
    static final String LOCAL = "--local";
    static final String LISTEN_UPLINK = "--listen-uplink";
    static final String UPLINKS = "--uplinks";
    static final String MEMBER_IDS = "--member-ids";
    static final String CLUSTER_ID = "--cluster-id";
    static final String FAULTS_SCRIPT = "--faults-script";

    /** The URLs on which the relay stands in for the members. */
    @Mixin
    final ClusterOptions cluster = new ClusterOptions();

    @Mixin
    final PeerTlsOptions tls = new PeerTlsOptions();

    @Mixin
    final ApiOptions api = new ApiOptions();

    @Mixin
    final StateOptions state = new StateOptions();

    @Mixin
    final ShutdownOptions shutdown = new ShutdownOptions();

    @Mixin
    final LimitOptions limits = new LimitOptions();

    @Mixin
    final ExperimentOptions experiment = new ExperimentOptions();

    @Option(
            names = TARGETS,
            paramLabel = "a=REAL,…",
            description = "where each member really listens for peers; with --local, that member's")
    @Nullable String targets;

    @Option(
            names = LOCAL,
            paramLabel = "NAME",
            description = "the member this relay stands beside (default: none, it stands in front of all of them)")
    @Nullable String local;

    @Option(
            names = LISTEN_UPLINK,
            paramLabel = "URL",
            description = "with --local, where the other members' relays reach this one")
    @Nullable String listenUplink;

    @Option(
            names = UPLINKS,
            paramLabel = "b=URL,…",
            description = "with --local, where the relay of each other member listens for uplinks")
    @Nullable String uplinks;

    @Option(
            names = MEMBER_IDS,
            paramLabel = "a=HEX,…",
            description = "IDs that cannot be derived, of members that joined later; needs --cluster-id")
    @Nullable String memberIds;

    @Option(names = CLUSTER_ID, paramLabel = "HEX", description = "the cluster's ID (default: derived)")
    @Nullable String clusterId;

    @Option(
            names = FAULTS_SCRIPT,
            paramLabel = "FILE",
            description = "YAML that says when to make which faults; a report follows at the end")
    @Nullable String faultsScript;
}
