package dev.rafthttp.microraft;

import dev.rafthttp.MemberId;
import io.microraft.RaftEndpoint;
import io.microraft.report.RaftNodeReport;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Keeps a link's peers in sync with a group's members. Peers are added as soon as the membership change is
 * appended, but removed only after it is committed. Only MicroRaft's thread modifies the state; transport threads only
 * read it.
 */
final class GroupPeers {
    private final MemberEndpoint local;
    private final ManagedLink link;
    private final Map<MemberId, Added> added = new ConcurrentHashMap<>();
    private final Set<MemberId> removed = ConcurrentHashMap.newKeySet();

    /** The endpoints whose URLs take precedence over those in the log. */
    private final Map<MemberId, MemberEndpoint> current = new HashMap<>();

    private Set<RaftEndpoint> members = Set.of();
    private Set<RaftEndpoint> committed = Set.of();
    private volatile @Nullable RaftEndpoint leader;

    private record Added(MemberEndpoint member, boolean isLearner) {}

    /**
     * Adds the initial members as peers.
     *
     * @param moved members whose URLs replace those in the log and among the initial members
     */
    GroupPeers(
            MemberEndpoint local,
            Collection<MemberEndpoint> initial,
            Collection<MemberEndpoint> moved,
            ManagedLink link) {
        this.local = local;
        this.link = link;
        Stream.of(initial, moved, List.of(local))
                .flatMap(Collection::stream)
                .filter(member -> !member.urls().isEmpty())
                .forEach(member -> current.put(member.id(), member));
        members = Set.copyOf(initial);
        committed = members;
        initial.forEach(member -> put(member, false));
    }

    private void put(MemberEndpoint member, boolean isLearner) {
        Added known = added.get(member.id());
        Added peer = new Added(known == null ? current.getOrDefault(member.id(), member) : known.member, isLearner);
        // The log never records a move. Its URLs would cut this member off from a leader that has moved since.
        if (known == null && member.equals(leader) && link.isRemoteElsewhere(peer.member)) {
            return;
        }
        if (!peer.member.urls().isEmpty() && !removed.contains(member.id()) && !peer.equals(known)) {
            added.put(member.id(), peer);
            link.addPeer(peer.member, isLearner);
        }
    }

    void follow(RaftNodeReport report) {
        RaftEndpoint newLeader = report.getTerm().getLeaderEndpoint();
        Set<RaftEndpoint> nowCommitted =
                new HashSet<>(report.getCommittedMembers().getMembers());
        Set<RaftEndpoint> now = new HashSet<>(report.getEffectiveMembers().getMembers());
        now.addAll(nowCommitted);
        // Mark only previously committed members as removed. A member whose addition was never committed can also
        // disappear from the group when the log is truncated, but that is not a removal.
        committed.stream()
                .filter(member -> !now.contains(member))
                .map(GroupPeers::id)
                .forEach(removed::add);
        boolean wasLeader = local.equals(leader);
        for (RaftEndpoint member : now) {
            if (removed.remove(id(member)) && wasLeader) {
                link.forgetPeer(id(member));
            }
        }
        leader = newLeader;
        if (wasLeader != local.equals(newLeader)) {
            // A sidecar's client remembers the results of isRemoved, which have now changed.
            removed.stream().filter(id -> !id.equals(local.id())).forEach(link::forgetPeer);
        }
        Collection<RaftEndpoint> voters = report.getEffectiveMembers().getVotingMembers();
        now.forEach(member -> put((MemberEndpoint) member, !voters.contains(member)));
        link.setVoters(voters.stream().map(GroupPeers::id).collect(Collectors.toSet()));
        // A leader that has removed itself remains a peer until it steps down.
        if (newLeader != null && members.contains(newLeader)) {
            now.add(newLeader);
        }
        for (RaftEndpoint member : members) {
            // A member without URLs is configured elsewhere, and remains a peer unless it has been removed.
            if (!now.contains(member)
                    && !member.equals(local)
                    && (added.remove(id(member)) != null || removed.contains(id(member)))) {
                link.forgetPeer(id(member));
            }
        }
        members = now;
        committed = nowCommitted;
    }

    /**
     * Returns whether the given member should be notified that it was removed. MicroRaft itself never sends this
     * notification. Only the leader sends it, because other members may still be applying old membership changes.
     */
    boolean isRemoved(MemberId id) {
        return local.equals(leader) && removed.contains(id);
    }

    /**
     * Returns whether to accept an unknown member as a remote. Unknown members are accepted while no leader is known,
     * because the leader or a candidate may have been added while the local member was offline. A peer is always admitted,
     * which lets the transport reach it after it has moved.
     */
    boolean admits(MemberId id) {
        return (leader == null || added.containsKey(id)) && !removed.contains(id);
    }

    private static MemberId id(RaftEndpoint endpoint) {
        return ((MemberEndpoint) endpoint).id();
    }
}
