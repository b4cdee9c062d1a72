package dev.rafthttp.relay;

import dev.rafthttp.ClusterId;
import dev.rafthttp.MemberId;
import dev.rafthttp.relay.discovery.MemberList;
import dev.rafthttp.relay.proxy.RelayMember;
import java.util.List;
import java.util.Optional;

/**
 * The cluster information that a relay needs before it can listen.
 *
 * @param local the local member, or empty for a standalone relay
 * @param members the initial members, including the local one
 * @param list the member list to use until a target responds, or empty if the identity came from the options or the
 *     saved state
 */
public record Identity(
        ClusterId cluster, Optional<MemberId> local, List<RelayMember> members, Optional<MemberList> list) {}
