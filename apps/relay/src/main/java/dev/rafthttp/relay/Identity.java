package dev.rafthttp.relay;

import dev.rafthttp.ClusterId;
import dev.rafthttp.MemberId;
import dev.rafthttp.relay.discovery.MemberList;
import dev.rafthttp.relay.proxy.RelayMember;
import java.util.List;
import java.util.Optional;

/**
 * What a relay must know before it listens.
 *
 * @param local the member beside it; empty if it is alone
 * @param members those with which it starts; the local one is among them
 * @param list by which it has learned this, and goes until a target responds; empty if the options or the state have told it
 */
public record Identity(
        ClusterId cluster, Optional<MemberId> local, List<RelayMember> members, Optional<MemberList> list) {}
