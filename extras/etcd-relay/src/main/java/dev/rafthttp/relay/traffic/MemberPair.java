package dev.rafthttp.relay.traffic;

import dev.rafthttp.MemberId;

/** A sender and a receiver. */
public record MemberPair(MemberId from, MemberId to) {}
