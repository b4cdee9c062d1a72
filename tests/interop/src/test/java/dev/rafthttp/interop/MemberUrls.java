package dev.rafthttp.interop;

import java.net.URI;
import java.util.List;
import java.util.function.Function;
import java.util.stream.Collectors;

/**
 * A member's host and URLs.
 *
 * @param frontend the advertised peer URL
 * @param real the peer URL on which the member listens; equal to {@code frontend} without a relay
 * @param client the client URL
 */
record MemberUrls(String name, Host host, URI frontend, URI real, URI client) {
    /** Formats the members as {@code NAME=URL,NAME=URL} for etcd and relay options. */
    static String named(List<MemberUrls> members, Function<MemberUrls, URI> url) {
        return members.stream()
                .map(member -> member.name() + "=" + url.apply(member))
                .collect(Collectors.joining(","));
    }

    /** Returns a copy with a different advertised URL and the same listen URL. */
    MemberUrls withFrontend(URI moved) {
        return new MemberUrls(name, host, moved, real, client);
    }

    MemberUrls withReal(URI moved) {
        return new MemberUrls(name, host, frontend, moved, client);
    }
}
