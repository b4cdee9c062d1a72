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
 * Keeps the peers of a transport equal to the members of a group. A member becomes a peer when its addition is appended, and stays
 * one until its removal is committed. MicroRaft's thread changes the state; the transport's threads only ask.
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

    /** Before the node starts. */
    void begin(Collection<RaftEndpoint> initial, RaftTransport transport) {
        members = Set.copyOf(initial);
        committed = members;
        initial.forEach(member -> add(member, transport));
    }

    /** Makes an endpoint a peer, if it has URLs and is not one yet. */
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
        // An addition that was only appended, and then truncated, is not a removal.
        committed.stream()
                .filter(member -> !now.contains(member))
                .map(GroupPeers::id)
                .forEach(removed::add);
        for (RaftEndpoint member : now) {
            removed.remove(id(member));
            add(member, transport);
        }
        // A leader that has removed itself is heard for as long as it leads.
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
     * Whether to tell a member that it has been removed. MicroRaft does not: a leader sends a follower nothing from the moment it
     * appends the removal. Only the leader tells, because any other member may still be applying old changes.
     */
    boolean isRemoved(MemberId id) {
        return local.equals(leader) && removed.contains(id);
    }

    /**
     * Whether an unknown member may introduce itself. A member that has missed the addition of today's leader, or of a candidate,
     * can learn of it from nobody else. It knows no leader then.
     */
    boolean admits(MemberId id) {
        return leader == null && !removed.contains(id);
    }

    private static MemberId id(RaftEndpoint endpoint) {
        return ((MemberEndpoint) endpoint).id();
    }
}
