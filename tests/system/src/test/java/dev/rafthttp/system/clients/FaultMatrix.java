package dev.rafthttp.system.clients;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;

/**
 * Applies each fault action to each message type in turn, in a cluster of the members 1 to 3. The cluster must make
 * progress under an action that loses nothing, must recover from every action, and must not violate safety.
 */
final class FaultMatrix {
    /** The delays exceed the adapters' probe interval, but no library's timeout. */
    private static final List<String> LOSSLESS = List.of(
            "'delay', 'delay': '1ms', 'jitter': '320ms'", "'reorder', 'delay': '300ms'", "'duplicate'", "'throttle'");

    private static final List<String> LOSSY = List.of("'drop'", "'cut'");

    private static final List<String> REPLICATION =
            List.of("MsgProp", "MsgApp", "MsgAppResp", "MsgHeartbeat", "MsgHeartbeatResp");
    private static final List<String> ELECTION = List.of("MsgPreVote", "MsgPreVoteResp", "MsgVote", "MsgVoteResp");
    private static final List<Integer> MEMBERS = List.of(1, 2, 3);
    private static final HttpClient HTTP =
            HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();

    private final Cluster cluster;
    private final List<String> unusedTypes;
    private String rule = "";

    /** A cluster whose sidecars inject faults and check safety. */
    interface Cluster {
        URI sidecar(int member);

        /** Returns the leader that a member knows, or 0. */
        int leaderOf(int member);

        /** Writes through a member once, and returns whether that succeeded. */
        boolean write(int member) throws Exception;

        /** Writes until the leader has compacted its log. */
        void forceSnapshot(int leader);

        /** Requests a leadership transfer once. */
        void transfer(int leader, int successor) throws Exception;

        long applied(int member);
    }

    /** @param unusedTypes the message types that the library does not send */
    FaultMatrix(Cluster cluster, List<String> unusedTypes) {
        this.cluster = cluster;
        this.unusedTypes = unusedTypes;
    }

    void run() throws Exception {
        recover();
        List<String> types = new ArrayList<>(REPLICATION);
        types.addAll(ELECTION);
        types.add("MsgTimeoutNow");
        types.removeAll(unusedTypes);
        for (String type : types) {
            for (String action : LOSSLESS) {
                apply(action, type);
            }
        }
        // Only these actions apply to snapshots.
        types.add("MsgSnap");
        for (String type : types) {
            for (String action : LOSSY) {
                apply(action, type);
            }
        }
        for (int member : MEMBERS) {
            JsonObject report = request(member, "GET", "/v1/safety", "");
            assertThat(report.get("checked").getAsLong()).isPositive();
            assertThat(report.getAsJsonArray("violations")).isEmpty();
        }
    }

    private void apply(String action, String type) throws Exception {
        rule = "'types': ['" + type + "'], 'action': " + action;
        int leader = leader();
        int follower = leader % 3 + 1;
        setRules(ELECTION.contains(type) ? leader : 0, "drop");
        boolean isLossy = LOSSY.contains(action);
        eventually(isLossy ? "a match" : "progress", () -> {
            boolean hasProgressed = exercise(type, leader, follower, isLossy);
            return hasFired() && (isLossy || hasProgressed);
        });
        for (int member : MEMBERS) {
            request(member, "PUT", "/v1/faults", "{'rules': []}");
        }
        recover();
    }

    /** Causes messages of a type. Returns whether they have had their effect. */
    private boolean exercise(String type, int leader, int follower, boolean isLossy) throws Exception {
        if (ELECTION.contains(type)) {
            return !List.of(0, leader).contains(cluster.leaderOf(follower)) && cluster.write(follower);
        }
        if (type.equals("MsgSnap")) {
            if (!hasFired() && cluster.applied(follower) >= cluster.applied(leader)) {
                // openraft compacts its log only after its calls to the follower have failed.
                setRules(follower, "cut");
                cluster.forceSnapshot(leader);
                setRules(0, "");
            }
            return false;
        }
        if (type.equals("MsgTimeoutNow")) {
            boolean hasMoved = cluster.leaderOf(follower) == follower;
            if (!hasMoved || !hasFired()) {
                int current = leader();
                cluster.transfer(current, current == follower ? leader : follower);
            }
            return hasMoved;
        }
        // A write that cannot succeed would only wait for its timeout.
        return !(isLossy && hasFired()) && cluster.write(leader() % 3 + 1);
    }

    /** Sets the rule for what each member sends, and isolates a member with an action unless that member is 0. */
    private void setRules(int isolated, String action) throws IOException, InterruptedException {
        for (int member : MEMBERS) {
            String fault = member == isolated ? "'action': '" + action + "'" : "'from': '" + member + "', " + rule;
            request(member, "PUT", "/v1/faults", "{'rules': [{" + fault + "}]}");
        }
    }

    private boolean hasFired() throws IOException, InterruptedException {
        for (int member : MEMBERS) {
            JsonObject active = request(member, "GET", "/v1/faults", "")
                    .getAsJsonArray("rules")
                    .get(0)
                    .getAsJsonObject();
            if (active.has("types") && active.get("applied").getAsLong() > 0) {
                return true;
            }
        }
        return false;
    }

    private void recover() {
        eventually("a write", () -> cluster.write(leader()));
        long applied = cluster.applied(leader());
        eventually("catch-up", () -> MEMBERS.stream().allMatch(member -> cluster.applied(member) >= applied));
    }

    private int leader() {
        return await("one leader with rule " + rule)
                .atMost(RaftMember.TIMEOUT)
                .pollDelay(Duration.ZERO)
                .pollInSameThread()
                .until(
                        () -> MEMBERS.stream().map(cluster::leaderOf).distinct().toList(),
                        leaders -> leaders.size() == 1 && leaders.get(0) != 0)
                .get(0);
    }

    private void eventually(String what, Callable<Boolean> condition) {
        await(what + " with rule " + rule)
                .atMost(RaftMember.TIMEOUT)
                .pollDelay(Duration.ZERO)
                .pollInSameThread()
                .ignoreExceptionsInstanceOf(IOException.class)
                .until(condition);
    }

    private JsonObject request(int member, String method, String path, String json)
            throws IOException, InterruptedException {
        HttpRequest request = HttpRequest.newBuilder(cluster.sidecar(member).resolve(path))
                .header("Content-Type", "application/json")
                .method(method, BodyPublishers.ofString(json.replace('\'', '"')))
                .build();
        HttpResponse<String> response = HTTP.send(request, BodyHandlers.ofString());
        assertThat(response.statusCode()).as(response.body()).isEqualTo(200);
        return JsonParser.parseString(response.body()).getAsJsonObject();
    }
}
