package dev.rafthttp.internal.server;

import dev.rafthttp.MemberId;
import dev.rafthttp.ServerVersion;
import dev.rafthttp.internal.config.TransportConfig;
import dev.rafthttp.internal.peer.PeerRegistry;
import dev.rafthttp.internal.peer.context.PeerEnvironment;
import dev.rafthttp.internal.protocol.Protocol;
import jakarta.servlet.http.HttpServletResponse;
import java.net.URI;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Serves etcd's non-Raft peer endpoints, like etcd's {@code NewPeerHandler}. An etcd leader keeps the cluster at
 * version 3.0 if a member does not serve {@code /version}. Thread-safe.
 */
final class MemberEndpoints {
    private final TransportConfig config;
    private final PeerEnvironment environment;
    private final PeerRegistry registry;

    private record Member(MemberId id, List<URI> urls) {}

    MemberEndpoints(PeerEnvironment environment, PeerRegistry registry) {
        this.config = environment.config();
        this.environment = environment;
        this.registry = registry;
    }

    /**
     * Serves {@code GET /raft/probing}: liveness and the current time, in the format of Go's {@code probing} library.
     */
    String probing(HttpServletResponse response) {
        // WIRE: etcd neither sends nor reads these headers.
        response.setHeader(Protocol.CLUSTER_ID, config.clusterId().toString());
        response.setHeader(Protocol.SERVER_FROM, config.memberId().toString());
        response.setHeader(
                Protocol.INCARNATION, environment.node().incarnation().toString());
        response.setContentType("application/json");
        // WIRE: Instant.toString() is RFC 3339 in UTC, which Go's time.Time can parse.
        return "{\"OK\":true,\"Now\":\"" + environment.scheduler().now() + "\"}\n";
    }

    /**
     * Serves {@code GET /version}. The transport does not know the actual cluster version, which is stored in the Raft
     * log. It reports the minimum supported peer version instead, because an etcd member will not join a cluster whose
     * version is newer than its own.
     */
    String version(HttpServletResponse response) {
        response.setContentType("application/json");
        // WIRE: "storage" is the version of etcd's database file. etcd also reports "unknown" until that file exists.
        return "{\"etcdserver\":\"" + environment.announcedVersion() + "\",\"etcdcluster\":\""
                + ServerVersion.MIN_CLUSTER + "\",\"storage\":\"unknown\"}";
    }

    /**
     * Serves {@code GET /members}, which lists the local member and its peers, sorted by ID. Remotes are omitted,
     * because they might not be cluster members.
     */
    String members(HttpServletResponse response) {
        response.setHeader(Protocol.CLUSTER_ID, config.clusterId().toString());
        response.setContentType("application/json");
        Stream<Member> peers = registry.all().stream()
                .filter(peer -> !peer.isRemote())
                .map(peer -> new Member(peer.id(), peer.urls().urls()));
        return Stream.concat(Stream.of(new Member(config.memberId(), registry.advertisedUrls())), peers)
                .sorted(Comparator.comparing(member -> member.id.value(), Long::compareUnsigned))
                .map(MemberEndpoints::json)
                .collect(Collectors.joining(",", "[", "]\n"));
    }

    private static String json(Member member) {
        // WIRE: the ID is decimal here, but hexadecimal in headers.
        return "{\"id\":" + Long.toUnsignedString(member.id.value()) + ",\"peerURLs\":"
                + member.urls.stream().map(url -> '"' + url.toString() + '"').collect(Collectors.joining(",", "[", "]"))
                + "}";
    }

    /** Serves {@code GET /downgrade/enabled}. Downgrades are not supported. */
    String downgradeEnabled(HttpServletResponse response) {
        response.setHeader(Protocol.CLUSTER_ID, config.clusterId().toString());
        response.setContentType("text/plain");
        return "false";
    }
}
