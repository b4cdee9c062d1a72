package dev.rafthttp.internal.server;

import static dev.rafthttp.internal.log.LogText.quoted;

import dev.rafthttp.ServerVersion;
import dev.rafthttp.internal.config.TransportConfig;
import dev.rafthttp.internal.peer.PeerRegistry;
import dev.rafthttp.internal.peer.context.PeerEnvironment;
import dev.rafthttp.internal.protocol.Protocol;
import dev.rafthttp.internal.protocol.RejectedException;
import dev.rafthttp.internal.protocol.RejectionReason;
import jakarta.servlet.http.HttpServletRequest;

/**
 * Checks that a request comes from a compatible member of this cluster. Corresponds to etcd's {@code
 * checkClusterCompatibilityFromHeader}. Thread-safe.
 */
final class ClusterGuard {
    private final PeerEnvironment environment;
    private final TransportConfig config;
    private final PeerRegistry registry;
    private final CertificateGuard certificates;

    ClusterGuard(PeerEnvironment environment, PeerRegistry registry, CertificateGuard certificates) {
        this.environment = environment;
        this.config = environment.config();
        this.registry = registry;
        this.certificates = certificates;
    }

    /**
     * Rejects a sender that is untrusted, belongs to another cluster, or has an incompatible version.
     *
     * @return the sender's version
     */
    ServerVersion check(HttpServletRequest request) throws RejectedException {
        if (!registry.isRunning()) {
            throw new RejectedException(RejectionReason.NOT_RUNNING, "transport is not running");
        }
        certificates.checkTrusted(request);
        ServerVersion peerVersion = version(request, Protocol.SERVER_VERSION);
        ServerVersion peerMinimum = version(request, Protocol.MIN_CLUSTER_VERSION);
        ServerVersion localVersion = environment.announcedVersion();
        if (peerVersion.isBefore(ServerVersion.MIN_CLUSTER)) {
            throw incompatible(
                    "peer version " + peerVersion + " is below the local minimum " + ServerVersion.MIN_CLUSTER);
        }
        if (localVersion.isBefore(peerMinimum)) {
            throw incompatible("local version " + localVersion + " is below the peer's minimum " + peerMinimum);
        }
        if (!RejectionReason.isFromMember(config.clusterId(), request::getHeader)) {
            throw new RejectedException(
                    RejectionReason.CLUSTER_ID_MISMATCH,
                    "cluster ID " + quoted(request.getHeader(Protocol.CLUSTER_ID)) + " does not match local cluster "
                            + config.clusterId());
        }
        return peerVersion;
    }

    private static ServerVersion version(HttpServletRequest request, String header) throws RejectedException {
        try {
            return ServerVersion.ofHeader(request.getHeader(header));
        } catch (IllegalArgumentException malformed) {
            // WIRE: etcd panics on a malformed version and drops the connection.
            throw incompatible(
                    "invalid " + header + " " + quoted(request.getHeader(header)) + ": expected major.minor.patch");
        }
    }

    private static RejectedException incompatible(String reason) {
        return new RejectedException(RejectionReason.INCOMPATIBLE_VERSION, reason);
    }
}
