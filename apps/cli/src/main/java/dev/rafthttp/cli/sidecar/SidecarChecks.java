package dev.rafthttp.cli.sidecar;

import dev.rafthttp.Dialect;
import dev.rafthttp.MemberId;
import dev.rafthttp.PeerUrls;
import dev.rafthttp.ServerVersion;
import dev.rafthttp.UrlHost;
import dev.rafthttp.admin.config.Durations;
import dev.rafthttp.admin.config.Experiment;
import dev.rafthttp.admin.config.HttpUrl;
import dev.rafthttp.admin.config.Limits;
import dev.rafthttp.admin.config.Places;
import dev.rafthttp.admin.config.ValidationErrors;
import dev.rafthttp.admin.state.Folders;
import dev.rafthttp.cli.options.ApiOptions;
import dev.rafthttp.cli.options.LimitOptions;
import dev.rafthttp.cli.options.MemberOptions;
import dev.rafthttp.cli.options.Values;
import dev.rafthttp.sidecar.SidecarOptions;
import dev.rafthttp.sidecar.peers.NodePeer;
import dev.rafthttp.sidecar.snapshots.SourceDirectory;
import dev.rafthttp.sidecarclient.protocol.TokenFile;
import dev.rafthttp.sidecarclient.protocol.TrustedCa;
import dev.rafthttp.tls.PeerTls;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** Checks the sidecar's options, each alone and all together, and reports every error. Used once. */
public final class SidecarChecks {
    private final SidecarFlags flags;
    private final ValidationErrors errors;

    public SidecarChecks(SidecarFlags flags, ValidationErrors errors) {
        this.flags = flags;
        this.errors = errors;
    }

    /**
     * Makes the options of the sidecar.
     *
     * @throws dev.rafthttp.admin.config.ValidationException if there is any error
     */
    public SidecarOptions conclude() {
        Optional<Identity> identity = Identity.of(flags, errors);
        List<URI> own = identity.map(who -> who.members().getOrDefault(who.member(), List.of()))
                .orElse(List.of());
        List<URI> listenPeers = listenPeers(identity.isPresent(), own);
        Optional<Dialect> dialect = Values.parse(
                SidecarFlags.PEER_DIALECT, flags.peering.peerDialect, NodePeer::dialect, NodePeer.DIALECTS, errors);
        Optional<ServerVersion> version = Values.parse(
                SidecarFlags.SERVER_VERSION,
                flags.peering.serverVersion,
                ServerVersion::parse,
                "major.minor.patch, as in 3.6.0",
                errors);
        Optional<URI> listenNode = flags.api.address(errors);
        Optional<TokenFile> token = flags.api.token(errors);
        Optional<PeerTls> nodeTls = flags.api.tls(listenNode, errors);
        Optional<URI> callback = Values.parse(
                SidecarFlags.CALLBACK_URL,
                flags.api.callbackUrl,
                SidecarChecks::callback,
                "http(s)://HOST:PORT/PATH",
                errors);
        Optional<TrustedCa> callbackCa = callbackCa(callback);
        boolean unknownTypes = Values.bool(SidecarFlags.UNKNOWN_TYPES, flags.api.unknownTypes, errors)
                .orElse(false);
        checkPlaces(listenPeers, listenNode, callback);
        Optional<PeerTls> tls = flags.tls.check(
                Map.of(optionOfListenPeers(), listenPeers),
                identity.stream()
                        .flatMap(who -> who.members().values().stream())
                        .flatMap(List::stream)
                        .anyMatch(url -> url.getScheme().equals("https")),
                id -> identity.flatMap(who -> who.names().find(id)).orElseGet(id::toString),
                errors);
        Optional<Path> snapshots = Values.path(Folders.SNAPSHOT_DIR, flags.state.snapshotDir, "a directory", errors);
        Duration snapshotMaxAge = Durations.readAge(SidecarFlags.SNAPSHOT_MAX_AGE, flags.state.snapshotMaxAge, errors)
                .orElse(Duration.ofDays(1));
        Optional<Path> sources = Values.path(SourceDirectory.OPTION, flags.state.snapshotSourceDir, "a directory", errors);
        Optional<Path> state = flags.state.check(errors);
        Duration grace = flags.shutdown.check(errors);
        Limits limits = flags.limits
                .check(errors)
                .withTimeouts(flags.network.timeouts(errors))
                .withEncoding(flags.network.encoding(errors))
                .withSnapshotBytes(LimitOptions.size(
                        SidecarFlags.MAX_SNAPSHOT_DIR_BYTES, flags.limits.maxSnapshotDirBytes, Long.MAX_VALUE, errors));
        Optional<URI> forwardProxy = flags.network.forwardProxy(errors);
        Duration coalescing =
                Durations.readDelay(SidecarFlags.HEARTBEAT_COALESCING, flags.peering.heartbeatCoalescing, errors);
        Experiment experiment = flags.experiment.check(errors);
        errors.throwIfAny();
        Identity who = identity.orElseThrow();
        return new SidecarOptions(
                who.member(),
                who.cluster(),
                who.names(),
                own.isEmpty() ? listenPeers : own,
                listenPeers,
                peers(who, dialect.orElseThrow()),
                tls,
                forwardProxy,
                coalescing,
                dialect.orElseThrow(),
                version.orElseThrow(),
                listenNode.orElseThrow(),
                token,
                nodeTls,
                callback,
                callbackCa,
                unknownTypes,
                snapshots.orElseGet(() -> Folders.usual(who.member(), "snapshots")),
                snapshotMaxAge,
                sources,
                state.orElseGet(() -> Folders.usual(who.member(), "state")),
                grace,
                limits,
                experiment);
    }

    private static List<NodePeer> peers(Identity who, Dialect dialect) {
        List<NodePeer> peers = new ArrayList<>();
        for (Map.Entry<MemberId, List<URI>> each : who.members().entrySet()) {
            if (!each.getKey().equals(who.member())) {
                peers.add(new NodePeer(each.getKey(), each.getValue(), dialect));
            }
        }
        return peers;
    }

    private List<URI> listenPeers(boolean isKnown, List<URI> own) {
        if (flags.peering.listenPeerUrls == null) {
            if (own.isEmpty() && isKnown) {
                errors.missing(
                        SidecarFlags.LISTEN_PEER_URLS,
                        HttpUrl.EXPECTED_OF_PEER + ", or this member's own URLs in " + SidecarFlags.PEER);
            }
            return own;
        }
        List<URI> urls = new ArrayList<>();
        for (String text : flags.peering.listenPeerUrls.split(",", -1)) {
            Values.peerUrl(SidecarFlags.LISTEN_PEER_URLS, text.strip(), errors).ifPresent(urls::add);
        }
        return urls;
    }

    private String optionOfListenPeers() {
        if (flags.peering.listenPeerUrls != null) {
            return SidecarFlags.LISTEN_PEER_URLS;
        }
        return flags.member.initialCluster == null ? SidecarFlags.PEER : MemberOptions.INITIAL_CLUSTER;
    }

    private Optional<TrustedCa> callbackCa(Optional<URI> callback) {
        String file = flags.api.nodeTrustedCaFile;
        if (file != null
                && callback.filter(url -> "https".equals(url.getScheme())).isEmpty()) {
            errors.add(
                    SidecarFlags.NODE_TRUSTED_CA_FILE,
                    file,
                    "nothing, or else " + SidecarFlags.CALLBACK_URL + " https://…");
            return Optional.empty();
        }
        return Values.trustedCa(SidecarFlags.NODE_TRUSTED_CA_FILE, file, errors);
    }

    private static URI callback(String text) {
        URI url = PeerUrls.withLowerCaseScheme(URI.create(text));
        if (!"http".equals(url.getScheme()) && !"https".equals(url.getScheme()) || url.getUserInfo() != null) {
            throw new IllegalArgumentException(text);
        }
        UrlHost.of(url);
        return url;
    }

    /** Checks that no two URLs to listen on are the same, and that messages are not posted to the sidecar itself. */
    private void checkPlaces(List<URI> listenPeers, Optional<URI> listenNode, Optional<URI> callback) {
        Map<String, String> taken = new LinkedHashMap<>();
        listenNode.ifPresent(url -> taken.put(place(url), ApiOptions.LISTEN_NODE));
        for (URI url : listenPeers) {
            String other = taken.putIfAbsent(place(url), SidecarFlags.LISTEN_PEER_URLS);
            if (other != null) {
                errors.add(
                        SidecarFlags.LISTEN_PEER_URLS,
                        url.toString(),
                        "a URL that is not also in " + other + " or twice in this option");
            }
        }
        Map<URI, String> listeners = new LinkedHashMap<>();
        listenNode.ifPresent(url -> listeners.put(url, ApiOptions.LISTEN_NODE));
        listenPeers.forEach(url -> listeners.put(url, SidecarFlags.LISTEN_PEER_URLS));
        callback.ifPresent(url -> listeners.entrySet().stream()
                .filter(listener -> Places.reaches(url, listener.getKey()))
                .findFirst()
                .ifPresent(listener -> errors.add(
                        SidecarFlags.CALLBACK_URL,
                        url.toString(),
                        "a URL where the sidecar does not listen, as it does by " + listener.getValue())));
    }

    /** The host and port without the scheme, or the path of a Unix socket. */
    private static String place(URI url) {
        return url.getAuthority() == null ? url.toString() : url.getAuthority();
    }
}
