package dev.rafthttp.kvstore.kv;

import dev.rafthttp.ClusterId;
import dev.rafthttp.MemberId;
import dev.rafthttp.microraft.MemberEndpoint;
import java.util.Collection;
import java.util.List;

/**
 * The members that replicate the store.
 *
 * @param id the cluster ID, also used as MicroRaft's group ID
 * @param members the initial members
 */
public record RaftGroup(ClusterId id, List<MemberEndpoint> members) {

    /** Returns a group whose peer URLs are configured elsewhere, such as in the sidecars. */
    public static RaftGroup of(ClusterId id, Collection<MemberId> members) {
        return new RaftGroup(
                id, members.stream().sorted().map(MemberEndpoint::new).toList());
    }

    MemberEndpoint endpoint(MemberId member) {
        return members.stream()
                .filter(endpoint -> endpoint.id().equals(member))
                .findAny()
                .orElseThrow(
                        () -> new IllegalArgumentException("unknown member " + member + "; members are " + members));
    }
}
