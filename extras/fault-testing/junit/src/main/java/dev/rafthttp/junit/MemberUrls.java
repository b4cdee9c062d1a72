package dev.rafthttp.junit;

import java.net.URI;

/**
 * The URLs of a member.
 *
 * @param frontend the advertised peer URL, on which the relay listens for this member
 * @param target the URL on which the member listens for peer traffic
 * @param client the URL on which an etcd member listens for client traffic
 */
record MemberUrls(URI frontend, URI target, URI client) {}
