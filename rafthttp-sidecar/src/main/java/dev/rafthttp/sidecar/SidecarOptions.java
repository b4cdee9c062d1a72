package dev.rafthttp.sidecar;

import dev.rafthttp.ClusterId;
import dev.rafthttp.Dialect;
import dev.rafthttp.MemberId;
import dev.rafthttp.ServerVersion;
import dev.rafthttp.admin.config.ApiSettings;
import dev.rafthttp.admin.config.TransportSettings;
import dev.rafthttp.sidecar.peers.NodePeer;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;

/**
 * Sidecar settings.
 *
 * @param snapshotDir the directory for snapshot data in transit, in both directions
 * @param snapshotQuota the size limit of that directory in bytes
 * @param grace the shutdown grace period
 */
public record SidecarOptions(
        Cluster cluster,
        TransportSettings transport,
        ApiSettings api,
        Path snapshotDir,
        long snapshotQuota,
        Duration grace) {
    /**
     * The initial cluster configuration.
     *
     * @param peers all other members
     * @param names the display names, until the node states others
     * @param dialect the default dialect for added peers
     * @param version the etcd version that this member announces
     */
    public record Cluster(
            ClusterId id,
            Self self,
            List<NodePeer> peers,
            Map<MemberId, String> names,
            Dialect dialect,
            ServerVersion version) {}

    /**
     * The local member.
     *
     * @param listen the URLs on which it listens for peers
     * @param advertised the URLs that peers use to reach it
     */
    public record Self(MemberId id, List<URI> listen, List<URI> advertised) {}

    public MemberId member() {
        return cluster.self().id();
    }

    public SidecarOptions withTransport(TransportSettings other) {
        return new SidecarOptions(cluster, other, api, snapshotDir, snapshotQuota, grace);
    }

    public SidecarOptions withSnapshotDir(Path directory, long quota) {
        return new SidecarOptions(cluster, transport, api, directory, quota, grace);
    }

    public SidecarOptions withGrace(Duration other) {
        return new SidecarOptions(cluster, transport, api, snapshotDir, snapshotQuota, other);
    }
}
