package dev.rafthttp.cli.relay;

import static dev.rafthttp.cli.options.ClusterOptions.INITIAL_CLUSTER;
import static dev.rafthttp.cli.options.OptionException.requires;

import dev.rafthttp.Checksums;
import dev.rafthttp.ClusterId;
import dev.rafthttp.ClusterIdentity;
import dev.rafthttp.MemberId;
import dev.rafthttp.admin.config.ApiSettings;
import dev.rafthttp.admin.config.Storage;
import dev.rafthttp.admin.config.TransportSettings;
import dev.rafthttp.admin.state.Directories;
import dev.rafthttp.cli.options.ApiOptions;
import dev.rafthttp.cli.options.ClusterOptions;
import dev.rafthttp.cli.options.Converters;
import dev.rafthttp.cli.options.ListenAddresses;
import dev.rafthttp.cli.options.NamedUrls;
import dev.rafthttp.cli.options.OptionException;
import dev.rafthttp.cli.options.PeerTlsOptions;
import dev.rafthttp.cli.options.Section;
import dev.rafthttp.cli.options.StorageOptions;
import dev.rafthttp.cli.options.TestingOptions;
import dev.rafthttp.cli.options.TransportOptions;
import dev.rafthttp.relay.Identity;
import dev.rafthttp.relay.IdentityLookup;
import dev.rafthttp.relay.RelayOptions;
import dev.rafthttp.relay.discovery.DiscoveryOptions;
import dev.rafthttp.relay.discovery.MemberList;
import dev.rafthttp.relay.forwarding.PeerPaths;
import dev.rafthttp.relay.proxy.RelayMember;
import dev.rafthttp.relay.proxy.Topology;
import dev.rafthttp.tls.PeerTls;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** The command-line options of a relay. */
final class RelayArguments {
    private static final String TARGET_PORT_OFFSET = "--target-port-offset";
    private static final String TARGETS = "--targets";
    private static final String LOCAL = "--local";
    private static final String LISTEN_UPLINK = "--listen-uplink";
    private static final String UPLINKS = "--uplinks";
    private static final String FOLLOW_MEMBERS = "--follow-members";
    private static final String MEMBER_IDS = "--member-ids";
    private static final String CLUSTER_ID = "--cluster-id";
    private static final String FORWARD_PATHS = "--forward-paths";

    @Mixin
    private final Cluster cluster = new Cluster();

    @Mixin
    private final Routes routes = new Routes();

    @Mixin
    private final ApiOptions api = new ApiOptions();

    @Mixin
    private final DirectoryOptions directories = new DirectoryOptions();

    @Mixin
    private final PeerTlsOptions peerTls = new PeerTlsOptions();

    @Mixin
    private final TransportOptions transport = new TransportOptions();

    @Mixin
    private final TestingOptions testing = new TestingOptions();

    private static final class DirectoryOptions extends StorageOptions {
        @Option(
                names = Directories.STATE_DIR,
                paramLabel = "DIR",
                description = "Directory in which membership changes are persisted. Default: ./ID.rafthttp/relay.")
        @Nullable Path stateDir;
    }

    private static final class Cluster extends ClusterOptions {
        @Option(
                names = CLUSTER_ID,
                paramLabel = "HEX",
                description = "ID of the cluster. Default: derived from --initial-cluster, or learned from a target.")
        @Nullable ClusterId id;

        @Option(
                names = MEMBER_IDS,
                paramLabel = "NAME=HEX,...",
                split = Converters.COMMA,
                description = "IDs of members added after the cluster was bootstrapped. Requires --cluster-id.")
        Map<String, MemberId> memberIds = new LinkedHashMap<>();

        @Option(
                names = FOLLOW_MEMBERS,
                arity = "0..1",
                defaultValue = "true",
                fallbackValue = "true",
                description = "Track etcd membership changes. If false, members can be changed only through the API.")
        boolean followMembers;
    }

    @Section("Routing")
    private static final class Routes {
        @Option(
                names = TARGETS,
                paramLabel = "NAME=URL,...",
                description = "Peer listen URLs of the etcd members, or of the local member with --local. If a name"
                        + " has several URLs, the relay uses the one that responds.")
        NamedUrls targets = NamedUrls.NONE;

        @Option(
                names = TARGET_PORT_OFFSET,
                paramLabel = "N",
                converter = PortOffset.class,
                description = "Offset added to each member's advertised port to derive an additional target URL.")
        @Nullable Integer portOffset;

        @Option(
                names = LOCAL,
                paramLabel = "NAME",
                description = "Name or ID of the member on this relay's host. Default: the relay serves all members.")
        @Nullable String local;

        @Option(
                names = LISTEN_UPLINK,
                paramLabel = "URL",
                description = "URL to listen on for traffic from other relays. Requires --local.")
        @Nullable URI listenUplink;

        @Option(
                names = UPLINKS,
                paramLabel = "NAME=URL,...",
                description = "Uplink URLs of the other members' relays, by member name or ID. Requires --local.")
        NamedUrls uplinks = NamedUrls.NONE;

        @Option(
                names = FORWARD_PATHS,
                paramLabel = "METHOD:PATH,...",
                split = Converters.COMMA,
                description = "Additional requests to forward, such as GET:/debug/pprof/*.")
        List<String> forwardPaths = new ArrayList<>();
    }

    static final class PortOffset implements ITypeConverter<Integer> {
        @Override
        public Integer convert(String text) {
            int offset = text.matches("[+-]?\\d{1,5}") ? Integer.parseInt(text) : 0;
            int max = DiscoveryOptions.MAX_PORT - 1;
            if (offset == 0 || Math.abs(offset) > max) {
                throw new IllegalArgumentException("offset must be a nonzero integer between -" + max + " and " + max);
            }
            return offset;
        }
    }

    /**
     * The validated options. Some depend on the cluster identity, which may have to be discovered first.
     *
     * @param derived the identity derived from {@code --initial-cluster}, or empty if that option is unset
     */
    record Plan(
            Optional<Identity> derived,
            IdentityLookup lookup,
            Duration grace,
            Storage storage,
            ApiSettings api,
            boolean listensPlain,
            Function<Identity, RelayOptions> options) {}

    /**
     * Validates the options and returns the resulting plan.
     *
     * @param listeners collects the relay's listen URLs
     * @throws OptionException if the options are invalid
     */
    Plan plan(ListenAddresses listeners) {
        checkMode();
        if (cluster.initialCluster.isEmpty()) {
            checkLookup();
        }
        Optional<Identity> derived = cluster.initialCluster.isEmpty() ? Optional.empty() : Optional.of(identity());
        ApiSettings apiSettings = api.settings(listeners);
        checkAddresses(listeners);
        boolean listensPlain = listenUrls().values().stream().allMatch(PeerTlsOptions::arePlain);
        Optional<PeerTls> tls = tls(listensPlain);
        api.checkProtection(tls);
        Optional<URI> proxy = transport.forwardProxy();
        TransportSettings settings = transport.settings();
        PeerPaths paths = paths();
        Optional<String> local = Optional.ofNullable(routes.local);
        String owner = derived.map(known -> known.local()
                        .map(MemberId::toString)
                        .orElse(known.cluster().toString()))
                .orElse(local.orElse("cluster"));
        Path stateDir = Objects.requireNonNullElse(directories.stateDir, Directories.defaultPath(owner, "relay"));
        Storage storage =
                new Storage(stateDir, directories.snapshotDir(stateDir.resolve("snapshots")), directories.quota());
        if (storage.snapshotQuota() == 0) {
            throw OptionException.because(
                    "--max-snapshot-dir-bytes", "0", "a relay stores each snapshot before forwarding it");
        }
        DiscoveryOptions discovery = discovery();
        return new Plan(
                derived,
                new IdentityLookup(discovery, local, Optional.ofNullable(cluster.id), tls, proxy, storage.stateDir()),
                transport.grace(),
                storage,
                apiSettings,
                listensPlain,
                identity -> new RelayOptions(
                        new Topology(
                                identity.cluster(),
                                identity.local(),
                                Optional.ofNullable(routes.listenUplink),
                                tls,
                                paths,
                                listensPlain,
                                proxy),
                        identity.members(),
                        Optional.of(discovery).filter(any -> cluster.followMembers),
                        identity.list(),
                        apiSettings,
                        transport.grace(),
                        storage,
                        settings));
    }

    /** Checks that uplink-related options are used only with {@code --local}. */
    private void checkMode() {
        boolean isLocal = routes.local != null;
        requires(UPLINKS, !routes.uplinks.isEmpty(), LOCAL, isLocal);
        requires(LISTEN_UPLINK, routes.listenUplink != null, LOCAL, isLocal);
        requires(TransportOptions.SNAPSHOT_RATE, transport.snapshotRate != null, LOCAL, isLocal);
        requires(TransportOptions.COMPRESSION, transport.compression != TransportOptions.Codec.NONE, LOCAL, isLocal);
        requires(TransportOptions.CHECKSUMS + " on", transport.checksums == Checksums.ON, LOCAL, isLocal);
        if (routes.local != null && !cluster.initialCluster.isEmpty()) {
            cluster.checkName(LOCAL, routes.local);
        }
        requires(LOCAL, isLocal, LISTEN_UPLINK, routes.listenUplink != null);
        routes.uplinks.byName().forEach((name, urls) -> {
            if (urls.size() > 1) {
                throw OptionException.because(UPLINKS, name, "only one URL per member is allowed");
            }
        });
    }

    /** Checks that the relay can discover the cluster from a running member when {@code --initial-cluster} is unset. */
    private void checkLookup() {
        requires(FOLLOW_MEMBERS + "=false", !cluster.followMembers, INITIAL_CLUSTER, false);
        requires(MEMBER_IDS, !cluster.memberIds.isEmpty(), INITIAL_CLUSTER, false);
        String local = routes.local;
        if (local != null && MemberList.name(local).isEmpty()) {
            throw OptionException.invalid(LOCAL, local, "a member name or ID");
        }
        for (String name : routes.targets.names()) {
            if (local != null && !name.equals(local)) {
                throw OptionException.because(
                        TARGETS, name, "only the local member " + local + " may be listed with " + LOCAL);
            }
        }
        if (routes.targets.isEmpty() && (routes.uplinks.isEmpty() || routes.portOffset == null)) {
            throw OptionException.missing(
                    TARGETS, "specify a running member as NAME=URL, or use " + INITIAL_CLUSTER + " for a new cluster");
        }
    }

    private Identity identity() {
        routes.targets.names().forEach(name -> cluster.checkName(TARGETS, name));
        routes.uplinks.names().forEach(name -> cluster.checkName(UPLINKS, name));
        cluster.memberIds.keySet().forEach(name -> cluster.checkName(MEMBER_IDS, name));
        requires(MEMBER_IDS, !cluster.memberIds.isEmpty(), CLUSTER_ID, cluster.id != null);
        Map<String, MemberId> ids = cluster.derivedIds();
        ids.putAll(cluster.memberIds);
        cluster.memberIds.forEach((name, id) -> {
            if (Collections.frequency(ids.values(), id) > 1) {
                throw OptionException.because(MEMBER_IDS, name + "=" + id, "duplicate member ID");
            }
        });
        List<RelayMember> members = new ArrayList<>();
        ids.forEach(
                (name, id) -> members.add(new RelayMember(id, name, cluster.initialCluster.of(name), nextHop(name))));
        checkDistinctTargets(members);
        return new Identity(
                cluster.id != null ? cluster.id : ClusterIdentity.clusterId(ids.values()),
                Optional.ofNullable(routes.local).map(ids::get),
                members,
                Optional.empty());
    }

    private void checkDistinctTargets(List<RelayMember> members) {
        Map<URI, String> owners = new HashMap<>();
        for (RelayMember member : members) {
            String other = isDirect(member.name()) ? owners.putIfAbsent(member.nextHop(), member.name()) : null;
            if (other != null) {
                throw OptionException.because(
                        TARGETS, member.name() + "=" + member.nextHop(), "target is already used by member " + other);
            }
        }
    }

    private boolean isDirect(String name) {
        return routes.local == null || routes.local.equals(name);
    }

    /** Returns the initial next hop for a member listed in {@code --initial-cluster}. */
    private URI nextHop(String name) {
        List<URI> configured = (isDirect(name) ? routes.targets : routes.uplinks).of(name);
        if (!configured.isEmpty()) {
            return configured.get(0);
        }
        Integer offset = routes.portOffset;
        if (offset == null || !isDirect(name)) {
            throw OptionException.missing(
                    (isDirect(name) ? TARGETS : UPLINKS) + " entry for member " + name, "add " + name + "=URL");
        }
        List<URI> advertised = cluster.initialCluster.of(name);
        return advertised.stream()
                .flatMap(url -> DiscoveryOptions.shifted(url, offset).stream())
                .findFirst()
                .orElseThrow(() -> OptionException.because(
                        TARGET_PORT_OFFSET,
                        offset,
                        "target port for " + advertised + " is outside the range 1 to " + DiscoveryOptions.MAX_PORT));
    }

    private void checkAddresses(ListenAddresses listeners) {
        if (routes.listenUplink != null) {
            listeners.add(LISTEN_UPLINK, routes.listenUplink);
        }
        cluster.initialCluster.byName().forEach((name, urls) -> {
            if (!name.equals(routes.local)) {
                urls.forEach(url -> listeners.add(INITIAL_CLUSTER, url));
            }
        });
        routes.targets.all().forEach(url -> listeners.checkNoLoop(TARGETS, url));
        routes.uplinks.all().forEach(url -> listeners.checkNoLoop(UPLINKS, url));
        cluster.initialCluster.names().stream()
                .filter(name -> isDirect(name) && routes.targets.of(name).isEmpty())
                .forEach(name -> listeners.checkNoLoop(TARGET_PORT_OFFSET, nextHop(name)));
    }

    /**
     * Returns the URLs that determine whether the relay listens on http or https, keyed by option name. Uses the target
     * URLs if no listen URL is configured.
     */
    private Map<String, List<URI>> listenUrls() {
        if (cluster.initialCluster.isEmpty() && routes.listenUplink == null) {
            return Map.of(TARGETS, routes.targets.all());
        }
        Map<String, List<URI>> urls = new LinkedHashMap<>();
        urls.put(INITIAL_CLUSTER, cluster.initialCluster.all());
        urls.put(LISTEN_UPLINK, Stream.ofNullable(routes.listenUplink).toList());
        return urls;
    }

    /**
     * Returns the TLS settings. Next hops must use the same scheme as the listeners, unless TLS is used only for
     * outbound connections. The {@code {name}} placeholder resolves to the member ID until the relay substitutes the
     * member name.
     */
    private Optional<PeerTls> tls(boolean listensPlain) {
        List<URI> nextHops = Stream.concat(routes.targets.all().stream(), routes.uplinks.all().stream())
                .toList();
        Optional<PeerTls> tls = peerTls.settings(listenUrls(), nextHops, MemberId::toString);
        if (tls.isEmpty() || !listensPlain) {
            String scheme = tls.isPresent() ? "https" : "http";
            String reason = tls.isPresent()
                    ? "scheme must be https when " + PeerTlsOptions.CERT_FILE + " is set"
                    : "https requires " + PeerTlsOptions.TRUSTED_CA_FILE;
            PeerTlsOptions.checkScheme(TARGETS, routes.targets.all(), scheme, reason);
            PeerTlsOptions.checkScheme(UPLINKS, routes.uplinks.all(), scheme, reason);
        }
        return tls;
    }

    private PeerPaths paths() {
        PeerPaths paths = PeerPaths.ETCD;
        for (String rule : routes.forwardPaths) {
            PeerPaths before = paths;
            paths = OptionException.convert(
                    FORWARD_PATHS, rule, text -> Converters.parse(text, before::with, PeerPaths.EXPECTED));
        }
        return paths;
    }

    private DiscoveryOptions discovery() {
        Map<String, URI> uplinks = new LinkedHashMap<>();
        routes.uplinks.byName().forEach((name, urls) -> uplinks.put(name, urls.get(0)));
        return new DiscoveryOptions(
                cluster.initialCluster.byName(),
                routes.targets.byName(),
                routes.portOffset == null ? OptionalInt.empty() : OptionalInt.of(routes.portOffset),
                uplinks,
                DiscoveryOptions.INTERVAL);
    }

    TestingOptions testing() {
        return testing;
    }
}
