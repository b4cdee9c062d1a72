package dev.rafthttp.cli.relay;

import dev.rafthttp.ClusterId;
import dev.rafthttp.ClusterIdentity;
import dev.rafthttp.MemberId;
import dev.rafthttp.admin.config.Experiment;
import dev.rafthttp.admin.config.Folders;
import dev.rafthttp.admin.config.HttpUrl;
import dev.rafthttp.admin.config.Limits;
import dev.rafthttp.admin.config.LogNames;
import dev.rafthttp.admin.config.Places;
import dev.rafthttp.admin.config.ValidationErrors;
import dev.rafthttp.admin.faults.FaultScript;
import dev.rafthttp.cli.options.ApiOptions;
import dev.rafthttp.cli.options.ClusterOptions;
import dev.rafthttp.cli.options.LimitOptions;
import dev.rafthttp.cli.options.NamedValues;
import dev.rafthttp.cli.options.NetworkOptions;
import dev.rafthttp.cli.options.PeerTlsOptions;
import dev.rafthttp.cli.options.Values;
import dev.rafthttp.internal.util.TokenFile;
import dev.rafthttp.relay.RelayOptions;
import dev.rafthttp.relay.forwarding.PeerPaths;
import dev.rafthttp.relay.proxy.RelayMember;
import dev.rafthttp.relay.proxy.Topology;
import dev.rafthttp.tls.PeerTls;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** Checks the relay's options, each alone and all together, and reports every error. Used once. */
final class RelayChecks {
    private final RelayFlags flags;
    private final ValidationErrors errors;
    private final LogNames called;
    private final Set<String> names;
    private final Map<String, List<URI>> frontends;
    private final Map<String, URI> targets;
    private final Map<String, URI> uplinks;
    private final Map<String, MemberId> givenIds;

    /** @param called what members are called, once the relay runs */
    RelayChecks(RelayFlags flags, ValidationErrors errors, LogNames called) {
        this.flags = flags;
        this.errors = errors;
        this.called = called;
        this.names = flags.cluster.names();
        this.frontends = NamedValues.peerUrls(ClusterOptions.INITIAL_CLUSTER, flags.cluster.initialCluster, errors);
        this.targets = NamedValues.singlePeerUrls(RelayFlags.TARGETS, flags.peering.targets, errors);
        this.uplinks = NamedValues.singlePeerUrls(RelayFlags.UPLINKS, flags.peering.uplinks, errors);
        this.givenIds = NamedValues.parseSingle(
                RelayFlags.MEMBER_IDS, flags.cluster.memberIds, MemberId::parse, Values.ID, errors);
    }

    /** @throws dev.rafthttp.admin.config.ValidationException if there is any error */
    RelayOptions conclude() {
        if (names.isEmpty()) {
            errors.missing(ClusterOptions.INITIAL_CLUSTER, "NAME=" + HttpUrl.EXPECTED_OF_PEER + " of every member");
        } else {
            checkForm();
            checkNames();
        }
        Optional<URI> listenUplink = Values.peerUrl(RelayFlags.LISTEN_UPLINK, flags.peering.listenUplink, errors);
        Optional<URI> listenNode = flags.api.address(errors);
        Optional<TokenFile> token = flags.api.token(errors);
        Optional<PeerTls> nodeTls = flags.api.tls(listenNode, errors);
        checkPlaces(listenUplink, listenNode);
        boolean arePlain = PeerTlsOptions.areAllPlain(listeners(listenUplink));
        Optional<PeerTls> tls =
                flags.tls.check(listeners(listenUplink), !PeerTlsOptions.areAllPlain(nextHops()), called::of, errors);
        flags.tls.checkNextHops(nextHops(), arePlain, errors);
        Optional<URI> forwardProxy = flags.network.forwardProxy(errors);
        Optional<ClusterId> cluster = clusterId();
        PeerPaths paths = paths();
        Duration grace = flags.shutdown.check(errors);
        Optional<Path> stateDir = flags.state.check(errors);
        Optional<Path> snapshotDir = Values.path(Folders.SNAPSHOT_DIR, flags.state.snapshotDir, "a folder", errors);
        Limits limits = flags.limits
                .check(errors)
                .withTimeouts(flags.network.timeouts(errors))
                .withEncoding(flags.network.encoding(errors))
                .withSnapshotBytes(quota());
        Experiment experiment = flags.experiment.check(errors);
        Map<String, MemberId> ids = errors.isEmpty() ? ids() : Map.of();
        Optional<FaultScript> script = errors.isEmpty() ? script(ids) : Optional.empty();
        errors.throwIfAny();
        Optional<MemberId> local = Optional.ofNullable(flags.cluster.local).map(ids::get);
        Topology topology = new Topology(
                cluster.orElseGet(() -> ClusterIdentity.clusterId(ids.values())),
                local,
                listenUplink,
                tls,
                paths,
                arePlain,
                forwardProxy);
        return new RelayOptions(
                topology,
                members(ids, topology),
                listenNode.orElseThrow(),
                token,
                nodeTls,
                grace,
                stateDir.orElseGet(
                        () -> Folders.usual(local.<Object>map(id -> id).orElse(topology.cluster()), "relay")),
                snapshotDir,
                limits,
                script.isPresent() ? experiment.withFaults() : experiment,
                script);
    }

    private long quota() {
        String given = flags.limits.maxSnapshotDirBytes;
        return "0".equals(given)
                ? 0
                : LimitOptions.size(RelayFlags.MAX_SNAPSHOT_DIR_BYTES, given, Long.MAX_VALUE, errors);
    }

    private PeerPaths paths() {
        PeerPaths paths = PeerPaths.ETCD;
        String given = flags.peering.forwardPaths;
        for (String rule : given == null ? List.<String>of() : List.of(given.split(",", -1))) {
            paths = Values.parse(RelayFlags.FORWARD_PATHS, rule.strip(), paths::with, PeerPaths.EXPECTED, errors)
                    .orElse(paths);
        }
        return paths;
    }

    private void checkForm() {
        if (flags.cluster.local == null) {
            if (flags.peering.listenUplink != null || flags.peering.uplinks != null) {
                errors.missing(
                        RelayFlags.LOCAL,
                        "a name in " + ClusterOptions.INITIAL_CLUSTER + ", since there is "
                                + (flags.peering.uplinks == null ? RelayFlags.LISTEN_UPLINK : RelayFlags.UPLINKS));
            } else {
                require(RelayFlags.TARGETS, flags.peering.targets, names);
            }
            if (flags.limits.snapshotRate != null) {
                errors.add(
                        "--snapshot-rate",
                        flags.limits.snapshotRate,
                        "this option only with " + RelayFlags.LOCAL + ", because only uplinks are paced");
            }
            requireUplinks(NetworkOptions.COMPRESSION, flags.network.compression, "zstd");
            requireUplinks(NetworkOptions.CHECKSUMS, flags.network.checksums, "on");
            return;
        }
        if (!names.contains(flags.cluster.local)) {
            errors.add(RelayFlags.LOCAL, flags.cluster.local, "a name in " + ClusterOptions.INITIAL_CLUSTER);
            return;
        }
        if (flags.peering.listenUplink == null) {
            errors.missing(RelayFlags.LISTEN_UPLINK, HttpUrl.EXPECTED_OF_PEER + ", since there is " + RelayFlags.LOCAL);
        }
        require(RelayFlags.TARGETS, flags.peering.targets, Set.of(flags.cluster.local));
        List<String> others = new ArrayList<>(names);
        others.remove(flags.cluster.local);
        require(RelayFlags.UPLINKS, flags.peering.uplinks, others);
    }

    private void requireUplinks(String option, @Nullable String given, String value) {
        if (value.equals(given)) {
            errors.add(option, value, "this value only with " + RelayFlags.LOCAL + ", because it is for uplinks");
        }
    }

    private void require(String option, @Nullable String given, Iterable<String> required) {
        Set<String> there = NamedValues.names(given);
        for (String name : required) {
            if (!there.contains(name)) {
                errors.missing(option + " of " + name, name + "=" + HttpUrl.EXPECTED_OF_PEER);
            }
        }
    }

    private void checkNames() {
        Map.of(
                        RelayFlags.TARGETS, targets.keySet(),
                        RelayFlags.UPLINKS, uplinks.keySet(),
                        RelayFlags.MEMBER_IDS, givenIds.keySet())
                .forEach((option, given) -> {
                    for (String name : given) {
                        if (!names.contains(name)) {
                            errors.add(option, name, "names in " + ClusterOptions.INITIAL_CLUSTER);
                        }
                    }
                });
    }

    /** The URLs at which relays listen, by the option that gives them. */
    private Map<String, List<URI>> listeners(Optional<URI> listenUplink) {
        Map<String, List<URI>> urls = new LinkedHashMap<>();
        urls.put(
                ClusterOptions.INITIAL_CLUSTER,
                frontends.values().stream().flatMap(List::stream).toList());

        urls.put(RelayFlags.LISTEN_UPLINK, listenUplink.stream().toList());
        return urls;
    }

    /** The URLs that the relay dials, by the option that gives them. */
    private Map<String, List<URI>> nextHops() {
        Map<String, List<URI>> urls = new LinkedHashMap<>();
        urls.put(RelayFlags.TARGETS, List.copyOf(targets.values()));
        urls.put(RelayFlags.UPLINKS, List.copyOf(uplinks.values()));
        return urls;
    }

    /** Checks that no two URLs to listen on are the same, and that no member's target or uplink is the relay itself. */
    private void checkPlaces(Optional<URI> listenUplink, Optional<URI> listenNode) {
        Map<URI, String> taken = new LinkedHashMap<>();
        listenNode.ifPresent(url -> taken.put(url, ApiOptions.LISTEN_NODE));
        listenUplink.ifPresent(url -> take(taken, url, RelayFlags.LISTEN_UPLINK));
        frontends.forEach((name, urls) -> {
            if (!name.equals(flags.cluster.local)) {
                urls.forEach(url -> take(taken, url, ClusterOptions.INITIAL_CLUSTER));
            }
        });
        targets.forEach((name, url) -> notTaken(taken, url, RelayFlags.TARGETS, name));
        uplinks.forEach((name, url) -> notTaken(taken, url, RelayFlags.UPLINKS, name));
    }

    private void take(Map<URI, String> taken, URI url, String option) {
        String other = taken.putIfAbsent(url, option);
        if (other != null) {
            errors.add(option, url.toString(), "a URL that is not also in " + other + " or twice in this option");
        }
    }

    private void notTaken(Map<URI, String> taken, URI url, String option, String name) {
        taken.entrySet().stream()
                .filter(listener -> Places.reaches(url, listener.getKey()))
                .findFirst()
                .ifPresent(listener -> errors.add(
                        option,
                        name + "=" + url,
                        "a URL where the relay does not listen, as it does at " + listener.getKey() + " by "
                                + listener.getValue()));
    }

    private Optional<ClusterId> clusterId() {
        if (flags.cluster.clusterId == null) {
            if (!givenIds.isEmpty()) {
                errors.missing(RelayFlags.CLUSTER_ID, "the cluster's ID, since there is " + RelayFlags.MEMBER_IDS);
            }
            return Optional.empty();
        }
        return Values.clusterId(RelayFlags.CLUSTER_ID, flags.cluster.clusterId, errors);
    }

    private Map<String, MemberId> ids() {
        Map<String, MemberId> ids = new LinkedHashMap<>();
        frontends.forEach((name, urls) -> {
            MemberId given = givenIds.get(name);
            MemberId id = given == null ? ClusterIdentity.memberId(urls, flags.cluster.token) : given;
            if (ids.containsValue(id)) {
                errors.add(RelayFlags.MEMBER_IDS, name + "=" + id, "an ID that no other member has");
            }
            ids.put(name, id);
        });
        return ids;
    }

    private Optional<FaultScript> script(Map<String, MemberId> ids) {
        String expected = "a file with a script for faults";
        return Values.path(RelayFlags.FAULTS_SCRIPT, flags.experiment.faultsScript, expected, errors)
                .flatMap(file -> {
                    try {
                        return Optional.of(FaultScript.read(file, name -> Optional.ofNullable(ids.get(name))));
                    } catch (IOException | IllegalArgumentException e) {
                        errors.add(RelayFlags.FAULTS_SCRIPT, file.toString(), expected, String.valueOf(e.getMessage()));
                        return Optional.empty();
                    }
                });
    }

    private List<RelayMember> members(Map<String, MemberId> ids, Topology topology) {
        List<RelayMember> members = new ArrayList<>();
        ids.forEach((name, id) -> {
            URI nextHop = Objects.requireNonNull((topology.isDirect(id) ? targets : uplinks).get(name));
            members.add(new RelayMember(id, name, frontends.getOrDefault(name, List.of()), nextHop));
        });
        return members;
    }
}
