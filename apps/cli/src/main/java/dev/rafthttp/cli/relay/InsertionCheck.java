package dev.rafthttp.cli.relay;

import com.google.gson.Gson;
import com.google.gson.JsonObject;
import dev.rafthttp.admin.diagnosis.Problem;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;

/**
 * The problems of a relay which show that not all streams of its members pass it. A member has only one stream of each
 * kind from a peer, so one that is attached here cannot also bypass the relay.
 *
 * @param lines what to print
 */
record InsertionCheck(boolean passed, List<String> lines) {
    private static final Set<String> ROUTING_PROBLEMS = Set.of("unrouted", "unreachable", "stream_detached");

    private record Status(List<Problem> problems, List<JsonObject> members, List<Proxy> proxies) {}

    private record Proxy(List<JsonObject> peers) {}

    /** @param json the response to {@code GET /v1/status} */
    static InsertionCheck of(JsonObject json) {
        if (!json.has("proxies")) {
            return new InsertionCheck(false, List.of("--node is a sidecar: expected a relay"));
        }
        Status status = new Gson().fromJson(json, Status.class);
        List<String> lines = new ArrayList<>();
        status.problems().stream()
                .filter(problem -> ROUTING_PROBLEMS.contains(problem.kind()))
                .forEach(problem -> lines.add(problem.message()));
        if (!lines.isEmpty()) {
            lines.add("Check that all members and relays run, and that each member listens only at its target");
            return new InsertionCheck(false, lines);
        }
        int streams = status.proxies().stream()
                .mapToInt(proxy -> 2 * proxy.peers().size())
                .sum();
        String summary = "all %d members are routed, and all %d streams pass this relay".formatted(status.members().size(), streams);
        return new InsertionCheck(true, List.of(summary));
    }
}
