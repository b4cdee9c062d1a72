package dev.rafthttp.junit;

import java.net.URI;

/**
 * Where a member is reached.
 *
 * @param frontend where the relay stands in for the member; the other members know only this URL
 * @param target where the member listens for its peers
 * @param client where an etcd member listens for its clients
 */
record MemberUrls(URI frontend, URI target, URI client) {}
