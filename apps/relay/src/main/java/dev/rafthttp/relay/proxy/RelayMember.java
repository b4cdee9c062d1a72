package dev.rafthttp.relay.proxy;

import dev.rafthttp.MemberId;
import java.net.URI;
import java.util.List;

/**
 * A member of the cluster, as the relay sees it.
 *
 * @param id the member
 * @param name what users call it
 * @param frontends its advertised peer URLs, where the other members look for it; 1 or more
 * @param nextHop where the relay reaches it: the member's target, or the uplink of the relay beside it
 */
public record RelayMember(MemberId id, String name, List<URI> frontends, URI nextHop) {
    public RelayMember {
        frontends = List.copyOf(frontends);
    }
}
