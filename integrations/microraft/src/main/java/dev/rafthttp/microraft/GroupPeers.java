package dev.rafthttp.microraft;

import dev.rafthttp.MemberId;
import dev.rafthttp.sidecarclient.ClusterMember;
import io.microraft.RaftEndpoint;
import io.microraft.report.RaftNodeReport;
import java.net.URI;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/**
 * Keeps a link's peers in sync with a group's members. Peers are added as soon as the membership change is
 * appended, but removed only after it is committed. Only MicroRaft's thread modifies the state; transport threads only
 * read it.
 */
final class GroupPeers {
    private final MemberEndpoint local;
    private final Map<MemberId, ClusterMember> added = new HashMap<>();
    private final Set<MemberId> notified = new HashSet<>();
    private final Set<MemberId> removed = ConcurrentHashMap.newKeySet();
    private Set<RaftEndpoint> members = Set.of();
    private Set<RaftEndpoint> committed = Set.of();
    private volatile @Nullable RaftEndpoint leader;

    GroupPeers(MemberEndpoint local) {
        this.local = local;
    }

    /** Adds the initial members. Must be called before the node starts. */
    void begin(Collection<RaftEndpoint> initial, ManagedLink link) {
        members = Set.copyOf(initial);
        committed = members;
        initial.forEach(member -> add(member, link));
    }

    /** Adds an endpoint as a peer if it has URLs and is not a peer yet. */
    void add(RaftEndpoint endpoint, ManagedLink link) {
        if (endpoint instanceof MemberEndpoint member && !added.containsKey(member.id())) {
            put(member, false, link);
        }
    }

    private void put(MemberEndpoint member, boolean isLearner, ManagedLink link) {
        ClusterMember known = added.get(member.id());
        List<URI> urls = known == null ? member.urls() : known.urls();
        // The log never records a move. Its URLs would cut this member off from a leader that has moved since.
        if (known == null && member.equals(leader) && link.isRemoteElsewhere(member)) {
            return;
        }
        if (!urls.isEmpty() && !removed.contains(member.id())) {
            ClusterMember peer =
                    isLearner ? ClusterMember.learner(member.id(), urls) : ClusterMember.voter(member.id(), urls);
            if (!peer.equals(added.put(member.id(), peer))) {
                link.addPeer(peer);
            }
        }
    }

    void follow(RaftNodeReport report, ManagedLink link) {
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
        now.forEach(member -> removed.remove(id(member)));
        leader = newLeader;
        for (MemberId id : List.copyOf(notified)) {
            if (!isRemoved(id)) {
                notified.remove(id);
                link.forgetPeer(id);
            }
        }
        Collection<RaftEndpoint> voters = report.getEffectiveMembers().getVotingMembers();
        now.forEach(member -> put((MemberEndpoint) member, !voters.contains(member), link));
        // A leader that has removed itself remains a peer until it steps down.
        if (newLeader != null && members.contains(newLeader)) {
            now.add(newLeader);
        }
        for (RaftEndpoint member : members) {
            // A member without URLs is configured elsewhere, and remains a peer unless it has been removed.
            if (!now.contains(member)
                    && !member.equals(local)
                    && (added.remove(id(member)) != null || removed.contains(id(member)))) {
                notified.remove(id(member));
                link.forgetPeer(id(member));
            }
        }
        for (MemberId id : removed) {
            if (isRemoved(id) && !id.equals(local.id()) && notified.add(id)) {
                link.notifyRemoved(id);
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
     * because the leader or a candidate may have been added while the local member was offline.
     */
    boolean admits(MemberId id) {
        return leader == null && !removed.contains(id);
    }

    private static MemberId id(RaftEndpoint endpoint) {
        return ((MemberEndpoint) endpoint).id();
    }
}
