package dev.rafthttp.relay.traffic;

import dev.rafthttp.MemberId;

/** From one member to another. */
public record MemberPair(MemberId from, MemberId to) {}
