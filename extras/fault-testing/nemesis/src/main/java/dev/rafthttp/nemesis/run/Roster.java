package dev.rafthttp.nemesis.run;

import dev.rafthttp.MemberId;
import dev.rafthttp.internal.log.LogText;
import dev.rafthttp.nemesis.run.ClusterView.Leader;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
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

    /** When this run first saw each disconnected member. A node that is just starting gets the full time. */
    private final Map<MemberId, Long> absentSinceNanos = new HashMap<>();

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
     * transport has removed it, or its node runs but neither campaigns nor is addressed any more.
     */
    List<MemberId> peersOf(Leader leader) {
        Set<MemberId> peers = membership.peersOf.apply(leader.id());
        return view.lastSeen().entrySet().stream()
                .filter(seen -> !isTooLong(seen.getValue()) || !isRunning(seen.getKey()))
                .map(Map.Entry::getKey)
                .filter(member -> peers.contains(member) || leader.following().contains(member))
                .toList();
    }

    /** Returns whether a member is known to vote. One that has not shown it may be a learner that nobody declares. */
    boolean isVoter(MemberId member) {
        return mayBeVoter(member) && view.hasVoted(member);
    }

    boolean mayBeVoter(MemberId member) {
        return membership.isVoter.test(member);
    }

    boolean isRunning(MemberId member) {
        return nodes.isRunning(member);
    }

    /** Returns whether a member has to take part, which it does unless the test has stopped it. */
    boolean isRequired(MemberId member) {
        return !nodes.isStoppedAsExpected(member);
    }

    /** Returns the names of the members whose node has stopped as announced. */
    List<String> stoppedByTest() {
        return names.keySet().stream()
                .filter(nodes::isStoppedAsExpected)
                .map(this::name)
                .sorted()
                .toList();
    }

    /** Returns whether a silence or an absence is longer than a busy machine explains. */
    boolean isTooLong(Duration time) {
        return time.compareTo(maxAbsence) >= 0;
    }

    /** Returns the members whose node has stopped without an announcement, but may yet reconnect. */
    List<MemberId> disconnected() {
        return nodes.stoppedUnexpectedly().stream()
                .filter(member -> !isRemoved(member))
                .toList();
    }

    /** Returns a disconnected member that has not reconnected in time. Must be called regularly. */
    Optional<MemberId> crashed(long nowNanos) {
        List<MemberId> absent = disconnected();
        absentSinceNanos.keySet().retainAll(absent);
        return absent.stream()
                .filter(member -> isTooLong(
                        Duration.ofNanos(nowNanos - absentSinceNanos.computeIfAbsent(member, any -> nowNanos))))
                .findFirst();
    }

    /** Returns what the reader of a pass should know about individual members. */
    List<String> remarks() {
        List<String> remarks = new ArrayList<>();
        for (MemberId member : new TreeSet<>(names.keySet())) {
            if (!isRunning(member)) {
                remarks.add(name(member) + " is not running");
            } else if (view.leader()
                    .filter(leader ->
                            !leader.id().equals(member) && !peersOf(leader).contains(member))
                    .isPresent()) {
                remarks.add(name(member) + " takes no part in the group");
            } else if (nodes.reconnects(member) > 0) {
                remarks.add(name(member) + " reconnected " + LogText.count(nodes.reconnects(member), "time"));
            }
        }
        return remarks;
    }

    /** A node is supposed to stop when it has been removed. */
    private boolean isRemoved(MemberId member) {
        return view.leader()
                .map(Leader::id)
                .filter(leader -> !leader.equals(member)
                        && !membership.peersOf.apply(leader).contains(member))
                .isPresent();
    }
}
