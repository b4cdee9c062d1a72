package dev.rafthttp.microraft;

import dev.rafthttp.MemberId;
import dev.rafthttp.RaftTransport;
import io.microraft.RaftEndpoint;
import io.microraft.report.RaftNodeReport;
import java.util.Collection;
import java.util.HashSet;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/**
 * Keeps a transport's peers in sync with a group's members. Peers are added as soon as the membership change is
 * appended, but removed only after it is committed. Only MicroRaft's thread modifies the state; transport threads only
 * read it.
 */
final class GroupPeers {
    private final MemberEndpoint local;
    private final Set<MemberId> added = new HashSet<>();
    private final Set<MemberId> removed = ConcurrentHashMap.newKeySet();
    private Set<RaftEndpoint> members = Set.of();
    private Set<RaftEndpoint> committed = Set.of();
    private volatile @Nullable RaftEndpoint leader;

    GroupPeers(MemberEndpoint local) {
        this.local = local;
    }

    /** Adds the initial members. Must be called before the node starts. */
    void begin(Collection<RaftEndpoint> initial, RaftTransport transport) {
        members = Set.copyOf(initial);
        committed = members;
        initial.forEach(member -> add(member, transport));
    }

    /** Adds an endpoint as a peer if it has URLs and is not a peer yet. */
    void add(RaftEndpoint endpoint, RaftTransport transport) {
        if (endpoint instanceof MemberEndpoint member
                && !member.urls().isEmpty()
                && !member.equals(local)
                && !removed.contains(member.id())
                && added.add(member.id())) {
            transport.addPeer(member.id(), member.urls());
        }
    }

    void follow(RaftNodeReport report, RaftTransport transport) {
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
        for (RaftEndpoint member : now) {
            removed.remove(id(member));
            add(member, transport);
        }
        // A leader that has removed itself remains a peer until it steps down.
        if (newLeader != null && members.contains(newLeader)) {
            now.add(newLeader);
        }
        for (RaftEndpoint member : members) {
            if (!now.contains(member)) {
                added.remove(id(member));
                transport.removePeer(id(member));
            }
        }
        members = now;
        committed = nowCommitted;
        leader = newLeader;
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
