package dev.rafthttp.admin.nemesis;

import dev.rafthttp.MemberId;
import dev.rafthttp.admin.nemesis.ClusterView.Leader;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Predicate;

/** Decides from which members a run may demand something. Confined to the run's thread. */
final class Roster {
    /** Several times as long as a client needs to reopen its session, or a leader between two heartbeats. */
    private static final Duration MAX_ABSENCE = Duration.ofSeconds(10);

    private final ClusterView view;
    private final Nodes nodes;
    private final Membership membership;
    private final Map<MemberId, String> names;
    private final Duration maxAbsence;

    /** What the nodes have told their transports about the membership. */
    record Membership(Function<MemberId, Set<MemberId>> peersOf, Predicate<MemberId> isVoter) {}

    /** @param timeout the run's timeout, within which an absent member must have been noticed */
    Roster(ClusterView view, Nodes nodes, Membership membership, Map<MemberId, String> names, Duration timeout) {
        this.view = view;
        this.nodes = nodes;
        this.membership = membership;
        this.names = names;
        this.maxAbsence = Collections.min(List.of(MAX_ABSENCE, timeout.dividedBy(2)));
    }

    String name(MemberId member) {
        return names.getOrDefault(member, member.toString());
    }

    String describe(Leader leader) {
        return "leader " + name(leader.id()) + " (term " + leader.term() + ")";
    }

    /**
     * Returns the other members of a leader's group, in ID order. A member has left the group once the leader's
     * transport has removed it, or nobody exchanges messages with it any more.
     */
    List<MemberId> peersOf(Leader leader) {
        Set<MemberId> peers = membership.peersOf.apply(leader.id());
        return view.seenWithin(maxAbsence).stream()
                .filter(member -> peers.contains(member) || leader.following().contains(member))
                .toList();
    }

    boolean isVoter(MemberId member) {
        return membership.isVoter.test(member);
    }

    boolean isRunning(MemberId member) {
        return nodes.isRunning(member);
    }

    /** Returns whether a member has to take part, which it does unless the test has stopped it. */
    boolean isRequired(MemberId member) {
        return !nodes.isStoppedAsExpected(member);
    }

    /** Returns a member whose node has stopped without an announcement, but may yet reconnect. */
    Optional<MemberId> disconnected() {
        return stoppedUnexpectedly(Duration.ZERO);
    }

    /** Returns a member whose node has stopped without an announcement, and has not reconnected in time. */
    Optional<MemberId> crashed() {
        return stoppedUnexpectedly(maxAbsence);
    }

    private Optional<MemberId> stoppedUnexpectedly(Duration ago) {
        return nodes.stoppedUnexpectedly(ago).stream().filter(member -> !isRemoved(member)).findFirst();
    }

    /** A node is supposed to stop when it has been removed. */
    private boolean isRemoved(MemberId member) {
        return view.leader()
                .map(Leader::id)
                .filter(leader -> !leader.equals(member) && !membership.peersOf.apply(leader).contains(member))
                .isPresent();
    }
}
