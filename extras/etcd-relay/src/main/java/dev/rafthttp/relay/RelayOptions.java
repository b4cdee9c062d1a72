package dev.rafthttp.relay;

import dev.rafthttp.admin.config.ApiSettings;
import dev.rafthttp.admin.config.Storage;
import dev.rafthttp.admin.config.TransportSettings;
import dev.rafthttp.relay.discovery.DiscoveryOptions;
import dev.rafthttp.relay.discovery.MemberList;
import dev.rafthttp.relay.proxy.RelayMember;
import dev.rafthttp.relay.proxy.Topology;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/**
 * The relay configuration.
 *
 * @param members the initial members, in {@code --initial-cluster} order
 * @param discovery the discovery settings, or empty if members change only through the API
 * @param firstList the member list to use until a target responds; see {@link Identity}
 * @param shutdownGrace the maximum duration of a graceful shutdown
 */
public record RelayOptions(
        Topology topology,
        List<RelayMember> members,
        Optional<DiscoveryOptions> discovery,
        Optional<MemberList> firstList,
        ApiSettings api,
        Duration shutdownGrace,
        Storage storage,
        TransportSettings transport) {

    /** Creates options with discovery disabled. */
    public RelayOptions(
            Topology topology,
            List<RelayMember> members,
            ApiSettings api,
            Duration shutdownGrace,
            Path stateDir,
            TransportSettings transport) {
        this(
                topology,
                members,
                Optional.empty(),
                Optional.empty(),
                api,
                shutdownGrace,
                Storage.in(stateDir),
                transport);
    }

    RelayOptions withTopology(Topology other) {
        return new RelayOptions(other, members, discovery, firstList, api, shutdownGrace, storage, transport);
    }
}
