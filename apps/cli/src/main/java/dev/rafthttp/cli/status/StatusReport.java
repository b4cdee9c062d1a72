package dev.rafthttp.cli.status;

import com.google.gson.Gson;
import com.google.gson.JsonObject;
import dev.rafthttp.admin.config.Terminal;
import dev.rafthttp.cli.status.Status.Election;
import dev.rafthttp.cli.status.Status.Follower;
import dev.rafthttp.cli.status.Status.Lane;
import dev.rafthttp.cli.status.Status.Quorum;
import dev.rafthttp.cli.tap.ReportedNames;
import dev.rafthttp.internal.log.LogText;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Formats the status of a sidecar or relay for a terminal, omitting unknown values. */
final class StatusReport {
    private static final int MAX_OUTAGES = 3;

    private final Status status;
    private final Status.Raft raft;
    private final ReportedNames names;

    /** @param json the response to {@code GET /v1/status} */
    StatusReport(JsonObject json) {
        status = new Gson().fromJson(json, Status.class);
        raft = status.raft();
        names = ReportedNames.of(json);
    }

    String text() {
        List<String> problems = problems();
        List<List<String>> members = new ArrayList<>();
        members.add(List.of("MEMBER", "ID", "STATE", "MATCH", "LAG", "SENT", "DROPPED"));
        names.byId().keySet().stream().sorted(Comparator.comparing(names::of)).forEach(id -> members.add(row(id)));
        return (problems.isEmpty() ? healthy() : String.join("\n", problems)) + "\n\n" + table(summary()) + "\n"
                + table(members) + inboundDrops() + outages();
    }

    /** Lists the latest outages, and any earlier one that is still open. The newest comes last, as in a log. */
    private String outages() {
        List<Status.Outage> newestFirst = streamOf(raft.outages()).toList();
        StringBuilder lines = new StringBuilder(newestFirst.isEmpty() ? "" : "\n");
        for (int i = newestFirst.size() - 1; i >= 0; i--) {
            Status.Outage outage = newestFirst.get(i);
            if (i < MAX_OUTAGES || outage.ended() == null) {
                lines.append(wholeSeconds(outage.started()) + "  " + outage(outage) + "\n");
            }
        }
        return lines.toString();
    }

    private String outage(Status.Outage outage) {
        Instant end = Instant.parse(Objects.requireNonNullElse(outage.ended(), raft.time()));
        long millis = Duration.between(Instant.parse(outage.started()), end).toMillis();
        return name(outage.member())
                + (outage.ended() == null ? " has been " : " was ")
                + (outage.from().isEmpty()
                        ? "down"
                        : "unreachable from "
                                + outage.from().stream()
                                        .map(this::name)
                                        .sorted()
                                        .collect(Collectors.joining(", ")))
                + " for " + LogText.duration(Math.max(0, millis) / 1e3)
                + (outage.removed() ? ", until it was removed" : "")
                + (outage.explanation() == null ? "" : ": " + Terminal.oneLine(outage.explanation()));
    }

    private static String wholeSeconds(String time) {
        return time.replaceFirst("\\.\\d+", "");
    }

    /** The table counts only messages to each member, so those from a member get lines of their own. */
    private String inboundDrops() {
        Map<String, Map<String, Long>> bySender = new TreeMap<>();
        peers().forEach(peer -> peer.inboundDropped()
                .forEach((reason, count) -> bySender.computeIfAbsent(name(peer.id()), any -> new TreeMap<>())
                        .merge(reason, count, Long::sum)));
        StringBuilder lines = new StringBuilder(bySender.isEmpty() ? "" : "\n");
        bySender.forEach((sender, counts) -> lines.append(counts.entrySet().stream()
                .map(each -> each.getValue() + " " + Terminal.oneLine(each.getKey()))
                .collect(Collectors.joining(", ", "Received from " + sender + " and dropped: ", "\n"))));
        return lines.toString();
    }

    /** Returns the peers of a sidecar, or of all members of a test cluster. */
    private Stream<Status.Peer> peers() {
        return Stream.concat(
                streamOf(status.peers()), streamOf(status.members()).flatMap(each -> streamOf(each.peers())));
    }

    private String healthy() {
        return raft.leader() == null || raft.stale()
                ? "No problems detected"
                : "No problems detected; the leader is " + name(raft.leader());
    }

    List<String> problems() {
        return status.problems().stream()
                .map(problem -> Terminal.oneLine(problem.message()))
                .toList();
    }

    private List<List<String>> summary() {
        Map<String, String> summary = new LinkedHashMap<>();
        summary.put("cluster", status.cluster() + ", seen by " + observer());
        summary.put(
                "leader",
                raft.leader() != null
                        ? name(raft.leader()) + staleness()
                        : raft.state().equals("leaderless") ? "none" : "unknown");
        if (raft.term() != null) {
            summary.put("term", raft.term().toString());
        }
        if (raft.commit() != null) {
            summary.put(
                    "commit",
                    raft.commit()
                            + (raft.stale()
                                    ? staleness()
                                    : ", " + LogText.count(Math.round(raft.commitsPerSecond()), "entry") + "/s"));
        }
        if (raft.quorum() != null) {
            summary.put("quorum", quorum(raft.quorum()) + staleness());
        }
        if (raft.groups() != null) {
            summary.put(
                    "groups",
                    raft.groups().states().entrySet().stream()
                            .map(state -> state.getValue() + " " + state.getKey())
                            .collect(Collectors.joining(", ")));
        }
        raft.elections().stream().findFirst().ifPresent(last -> summary.put("election", election(last)));
        return summary.entrySet().stream()
                .map(field -> List.of(field.getKey(), field.getValue()))
                .toList();
    }

    private String staleness() {
        return raft.stale() ? " (stale for " + LogText.duration(raft.silentSeconds()) + ")" : "";
    }

    private String observer() {
        if (status.member() != null) {
            return ("library".equals(status.form()) ? "member " : "the sidecar for member ") + name(status.member());
        }
        if (status.directions() == null) {
            return "the test cluster";
        }
        return status.local() == null
                ? "the relay in front of all members"
                : "the relay for member " + name(status.local());
    }

    private static String quorum(Quorum quorum) {
        return quorum.connected() + " of " + LogText.count(quorum.voters(), "voter") + " connected, " + quorum.needed()
                + " needed"
                + (quorum.tolerates() < 0 ? "" : ", failure tolerance " + quorum.tolerates())
                + (quorum.assumed() ? " (assuming all members are voters)" : "");
    }

    private String election(Election last) {
        String outcome = switch (last.outcome()) {
            case "open" -> "no winner yet after " + LogText.count(last.campaigns(), "campaign");
            case "won" ->
                name(last.winner()) + " won term " + last.term()
                        + (last.leaderlessSeconds() == null
                                ? ""
                                : " after " + LogText.duration(last.leaderlessSeconds()) + " without a leader");
            case "failed" -> name(last.winner()) + " remained leader";
            default -> "outcome unknown";
        };
        return (last.started() == null ? "time unknown" : wholeSeconds(last.started()))
                + (last.initiator() == null ? "" : ", started by " + name(last.initiator())) + ": " + outcome;
    }

    private List<String> row(String id) {
        Optional<Follower> follower = follower(id).filter(it -> it.match() != null && !raft.stale());
        List<Lane> traffic = trafficTo(id).toList();
        return List.of(
                name(id),
                id,
                state(id),
                follower.map(it -> String.valueOf(it.match())).orElse("-"),
                follower.map(StatusReport::lag).orElse("-"),
                traffic.isEmpty()
                        ? "-"
                        : Long.toString(traffic.stream().mapToLong(Lane::sent).sum()),
                traffic.isEmpty()
                        ? "-"
                        : Long.toString(traffic.stream()
                                .flatMap(lane -> lane.dropped().values().stream())
                                .mapToLong(count -> count)
                                .sum()));
    }

    private Stream<Lane> trafficTo(String id) {
        return Stream.concat(
                peers().filter(peer -> peer.id().equals(id)).flatMap(peer -> peer.lanes().values().stream()),
                streamOf(status.directions())
                        .filter(direction -> direction.to().equals(id))
                        .flatMap(direction -> direction.types().values().stream())
                        .map(type -> new Lane(type.out(), type.dropped())));
    }

    private String state(String id) {
        if (streamOf(raft.withoutNode()).anyMatch(id::equals)) {
            return "no node";
        }
        if (raft.unreachable().contains(id)) {
            return "unreachable";
        }
        if (streamOf(raft.connecting()).anyMatch(id::equals)) {
            return "connecting";
        }
        String suffix = raft.stale() ? " (stale)" : "";
        if (id.equals(raft.leader())) {
            return "leader" + suffix;
        }
        if (streamOf(raft.snapshots())
                .anyMatch(each ->
                        each.catchingUp() && each.group() == null && each.to().equals(id))) {
            return "catching up";
        }
        return isUnresponsive(id) ? "no response" : follower(id).isPresent() ? "follower" + suffix : "-";
    }

    /** Returns true if a follower is reachable but is not responding to the leader. */
    private boolean isUnresponsive(String id) {
        return !raft.unreachable().contains(id)
                && follower(id).filter(it -> !it.responding()).isPresent();
    }

    private Optional<Follower> follower(String id) {
        return raft.followers().stream()
                .filter(it -> raft.leader() != null && it.member().equals(id))
                .findFirst();
    }

    private String name(@Nullable String id) {
        return names.of(Objects.requireNonNullElse(id, "?"));
    }

    private static String lag(Follower follower) {
        long entries = follower.lagEntries();
        return entries == 0 ? "0" : LogText.count(entries, "entry") + ", " + LogText.duration(follower.lagSeconds());
    }

    private static <T> Stream<T> streamOf(@Nullable List<T> list) {
        return list == null ? Stream.empty() : list.stream();
    }

    private static String table(List<List<String>> rows) {
        StringBuilder format = new StringBuilder();
        for (int i = 0; i < rows.get(0).size() - 1; i++) {
            int column = i;
            format.append("%-")
                    .append(rows.stream()
                            .mapToInt(row -> row.get(column).length())
                            .max()
                            .orElseThrow())
                    .append("s  ");
        }
        return rows.stream()
                .map(row -> (format + "%s\n").formatted(row.toArray()))
                .collect(Collectors.joining());
    }
}
