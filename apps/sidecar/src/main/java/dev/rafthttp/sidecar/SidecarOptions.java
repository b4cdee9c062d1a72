package dev.rafthttp.sidecar;

import dev.rafthttp.ClusterId;
import dev.rafthttp.Dialect;
import dev.rafthttp.MemberId;
import dev.rafthttp.ServerVersion;
import dev.rafthttp.admin.config.ApiSettings;
import dev.rafthttp.admin.config.Experiment;
import dev.rafthttp.admin.config.Storage;
import dev.rafthttp.admin.config.TransportSettings;
import dev.rafthttp.sidecar.messages.MemberNames;
import dev.rafthttp.sidecar.peers.NodePeer;
import dev.rafthttp.sidecarclient.internal.TrustedCa;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/**
 * Sidecar settings.
 *
 * @param callback the endpoint to which received messages are posted; empty if the node reads them
 * @param snapshotSourceDir the directory from which the node may send snapshot files; empty to disallow sending files
 * @param grace the shutdown grace period
 */
public record SidecarOptions(
        Cluster cluster,
        TransportSettings transport,
        ApiSettings api,
        Optional<Callback> callback,
        Storage storage,
        Optional<Path> snapshotSourceDir,
        Duration grace,
        Experiment experiment) {

    /**
     * The initial cluster configuration.
     *
     * @param peers all other members
     * @param dialect the default dialect for added peers
     * @param version the etcd version that this member announces
     */
    public record Cluster(
            ClusterId id, Self self, List<NodePeer> peers, MemberNames names, Dialect dialect, ServerVersion version) {}

    /**
     * The local member.
     *
     * @param listen the URLs on which it listens for peers
     * @param advertised the URLs that peers use to reach it
     */
    public record Self(MemberId id, List<URI> listen, List<URI> advertised) {}

    /**
     * The endpoint to which the sidecar posts received messages for the node.
     *
     * @param trustedCa the CA used to verify the server certificate of an https URL, or empty to use the JVM's trust
     *     store
     */
    public record Callback(URI url, Optional<TrustedCa> trustedCa) {}

    public MemberId member() {
        return cluster.self().id();
    }

    public SidecarOptions withTransport(TransportSettings other) {
        return new SidecarOptions(cluster, other, api, callback, storage, snapshotSourceDir, grace, experiment);
    }

    public SidecarOptions withStorage(Storage other) {
        return new SidecarOptions(cluster, transport, api, callback, other, snapshotSourceDir, grace, experiment);
    }

    public SidecarOptions withGrace(Duration other) {
        return new SidecarOptions(cluster, transport, api, callback, storage, snapshotSourceDir, other, experiment);
    }
}
