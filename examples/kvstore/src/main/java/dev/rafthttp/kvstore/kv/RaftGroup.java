package dev.rafthttp.kvstore.kv;

import dev.rafthttp.ClusterId;
import dev.rafthttp.MemberId;
import dev.rafthttp.microraft.MemberEndpoint;
import io.microraft.RaftEndpoint;
import java.util.Collection;
import java.util.List;
import java.util.SortedSet;
import java.util.TreeSet;

/**
 * The members that replicate the store.
 *
 * @param id the cluster ID, also used as MicroRaft's group ID
 * @param members the initial members
 */
public record RaftGroup(ClusterId id, SortedSet<MemberId> members) {

    public static RaftGroup of(ClusterId id, Collection<MemberId> members) {
        return new RaftGroup(id, new TreeSet<>(members));
    }

    /** Returns the members as MicroRaft endpoints. */
    List<RaftEndpoint> endpoints() {
        return members.stream().<RaftEndpoint>map(MemberEndpoint::new).toList();
    }
}
