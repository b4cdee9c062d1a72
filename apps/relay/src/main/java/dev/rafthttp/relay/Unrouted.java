package dev.rafthttp.relay;

import dev.rafthttp.MemberId;
import dev.rafthttp.relay.proxy.RelayMember;
import java.net.URI;
import java.util.List;

/**
 * A member of the cluster whose messages cannot pass this relay until somebody acts.
 *
 * @param peerUrls where the cluster looks for it
 * @param reason the cause, for the operator
 */
record Unrouted(MemberId id, String name, List<URI> peerUrls, String reason) {
    /** Describes a member at whose target another member listens. */
    static Unrouted misrouted(RelayMember member) {
        return new Unrouted(
                member.id(),
                member.name(),
                member.frontends(),
                "another member listens at its target " + member.nextHop() + "; set its target with PUT "
                        + MembersApi.PATH + "/" + member.id());
    }

    /** Describes a sender that no member list contains. */
    static Unrouted unlisted(MemberId sender) {
        return new Unrouted(
                sender,
                sender.toString(),
                List.of(),
                "it connects to this relay, but no reachable relay has a route to it; add its relay to --uplinks, or use PUT "
                        + MembersApi.PATH + "/" + sender);
    }
}
