package dev.rafthttp.cli.sidecar;

import static dev.rafthttp.cli.options.OptionException.excludes;

import dev.rafthttp.Checksums;
import dev.rafthttp.ClusterId;
import dev.rafthttp.ClusterIdentity;
import dev.rafthttp.Dialect;
import dev.rafthttp.MemberId;
import dev.rafthttp.RemotePolicy;
import dev.rafthttp.ServerVersion;
import dev.rafthttp.admin.config.ApiSettings;
import dev.rafthttp.admin.config.TransportSettings;
import dev.rafthttp.admin.state.Directories;
import dev.rafthttp.cli.options.ApiOptions;
import dev.rafthttp.cli.options.Converters;
import dev.rafthttp.cli.options.ListenAddresses;
import dev.rafthttp.cli.options.MemberOptions;
import dev.rafthttp.cli.options.NamedUrls;
import dev.rafthttp.cli.options.OptionException;
import dev.rafthttp.cli.options.PeerTlsOptions;
import dev.rafthttp.cli.options.StorageOptions;
import dev.rafthttp.cli.options.TestingOptions;
import dev.rafthttp.cli.options.TransportOptions;
import dev.rafthttp.sidecar.SidecarOptions;
import dev.rafthttp.sidecar.peers.NodePeer;
import dev.rafthttp.tls.PeerTls;
import java.net.URI;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** The command-line options of a sidecar. */
public final class SidecarArguments {
    private static final String MEMBER_ID = "--member-id";
    private static final String CLUSTER_ID = "--cluster-id";
    private static final String PEER = "--peer";
    private static final String LISTEN_PEER_URLS = "--listen-peer-urls";
    private static final String SERVER_VERSION = "--server-version";

    @Mixin
    private final Member member = new Member();

    @Mixin
    private final Node node = new Node();

    @Mixin
    private final StorageOptions storage = new StorageOptions();

    @Mixin
    private final PeerTlsOptions peerTls = new PeerTlsOptions();

    @Mixin
    private final TransportOptions transport = new TransportOptions();

    @Mixin
    private final TestingOptions testing = new TestingOptions();

    private Optional<PeerTls> parsedTls = Optional.empty();

    private static final class Member extends MemberOptions {
        @Option(
                names = MEMBER_ID,
                paramLabel = "HEX",
                description = "ID of this member. Use with --cluster-id and --peer instead of --name and"
                        + " --initial-cluster.")
        @Nullable MemberId id;

        @Option(
                names = MemberOptions.SERVER_ID,
                paramLabel = "ID",
                description = "String ID of this member in hashicorp/raft or openraft. Replaces --member-id, also in"
                        + " --peer.")
        @Nullable String serverId;

        @Option(names = CLUSTER_ID, paramLabel = "HEX", description = "ID of the cluster.")
        @Nullable ClusterId clusterId;

        @Option(
                names = PEER,
                paramLabel = "ID=URL,...",
                converter = NamedUrls.ById.class,
                description = "Member ID and peer URLs. Repeat for every member, including this one.")
        List<NamedUrls> peers = new ArrayList<>();

        @Option(
                names = LISTEN_PEER_URLS,
                paramLabel = "URL,...",
                split = ",",
                description = "URLs to listen on for peer traffic. Default: this member's advertised URLs.")
        List<URI> listen = new ArrayList<>();

        @Option(
                names = "--peer-dialect",
                paramLabel = "DIALECT",
                defaultValue = "push",
                description = "Peer protocol. Use push for sidecar and library peers, or etcd for etcd members.")
        Dialect dialect = Dialect.PUSH;

        @Option(
                names = "--accept-remotes",
                arity = "0..1",
                defaultValue = "true",
                fallbackValue = "true",
                description = "Exchange messages with cluster members that are not yet configured as peers, so that"
                        + " this member can catch up after missing a membership change.")
        boolean acceptsRemotes;

        @Option(
                names = SERVER_VERSION,
                paramLabel = "VERSION",
                defaultValue = "3.6.0",
                description = "etcd version to advertise. In a cluster with etcd members, match their version.")
        ServerVersion version = ServerVersion.DEFAULT;
    }

    private static final class Node extends ApiOptions {
        @Option(
                names = "--deliver-unknown-types",
                arity = "0..1",
                fallbackValue = "true",
                description = "Deliver messages whose type is not in raft.proto, instead of dropping them.")
        boolean unknownTypes;
    }

    /**
     * Validates the arguments and returns the sidecar options.
     *
     * @param listeners collects the sidecar's listen URLs
     * @throws OptionException if the arguments are invalid
     */
    public SidecarOptions options(ListenAddresses listeners) {
        SidecarOptions.Cluster cluster = hasIds() ? clusterByIds() : clusterByNames();
        TransportOptions.set(SERVER_VERSION, member.version, TransportOptions.scratchBuilder()::serverVersion);
        ApiSettings api = node.settings(listeners);
        cluster.self().listen().forEach(url -> listeners.add(listenOption(), url));
        RemotePolicy remotes = member.acceptsRemotes ? RemotePolicy.ALLOW_ALL : RemotePolicy.DENY_ALL;
        MemberId self = cluster.self().id();
        return new SidecarOptions(
                cluster,
                transportSettings(cluster).with(builder -> builder.remotePolicy(remotes)),
                api,
                storage.snapshotDir(Directories.defaultPath(self, "snapshots")),
                storage.quota(),
                transport.grace());
    }

    /** Returns the name of the option that supplies the peer listen URLs. */
    private String listenOption() {
        if (!member.listen.isEmpty()) {
            return LISTEN_PEER_URLS;
        }
        return hasIds() ? PEER : MemberOptions.INITIAL_CLUSTER;
    }

    private boolean hasIds() {
        return member.id != null || member.serverId != null || member.clusterId != null || !member.peers.isEmpty();
    }

    private SidecarOptions.Cluster clusterByNames() {
        if (member.name == null && member.initialCluster.isEmpty()) {
            throw OptionException.missing(
                    "member identity", "specify --name and --initial-cluster, or --member-id, --cluster-id and --peer");
        }
        MemberId self = member.derivedId();
        Map<MemberId, List<URI>> urls = new LinkedHashMap<>();
        Map<MemberId, String> names = new HashMap<>();
        member.derivedIds().forEach((name, id) -> {
            urls.put(id, member.initialCluster.of(name));
            names.put(id, name);
        });
        return cluster(ClusterIdentity.clusterId(urls.keySet()), self, urls, names);
    }

    private SidecarOptions.Cluster clusterByIds() {
        String serverId = member.serverId;
        String option = serverId == null ? MEMBER_ID : MemberOptions.SERVER_ID;
        String ids = option + ", " + CLUSTER_ID + " or " + PEER;
        excludes(MemberOptions.NAME, member.name != null, ids, true);
        excludes(MemberOptions.INITIAL_CLUSTER, !member.initialCluster.isEmpty(), ids, true);
        excludes(MEMBER_ID, member.id != null, MemberOptions.SERVER_ID, serverId != null);
        MemberId self =
                serverId == null ? member.id : OptionException.convert(option, serverId, MemberId::fromServerId);
        if (self == null || member.clusterId == null) {
            throw OptionException.missing(self == null ? MEMBER_ID : CLUSTER_ID, "specify a hexadecimal ID");
        }
        Map<MemberId, String> spellings = new LinkedHashMap<>();
        Map<MemberId, List<URI>> urls =
                peerUrls(serverId == null ? Converters::memberId : MemberId::fromServerId, spellings);
        String own = serverId == null ? self.toString() : serverId;
        if (!urls.containsKey(self) && member.listen.isEmpty()) {
            throw OptionException.because(
                    option,
                    own,
                    "does not match any of the " + PEER + " IDs " + spellings.values() + "; correct the ID or add "
                            + PEER + " " + own + "=URL");
        }
        spellings.put(self, own);
        return cluster(member.clusterId, self, urls, serverId == null ? Map.of() : spellings);
    }

    /**
     * Returns the peer URLs by member ID. An ID may be listed more than once, but two different spellings of the same
     * ID (such as 0B and b) are rejected as a likely typo.
     *
     * @param spellings receives each ID as it was written
     */
    private Map<MemberId, List<URI>> peerUrls(Function<String, MemberId> parser, Map<MemberId, String> spellings) {
        Map<MemberId, List<URI>> urls = new LinkedHashMap<>();
        for (NamedUrls peer : member.peers) {
            for (String text : peer.names()) {
                MemberId id = OptionException.convert(PEER, text, parser);
                if (!spellings.computeIfAbsent(id, any -> text).equals(text)) {
                    throw OptionException.because(PEER, text, "duplicate of ID " + spellings.get(id));
                }
                urls.computeIfAbsent(id, any -> new ArrayList<>()).addAll(peer.of(text));
            }
        }
        return urls;
    }

    private SidecarOptions.Cluster cluster(
            ClusterId id, MemberId self, Map<MemberId, List<URI>> urls, Map<MemberId, String> names) {
        List<URI> advertised = urls.getOrDefault(self, member.listen);
        List<NodePeer> peers = urls.entrySet().stream()
                .filter(each -> !each.getKey().equals(self))
                .map(each -> new NodePeer(each.getKey(), each.getValue(), member.dialect))
                .toList();
        if (peers.size() > ApiSettings.MAX_PEERS) {
            throw OptionException.because(
                    hasIds() ? PEER : MemberOptions.INITIAL_CLUSTER,
                    peers.get(ApiSettings.MAX_PEERS).urls().get(0),
                    "too many peers: " + peers.size() + " (limit " + ApiSettings.MAX_PEERS + ")");
        }
        return new SidecarOptions.Cluster(
                id,
                new SidecarOptions.Self(self, member.listen.isEmpty() ? advertised : member.listen, advertised),
                peers,
                names,
                member.dialect,
                member.version);
    }

    private TransportSettings transportSettings(SidecarOptions.Cluster cluster) {
        excludes(
                TransportOptions.CHECKSUMS + " on",
                transport.checksums == Checksums.ON,
                "--peer-dialect etcd",
                cluster.dialect() == Dialect.ETCD);
        Optional<PeerTls> tls = tls(cluster);
        node.checkProtection(tls);
        parsedTls = tls;
        Optional<URI> proxy = transport.forwardProxy();
        boolean listensPlain = PeerTlsOptions.arePlain(cluster.self().listen());
        return transport.settings().with(builder -> {
            builder.unknownTypes(node.unknownTypes);
            tls.ifPresent(listensPlain ? builder::dialTls : builder::tls);
            proxy.ifPresent(builder::forwardProxy);
        });
    }

    /** Returns the peer TLS settings that {@link #options} has validated. */
    Optional<PeerTls> peerTls() {
        return parsedTls;
    }

    private Optional<PeerTls> tls(SidecarOptions.Cluster cluster) {
        List<URI> dialed = Stream.concat(
                        cluster.self().advertised().stream(),
                        cluster.peers().stream().flatMap(peer -> peer.urls().stream()))
                .toList();
        // Only --initial-cluster defines {name}. A server ID is a display name, like those that the node states.
        Map<MemberId, String> names = hasIds() ? Map.of() : cluster.names();
        return peerTls.settings(
                Map.of(listenOption(), cluster.self().listen()), dialed, id -> names.getOrDefault(id, id.toString()));
    }

    TestingOptions testing() {
        return testing;
    }
}
