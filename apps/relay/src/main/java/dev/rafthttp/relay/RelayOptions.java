package dev.rafthttp.relay;

import dev.rafthttp.admin.config.Experiment;
import dev.rafthttp.admin.config.Limits;
import dev.rafthttp.relay.discovery.DiscoveryOptions;
import dev.rafthttp.relay.discovery.MemberList;
import dev.rafthttp.relay.proxy.RelayMember;
import dev.rafthttp.relay.proxy.Topology;
import dev.rafthttp.sidecarclient.protocol.TokenFile;
import dev.rafthttp.tls.PeerTls;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/**
 * The options of a relay, validated.
 *
 * @param members the members, in the order of {@code --initial-cluster}
 * @param discovery how it follows its cluster; empty if only the API changes the members
 * @param firstList the members by which it goes until a target responds; see {@link Identity}
 * @param listenNode the URL on which the HTTP API listens
 * @param token the token that requests to the API must have; empty if they need none
 * @param nodeTls TLS of the API; empty if it is not used
 * @param shutdownGrace how long the relay may take to stop
 * @param stateDir the directory for members that were added and removed at run time
 * @param snapshotDir the directory for the uploads of other relays; empty: {@code snapshots} in the former
 * @param limits what messages and senders may take
 * @param experiment what the relay does for experiments
 */
public record RelayOptions(
        Topology topology,
        List<RelayMember> members,
        Optional<DiscoveryOptions> discovery,
        Optional<MemberList> firstList,
        URI listenNode,
        Optional<TokenFile> token,
        Optional<PeerTls> nodeTls,
        Duration shutdownGrace,
        Path stateDir,
        Optional<Path> snapshotDir,
        Limits limits,
        Experiment experiment) {
    /** Options with fixed members, and the usual directory for uploads. */
    public RelayOptions(
            Topology topology,
            List<RelayMember> members,
            URI listenNode,
            Optional<TokenFile> token,
            Optional<PeerTls> nodeTls,
            Duration shutdownGrace,
            Path stateDir,
            Limits limits,
            Experiment experiment) {
        this(
                topology,
                members,
                Optional.empty(),
                Optional.empty(),
                listenNode,
                token,
                nodeTls,
                shutdownGrace,
                stateDir,
                Optional.empty(),
                limits,
                experiment);
    }
}
