package dev.rafthttp.relay.proxy;

import dev.rafthttp.MemberId;
import java.net.URI;
import java.util.List;

/**
 * A member of the cluster, as the relay sees it.
 *
 * @param id the member
 * @param name what users call it; its ID while nobody knows
 * @param frontends its advertised peer URLs, where the other members look for it. None while the relay cannot listen there
 * @param nextHop where the relay reaches it: the member's target, or the uplink of the relay beside it
 * @param learner whether the cluster lists it as a member that does not vote
 */
public record RelayMember(MemberId id, String name, List<URI> frontends, URI nextHop, boolean learner) {
    public RelayMember {
        frontends = List.copyOf(frontends);
    }

    /** A member that votes. */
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
