package dev.rafthttp.cli.relay;

import dev.rafthttp.ClusterId;
import dev.rafthttp.ClusterIdentity;
import dev.rafthttp.MemberId;
import dev.rafthttp.admin.config.Experiment;
import dev.rafthttp.admin.config.HttpUrl;
import dev.rafthttp.admin.config.Limits;
import dev.rafthttp.admin.config.LogNames;
import dev.rafthttp.admin.config.Places;
import dev.rafthttp.admin.config.ValidationErrors;
import dev.rafthttp.admin.state.Folders;
import dev.rafthttp.cli.options.ApiOptions;
import dev.rafthttp.cli.options.ClusterOptions;
import dev.rafthttp.cli.options.LimitOptions;
import dev.rafthttp.cli.options.NamedValues;
import dev.rafthttp.cli.options.NetworkOptions;
import dev.rafthttp.cli.options.PeerTlsOptions;
import dev.rafthttp.cli.options.Values;
import dev.rafthttp.relay.Identity;
import dev.rafthttp.relay.IdentityLookup;
import dev.rafthttp.relay.RelayOptions;
import dev.rafthttp.relay.discovery.DiscoveryOptions;
import dev.rafthttp.relay.discovery.MemberList;
import dev.rafthttp.relay.forwarding.PeerPaths;
import dev.rafthttp.relay.proxy.RelayMember;
import dev.rafthttp.relay.proxy.Topology;
import dev.rafthttp.sidecarclient.protocol.TokenFile;
import dev.rafthttp.tls.PeerTls;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.function.Function;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Checks the relay's options, each alone and all together, and reports every error. Used once. */
final class RelayChecks {
    private static final Pattern ANY_ADDRESS = Pattern.compile("0\\.0\\.0\\.0|\\[[0:]+]");

    private final RelayFlags flags;
    private final ValidationErrors errors;
    private final LogNames called;
    private final Set<String> names;
    private final Map<String, List<URI>> frontends;
    private final Map<String, List<URI>> targets;
    private final OptionalInt portOffset;
    private final Map<String, URI> uplinks;
    private final Map<String, MemberId> givenIds;

    /** @param called what members are called, once the relay runs */
    RelayChecks(RelayFlags flags, ValidationErrors errors, LogNames called) {
        this.flags = flags;
        this.errors = errors;
        this.called = called;
        this.names = flags.cluster.names();
        this.frontends = NamedValues.peerUrls(ClusterOptions.INITIAL_CLUSTER, flags.cluster.initialCluster, errors);
        this.targets = NamedValues.peerUrls(RelayFlags.TARGETS, flags.peering.targets, errors);
        this.portOffset = portOffset(flags.peering.targetPortOffset, errors);
        this.uplinks = NamedValues.singlePeerUrls(RelayFlags.UPLINKS, flags.peering.uplinks, errors);
        this.givenIds = NamedValues.parseSingle(
                RelayFlags.MEMBER_IDS, flags.cluster.memberIds, MemberId::parse, Values.ID, errors);
    }

    /**
     * The valid options.
     *
     * @param derived the identity that follows from {@code --initial-cluster}; empty if it has to be looked up
     * @param options completes the options with an identity
     */
    record Checked(
            Optional<Identity> derived,
            IdentityLookup lookup,
            Duration grace,
            Function<Identity, RelayOptions> options) {}

    /** Reads {@code --target-port-offset}. */
    static OptionalInt portOffset(@Nullable String given, ValidationErrors errors) {
        if (given == null) {
            return OptionalInt.empty();
        }
        int offset = given.matches("[+-]?\\d{1,5}") ? Integer.parseInt(given) : 0;
        if (offset == 0 || Math.abs(offset) >= DiscoveryOptions.MAX_PORT) {
            int most = DiscoveryOptions.MAX_PORT - 1;
            errors.add(RelayFlags.TARGET_PORT_OFFSET, given, "a number from -" + most + " to " + most + ", and not 0");
            return OptionalInt.empty();
        }
        return OptionalInt.of(offset);
    }

    /** @throws dev.rafthttp.admin.config.ValidationException if there is any error */
    Checked conclude() {
        boolean follows = Values.bool(RelayFlags.FOLLOW_MEMBERS, flags.cluster.followMembers, errors)
                .orElse(true);
        checkForm();
        if (names.isEmpty()) {
            checkWaysToLearn(follows);
        } else {
            checkWaysToMembers();
            checkNames();
        }
        Optional<URI> listenUplink = Values.peerUrl(RelayFlags.LISTEN_UPLINK, flags.peering.listenUplink, errors);
        Optional<URI> listenNode = flags.api.address(errors);
        Optional<TokenFile> token = flags.api.token(errors);
        Optional<PeerTls> nodeTls = flags.api.tls(listenNode, errors);
        checkPlaces(listenUplink, listenNode);
        // Without a URL of its own to go by, the frontends have the scheme of the targets.
        Map<String, List<URI>> listeners =
                names.isEmpty() && listenUplink.isEmpty() ? nextHops() : listeners(listenUplink);
        boolean arePlain = PeerTlsOptions.areAllPlain(listeners);
        Optional<PeerTls> tls = flags.tls.check(listeners, !PeerTlsOptions.areAllPlain(nextHops()), called::of, errors);
        if (!listeners.containsKey(RelayFlags.TARGETS)) {
            flags.tls.checkNextHops(nextHops(), arePlain, errors);
        }
        Optional<URI> forwardProxy = flags.network.forwardProxy(errors);
        Optional<ClusterId> cluster = clusterId();
        PeerPaths paths = paths();
        Duration grace = flags.shutdown.check(errors);
        Optional<Path> stateDir = flags.state.check(errors);
        Optional<Path> snapshotDir = Values.path(Folders.SNAPSHOT_DIR, flags.state.snapshotDir, "a directory", errors);
        Limits limits = flags.limits
                .check(errors)
                .withTimeouts(flags.network.timeouts(errors))
                .withEncoding(flags.network.encoding(errors))
                .withSnapshotBytes(quota());
        Experiment experiment = flags.experiment.check(errors);
        Map<String, MemberId> ids = errors.isEmpty() ? ids() : Map.of();
        errors.throwIfAny();
        Optional<String> local = Optional.ofNullable(flags.cluster.local);
        Optional<Identity> derived = Optional.of(ids)
                .filter(any -> !names.isEmpty())
                .map(all -> new Identity(
                        cluster.orElseGet(() -> ClusterIdentity.clusterId(all.values())),
                        local.map(all::get),
                        members(all),
                        Optional.empty()));
        Object owner = derived.map(known -> known.local().<Object>map(id -> id).orElse(known.cluster()))
                .orElse(local.orElse("cluster"));
        Path folder = stateDir.orElseGet(() -> Folders.usual(owner, "relay"));
        DiscoveryOptions discovery =
                new DiscoveryOptions(frontends, targets, portOffset, uplinks, DiscoveryOptions.INTERVAL);
        return new Checked(
                derived,
                new IdentityLookup(discovery, local, cluster, tls, forwardProxy, folder),
                grace,
                identity -> new RelayOptions(
                        new Topology(
                                identity.cluster(), identity.local(), listenUplink, tls, paths, arePlain, forwardProxy),
                        identity.members(),
                        Optional.of(discovery).filter(any -> follows),
                        identity.list(),
                        listenNode.orElseThrow(),
                        token,
                        nodeTls,
                        grace,
                        folder,
                        snapshotDir,
                        limits,
                        experiment));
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
            optionOfUplinks()
                    .ifPresent(option -> errors.missing(
                            RelayFlags.LOCAL,
                            (names.isEmpty() ? "the name of a member" : "a name in " + ClusterOptions.INITIAL_CLUSTER)
                                    + ", since there is " + option));
            if (flags.limits.snapshotRate != null) {
                errors.add(
                        "--snapshot-rate",
                        flags.limits.snapshotRate,
                        "this option only with " + RelayFlags.LOCAL + ", because only uplinks are paced");
            }
            requireUplinks(NetworkOptions.COMPRESSION, flags.network.compression, "zstd");
            requireUplinks(NetworkOptions.CHECKSUMS, flags.network.checksums, "on");
        } else if (!names.isEmpty() && !names.contains(flags.cluster.local)) {
            errors.add(RelayFlags.LOCAL, flags.cluster.local, "a name in " + ClusterOptions.INITIAL_CLUSTER);
        } else if (names.isEmpty() && MemberList.name(flags.cluster.local).isEmpty()) {
            errors.add(RelayFlags.LOCAL, flags.cluster.local, "the name or ID of a member");
        } else if (flags.peering.listenUplink == null) {
            errors.missing(RelayFlags.LISTEN_UPLINK, HttpUrl.EXPECTED_OF_PEER + ", since there is " + RelayFlags.LOCAL);
        }
    }

    /** The first option given that only a relay beside a member takes. */
    private Optional<String> optionOfUplinks() {
        return Stream.of(
                        flags.peering.uplinks == null ? null : RelayFlags.UPLINKS,
                        flags.peering.listenUplink == null ? null : RelayFlags.LISTEN_UPLINK)
                .flatMap(Stream::ofNullable)
                .findFirst();
    }

    /** With {@code --initial-cluster}, the options give the way to each of its members. */
    private void checkWaysToMembers() {
        String local = flags.cluster.local;
        if (local == null && optionOfUplinks().isEmpty()) {
            requireTargets(names);
        } else if (local != null && names.contains(local)) {
            requireTargets(Set.of(local));
            List<String> others = new ArrayList<>(names);
            others.remove(local);
            require(RelayFlags.UPLINKS, flags.peering.uplinks, others);
        }
    }

    private void requireTargets(Set<String> direct) {
        if (flags.peering.targetPortOffset == null) {
            require(RelayFlags.TARGETS, flags.peering.targets, direct);
        }
        for (String name : direct) {
            if (portOffset.isPresent()
                    && frontends.containsKey(name)
                    && targetOf(name).isEmpty()) {
                errors.add(
                        RelayFlags.TARGET_PORT_OFFSET,
                        String.valueOf(flags.peering.targetPortOffset),
                        "one that gives " + frontends.get(name) + " a port from 1 to " + DiscoveryOptions.MAX_PORT);
            }
        }
    }

    /** Where a member of {@code --initial-cluster} listens at first. */
    private Optional<URI> targetOf(String name) {
        Stream<URI> byRule = portOffset.stream()
                .boxed()
                .flatMap(offset -> frontends.getOrDefault(name, List.of()).stream()
                        .flatMap(url -> DiscoveryOptions.shifted(url, offset).stream()));
        return Stream.concat(targets.getOrDefault(name, List.of()).stream(), byRule)
                .findFirst();
    }

    /** Without {@code --initial-cluster}, the relay needs somebody to ask. */
    private void checkWaysToLearn(boolean follows) {
        Stream.of(
                        follows ? null : RelayFlags.FOLLOW_MEMBERS + "=false",
                        flags.cluster.memberIds == null ? null : RelayFlags.MEMBER_IDS)
                .flatMap(Stream::ofNullable)
                .forEach(option -> errors.missing(
                        ClusterOptions.INITIAL_CLUSTER,
                        "NAME=" + HttpUrl.EXPECTED_OF_PEER + " of every member, since there is " + option));
        String local = flags.cluster.local;
        Set<String> given = NamedValues.names(flags.peering.targets);
        if (local == null && given.isEmpty()) {
            errors.missing(
                    RelayFlags.TARGETS,
                    "NAME=" + HttpUrl.EXPECTED_OF_PEER + " of a running member, or " + ClusterOptions.INITIAL_CLUSTER
                            + " for a new cluster");
        } else if (local != null) {
            if (flags.peering.uplinks == null || flags.peering.targetPortOffset == null) {
                require(RelayFlags.TARGETS, flags.peering.targets, Set.of(local));
            }
            given.stream()
                    .filter(name -> !name.equals(local))
                    .forEach(name ->
                            errors.add(RelayFlags.TARGETS, name, "only " + local + ", as in " + RelayFlags.LOCAL));
        }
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
        urls.put(
                RelayFlags.TARGETS,
                targets.values().stream().flatMap(List::stream).toList());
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
        targets.forEach((name, urls) -> urls.forEach(url -> notTaken(taken, url, RelayFlags.TARGETS, name)));
        frontends.keySet().stream()
                .filter(name -> !targets.containsKey(name) && isDirect(name))
                .forEach(name ->
                        targetOf(name).ifPresent(url -> notTaken(taken, url, RelayFlags.TARGET_PORT_OFFSET, name)));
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

    private boolean isDirect(String name) {
        return flags.cluster.local == null || flags.cluster.local.equals(name);
    }

    private List<RelayMember> members(Map<String, MemberId> ids) {
        List<RelayMember> members = new ArrayList<>();
        ids.forEach((name, id) -> {
            URI nextHop = isDirect(name) ? targetOf(name).orElseThrow() : Objects.requireNonNull(uplinks.get(name));
            members.add(new RelayMember(id, name, frontends.getOrDefault(name, List.of()), nextHop));
        });
        return members;
    }
}
