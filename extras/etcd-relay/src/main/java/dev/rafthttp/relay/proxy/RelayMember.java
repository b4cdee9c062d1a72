package dev.rafthttp.relay.proxy;

import dev.rafthttp.MemberId;
import java.net.URI;
import java.util.List;

/**
 * The routing information for a cluster member.
 *
 * @param id the member ID
 * @param name the member name, or its ID if the name is unknown
 * @param frontends the advertised peer URLs on which the relay listens; empty if it cannot bind any
 * @param nextHop the member's target, or the uplink of the member's relay
 * @param learner whether the cluster lists the member as non-voting
 */
public record RelayMember(MemberId id, String name, List<URI> frontends, URI nextHop, boolean learner) {
    public RelayMember {
        frontends = List.copyOf(frontends);
    }

    /** Creates a voting member. */
    public RelayMember(MemberId id, String name, List<URI> frontends, URI nextHop) {
        this(id, name, frontends, nextHop, false);
    }

    public boolean hasName() {
        return !name.equals(id.toString());
    }

    public RelayMember withFrontends(List<URI> urls) {
        return new RelayMember(id, name, urls, nextHop, learner);
    }

    public RelayMember withNextHop(URI url) {
        return new RelayMember(id, name, frontends, url, learner);
    }
}
