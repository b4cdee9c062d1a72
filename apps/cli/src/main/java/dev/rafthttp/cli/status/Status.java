package dev.rafthttp.cli.status;

import dev.rafthttp.admin.diagnosis.Problem;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The subset of the {@code GET /v1/status} response that the command uses. Component names match the JSON fields. Only
 * a sidecar or an embedded transport returns {@code member} and {@code peers}; only a relay returns {@code directions};
 * and only a test cluster's {@code members} have peers.
 */
record Status(
        String cluster,
        @Nullable String form,
        List<Problem> problems,
        Raft raft,
        @Nullable String member,
        @Nullable List<Peer> peers,
        @Nullable String local,
        @Nullable List<Direction> directions,
        @Nullable List<Member> members) {

    record Member(@Nullable List<Peer> peers) {}

    record Raft(
            String time,
            String state,
            boolean stale,
            double silentSeconds,
            @Nullable String leader,
            @Nullable Long term,
            @Nullable Long commit,
            double commitsPerSecond,
            @Nullable Quorum quorum,
            List<Follower> followers,
            List<String> unreachable,
            @Nullable List<String> connecting,
            @Nullable List<String> withoutNode,
            List<Election> elections,
            @Nullable List<Outage> outages,
            @Nullable List<Snapshot> snapshots,
            @Nullable Groups groups) {}

    record Quorum(int voters, int needed, int connected, int tolerates, boolean assumed) {}

    record Follower(
            String member, boolean responding, @Nullable Long match, long lagEntries, double lagSeconds) {}

    record Election(
            @Nullable String started,
            String outcome,
            @Nullable String initiator,
            @Nullable String winner,
            @Nullable Double leaderlessSeconds,
            long term,
            long campaigns) {}

    record Outage(
            String member,
            List<String> from,
            String started,
            @Nullable String ended,
            boolean removed,
            @Nullable String explanation) {}

    record Snapshot(String to, @Nullable String group, boolean catchingUp) {}

    record Groups(Map<String, Integer> states) {}

    record Peer(String id, Map<String, Lane> lanes, Map<String, Long> inboundDropped) {}

    record Lane(long sent, Map<String, Long> dropped) {}

    record Direction(String to, Map<String, Counts> types) {}

    record Counts(long out, Map<String, Long> dropped) {}
}
