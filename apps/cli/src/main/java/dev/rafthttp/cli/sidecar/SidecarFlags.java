package dev.rafthttp.cli.sidecar;

import dev.rafthttp.admin.state.Folders;
import dev.rafthttp.cli.options.ApiOptions;
import dev.rafthttp.cli.options.ExperimentOptions;
import dev.rafthttp.cli.options.LimitOptions;
import dev.rafthttp.cli.options.MemberOptions;
import dev.rafthttp.cli.options.NetworkOptions;
import dev.rafthttp.cli.options.PeerTlsOptions;
import dev.rafthttp.cli.options.ShutdownOptions;
import dev.rafthttp.cli.options.StateOptions;
import dev.rafthttp.sidecar.snapshots.SourceDirectory;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.ArgGroup;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** The options of the sidecar, still as text. {@link SidecarChecks} checks all of them together. */
public final class SidecarFlags {
    static final String MEMBER_ID = "--member-id";
    static final String CLUSTER_ID = "--cluster-id";
    static final String PEER = "--peer";
    static final String PEER_DIALECT = "--peer-dialect";
    static final String SERVER_VERSION = "--server-version";
    static final String LISTEN_PEER_URLS = "--listen-peer-urls";
    static final String HEARTBEAT_COALESCING = "--peer-heartbeat-coalescing";
    static final String CALLBACK_URL = "--callback-url";
    static final String UNKNOWN_TYPES = "--deliver-unknown-types";
    static final String NODE_TRUSTED_CA_FILE = "--node-trusted-ca-file";
    static final String MAX_SNAPSHOT_DIR_BYTES = "--max-snapshot-dir-bytes";
    static final String SNAPSHOT_MAX_AGE = "--snapshot-max-age";

    @ArgGroup(validate = false, order = 1, heading = "%nMember and cluster:%n")
    Member member = new Member();

    @ArgGroup(validate = false, order = 2, heading = "%nPeers:%n")
    Peering peering = new Peering();

    @ArgGroup(validate = false, order = 3, heading = "%nTLS with peers:%n")
    PeerTlsOptions tls = new PeerTlsOptions();

    @ArgGroup(validate = false, order = 4, heading = "%nNetwork and timeouts:%n")
    NetworkOptions network = new NetworkOptions();

    @ArgGroup(validate = false, order = 5, heading = "%nNode side:%n")
    Api api = new Api();

    @ArgGroup(validate = false, order = 6, heading = "%nFolders:%n")
    State state = new State();

    @ArgGroup(validate = false, order = 7, heading = "%nLimits:%n")
    Limits limits = new Limits();

    @ArgGroup(validate = false, order = 8, heading = "%nExperiments:%n")
    ExperimentOptions experiment = new ExperimentOptions();

    @Mixin
    final ShutdownOptions shutdown = new ShutdownOptions();

    static final class Member extends MemberOptions {
        @Option(
                names = MEMBER_ID,
                paramLabel = "HEX",
                description = "this member, instead of --name and --initial-cluster; with --cluster-id and --peer")
        @Nullable String memberId;

        @Option(names = CLUSTER_ID, paramLabel = "HEX", description = "the cluster, with --member-id")
        @Nullable String clusterId;

        @Option(
                names = PEER,
                paramLabel = "HEX=URL,…",
                description = "with --member-id, a member and where it listens; once for each")
        @Nullable List<String> peers;
    }

    static final class Peering {
        @Option(
                names = LISTEN_PEER_URLS,
                paramLabel = "URL,…",
                description = "where peers reach this member (default: this member's own URLs)")
        @Nullable String listenPeerUrls;

        @Option(
                names = PEER_DIALECT,
                paramLabel = "DIALECT",
                defaultValue = "push",
                description = "push if the peers are other sidecars, etcd if they are etcd members (default push)")
        String peerDialect = "";

        @Option(
                names = SERVER_VERSION,
                paramLabel = "VERSION",
                defaultValue = "3.6.0",
                description = "the etcd version to announce; among etcd members, theirs (default 3.6.0)")
        String serverVersion = "";

        @Option(
                names = HEARTBEAT_COALESCING,
                paramLabel = "TIME",
                description =
                        "how long the heartbeat of one of many Raft groups may wait to share a write with others, up to 1s (default 0)")
        @Nullable String heartbeatCoalescing;
    }

    static final class Api extends ApiOptions {
        @Option(
                names = CALLBACK_URL,
                paramLabel = "URL",
                description = "where to post received messages (default: nowhere, the node reads GET /v1/messages)")
        @Nullable String callbackUrl;

        @Option(
                names = NODE_TRUSTED_CA_FILE,
                paramLabel = "FILE",
                description = "the CA that must have issued the node's certificate, if " + CALLBACK_URL
                        + " is https, PEM (default: the CAs that Java trusts)")
        @Nullable String nodeTrustedCaFile;

        @Option(
                names = UNKNOWN_TYPES,
                arity = "0..1",
                fallbackValue = "true",
                paramLabel = "BOOL",
                description = "also give the node messages of types that raft.proto does not have (default: drop them)")
        @Nullable String unknownTypes;
    }

    static final class State extends StateOptions {
        @Option(
                names = Folders.SNAPSHOT_DIR,
                paramLabel = "DIR",
                description =
                        "where received snapshot data is kept (default ./MEMBER.rafthttp/snapshots, by this member's ID)")
        @Nullable String snapshotDir;

        @Option(
                names = SNAPSHOT_MAX_AGE,
                paramLabel = "TIME",
                description =
                        "received snapshot data that the node has not deleted is deleted at this age (default 24h)")
        @Nullable String snapshotMaxAge;

        @Option(
                names = SourceDirectory.OPTION,
                paramLabel = "DIR",
                description =
                        "the directory whose files the node may name as snapshot data, instead of posting it (default: none)")
        @Nullable String snapshotSourceDir;
    }

    static final class Limits extends LimitOptions {
        @Option(
                names = MAX_SNAPSHOT_DIR_BYTES,
                paramLabel = "SIZE",
                description = "the most that snapshot data may take there (default: all of the disk but a twentieth,"
                        + " or but 1GiB of a large one)")
        @Nullable String maxSnapshotDirBytes;
    }
}
