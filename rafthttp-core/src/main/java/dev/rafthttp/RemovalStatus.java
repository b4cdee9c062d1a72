package dev.rafthttp;

import java.time.Instant;

/**
 * The report of a peer that this member has been removed from the cluster. Only the first such report is kept, until
 * the transport is closed.
 *
 * @param toldBy the peer
 * @param since the time of its report
 * @param reason the peer's URL and response, for people
 */
public record RemovalStatus(MemberId toldBy, Instant since, String reason) {}
