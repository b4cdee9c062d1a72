package dev.rafthttp.cli.relay;

import com.google.gson.Gson;
import com.google.gson.JsonObject;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Whether a relay's status shows that all streams of its members pass it. A member has only one stream of each kind from a peer, so
 * one that is attached here cannot also go around the relay.
 *
 * @param summary what to say if there are no problems
 */
record InsertionCheck(String summary, List<String> problems) {
    private static final List<String> STREAMS = List.of("msgapp", "message");

    private record Status(
            @Nullable List<Member> members,
            @Nullable List<Unrouted> unrouted,
            @Nullable List<Proxy> proxies,
            long decodeErrors,
            long corrupt) {}

    private record Member(String id, String name) {}

    private record Unrouted(String id, String name, String reason) {}

    private record Proxy(String member, List<Peer> peers) {}

    private record Peer(String id, Map<String, Lane> lanes) {}

    private record Lane(boolean attached) {}

    /** @param json the response to {@code GET /v1/status} */
    static InsertionCheck of(JsonObject json) {
        Status status = new Gson().fromJson(json, Status.class);
        if (status.members() == null || status.unrouted() == null || status.proxies() == null) {
            return new InsertionCheck("", List.of("--node is a sidecar: expected a relay"));
        }
        Map<String, String> names = status.members().stream().collect(Collectors.toMap(Member::id, Member::name));
        Set<String> unrouted = status.unrouted().stream().map(Unrouted::id).collect(Collectors.toSet());
        List<String> problems = new ArrayList<>();
        status.unrouted()
                .forEach(member -> problems.add(member.name() + " cannot be routed: " + member.reason()));
        int streams = 0;
        for (Proxy proxy : status.proxies()) {
            for (Peer peer : proxy.peers()) {
                streams += STREAMS.size();
                boolean isAttached =
                        STREAMS.stream().map(peer.lanes()::get).allMatch(lane -> lane != null && lane.attached());
                if (!isAttached && !unrouted.contains(proxy.member()) && !unrouted.contains(peer.id())) {
                    String from = names.getOrDefault(proxy.member(), proxy.member());
                    String to = names.getOrDefault(peer.id(), peer.id());
                    problems.add("the streams from " + from + " to " + to + " do not pass the relay\n  fix: restart "
                            + from + " so that it listens only at its target, and see that " + to
                            + " and all relays run");
                }
            }
        }
        if (status.decodeErrors() + status.corrupt() > 0) {
            problems.add(status.decodeErrors() + " posts and " + status.corrupt()
                    + " streams could not be decoded; the relay's log names their senders");
        }
        return new InsertionCheck(
                "all " + names.size() + " members are routed, and all " + streams + " streams pass this relay",
                problems);
    }

    List<String> lines() {
        return problems.isEmpty() ? List.of(summary) : problems;
    }
}
