package dev.rafthttp.relay;

import dev.rafthttp.MemberId;
import dev.rafthttp.relay.proxy.RelayMember;
import java.net.URI;
import java.util.List;

/**
 * A cluster member that this relay cannot route without operator action.
 *
 * @param peerUrls the member's advertised peer URLs
 * @param reason a human-readable cause
 */
record Unrouted(MemberId id, String name, List<URI> peerUrls, String reason) {
    /** The remedy for a member that has founded a cluster instead of joining one. */
    static final String REJOIN =
            "stop etcd, delete its data directory, and start it with --initial-cluster-state existing";

    /** Explains why a member's target has the ID of the member that it was meant to replace. */
    static String reasonForPredecessor(RelayMember member, MemberId predecessor) {
        return "etcd at target " + member.nextHop() + " has the ID of the member that it replaces (" + predecessor
                + "), so it was started as a new cluster or on old data; " + REJOIN;
    }

    /** Describes a member whose target is occupied by another member. */
    static Unrouted misrouted(RelayMember member) {
        return new Unrouted(
                member.id(),
                member.name(),
                member.frontends(),
                "a different member is listening on target " + member.nextHop() + "; correct the target with PUT "
                        + MembersApi.PATH + "/" + member.id());
    }

    /** Describes a sender that does not appear in any member list. */
    static Unrouted unlisted(MemberId sender) {
        return new Unrouted(
                sender,
                sender.toString(),
                List.of(),
                "member is unknown to all reachable relays; add its relay to --uplinks, or use PUT " + MembersApi.PATH
                        + "/" + sender);
    }
}
