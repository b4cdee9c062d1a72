package dev.rafthttp.sidecar;

import dev.rafthttp.ClusterId;
import dev.rafthttp.Dialect;
import dev.rafthttp.MemberId;
import dev.rafthttp.ServerVersion;
import dev.rafthttp.admin.config.Experiment;
import dev.rafthttp.admin.config.Limits;
import dev.rafthttp.sidecar.messages.MemberNames;
import dev.rafthttp.sidecar.peers.NodePeer;
import dev.rafthttp.sidecarclient.protocol.TokenFile;
import dev.rafthttp.sidecarclient.protocol.TrustedCa;
import dev.rafthttp.tls.PeerTls;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/**
 * The options of a sidecar, validated.
 *
 * @param member the ID of this member
 * @param names the names that people give to members, including this one
 * @param advertised the URLs that this member tells its peers to use
 * @param listenPeers the URLs that it listens on for peers
 * @param peers all other members
 * @param tls TLS between members, only for dialling if all of listenPeers are http; empty if it is not used
 * @param forwardProxy through which peers are reached; empty if there is none
 * @param heartbeatCoalescing how long the heartbeat of a group may wait for those of others
 * @param dialect the dialect of peers that are added without one
 * @param version the etcd version that this member announces
 * @param listenNode the URL that the node uses to reach the sidecar
 * @param token the token that the node must send; empty if it needs none
 * @param nodeTls TLS with the node; empty if it is not used
 * @param callback the URL to which received messages are posted; empty if the node reads them
 * @param callbackCa the CA that must have issued the certificate of an https callback; empty for the CAs that the JVM
 *     trusts
 * @param unknownTypes whether the node gets messages whose type has an unknown number
 * @param snapshotDir the directory for received snapshot data
 * @param snapshotMaxAge after which received snapshot data is deleted, if the node has not done so
 * @param snapshotSourceDir the directory whose files the node may name as snapshot data; empty if there is none
 * @param stateDir the directory for peers that were changed at run time
 * @param grace how long the sidecar may take to stop
 * @param limits what messages and senders may take
 * @param experiment what the sidecar does for experiments
 */
public record SidecarOptions(
        MemberId member,
        ClusterId cluster,
        MemberNames names,
        List<URI> advertised,
        List<URI> listenPeers,
        List<NodePeer> peers,
        Optional<PeerTls> tls,
        Optional<URI> forwardProxy,
        Duration heartbeatCoalescing,
        Dialect dialect,
        ServerVersion version,
        URI listenNode,
        Optional<TokenFile> token,
        Optional<PeerTls> nodeTls,
        Optional<URI> callback,
        Optional<TrustedCa> callbackCa,
        boolean unknownTypes,
        Path snapshotDir,
        Duration snapshotMaxAge,
        Optional<Path> snapshotSourceDir,
        Path stateDir,
        Duration grace,
        Limits limits,
        Experiment experiment) {

    /** The same options, except for the directories, which are in the given one, and the time to stop. */
    public SidecarOptions in(Path folder, Duration otherGrace) {
        return new SidecarOptions(
                member,
                cluster,
                names,
                advertised,
                listenPeers,
                peers,
                tls,
                forwardProxy,
                heartbeatCoalescing,
                dialect,
                version,
                listenNode,
                token,
                nodeTls,
                callback,
                callbackCa,
                unknownTypes,
                folder.resolve("snapshots"),
                snapshotMaxAge,
                snapshotSourceDir,
                folder.resolve("state"),
                otherGrace,
                limits,
                experiment);
    }
}
