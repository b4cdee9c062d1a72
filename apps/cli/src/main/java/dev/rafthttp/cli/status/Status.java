package dev.rafthttp.cli.status;

import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * What the command reads of {@code GET /v1/status}, whose names these are. A sidecar has {@code member}, {@code node} and
 * {@code peers}; a relay has {@code proxies}, {@code directions} and {@code unrouted}.
 */
record Status(
        String cluster,
        Raft raft,
        @Nullable String member,
        @Nullable Node node,
        @Nullable List<Peer> peers,
        @Nullable String local,
        @Nullable List<Proxy> proxies,
        @Nullable List<Direction> directions,
        @Nullable List<Unrouted> unrouted) {

    record Raft(
            String state,
            @Nullable String leader,
            double silentSeconds,
            @Nullable Long term,
            @Nullable Long commit,
            double commitsPerSecond,
            @Nullable Quorum quorum,
            List<Follower> followers,
            List<String> unreachable,
            List<Election> elections,
            @Nullable Groups groups) {}

    record Quorum(int voters, int needed, int connected, int tolerates, boolean assumed) {}

    record Follower(
            String member, boolean responding, @Nullable Long match, long lagEntries, double lagSeconds) {}

    record Election(
            String started,
            String outcome,
            @Nullable String initiator,
            @Nullable String winner,
            long term,
            long campaigns) {}

    record Groups(Map<String, Integer> states, List<Follower> mostLag) {}

    record Node(boolean attached) {}

    record Peer(String id, @Nullable Link link, Map<String, Lane> lanes) {}

    record Link(boolean slow) {}

    record Lane(long sent, Map<String, Long> dropped) {}

    record Proxy(String member, List<Peer> peers) {}

    record Direction(String to, Map<String, Counts> types) {}

    record Counts(long out, Map<String, Long> dropped) {}

    record Unrouted(String name, String reason) {}
}
