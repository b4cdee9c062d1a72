package dev.rafthttp.sidecar;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.rafthttp.AccessLimits;
import dev.rafthttp.MemberId;
import dev.rafthttp.admin.config.ApiSettings;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.session.Member;
import dev.rafthttp.session.Membership;
import dev.rafthttp.sidecar.fixture.SidecarPair;
import dev.rafthttp.sidecar.fixture.Sidecars;
import dev.rafthttp.sidecar.fixture.TestNode;
import dev.rafthttp.testkit.Checkout;
import dev.rafthttp.testkit.RawConnection;
import java.net.URI;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Files;
import java.time.Duration;
import java.util.List;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Tests {@code GET /metrics} with two connected sidecars. */
class MetricsTest extends SidecarPair {
    private String metrics(URI node) throws Exception {
        HttpResponse<String> response = get(node.resolve("/metrics"));
        assertThat(response.statusCode()).isEqualTo(200);
        assertThat(response.headers().firstValue("Content-Type")).contains("text/plain; version=0.0.4; charset=utf-8");
        return response.body();
    }

    private static double value(String metrics, String series) {
        return Pattern.compile("^" + Pattern.quote(series) + " (\\S+)", Pattern.MULTILINE)
                .matcher(metrics)
                .results()
                .mapToDouble(found -> Double.parseDouble(found.group(1)))
                .findAny()
                .orElseThrow(() -> new AssertionError("no " + series + " in " + metrics));
    }

    @Test
    void shouldCountEveryMessageAtBothEnds() throws Exception {
        a();
        b();
        awaitStreams();
        TestNode in = receiver();
        int bytes = IntStream.rangeClosed(1, 1_000)
                .map(index -> Long.BYTES + Sidecars.message(index).getSerializedSize())
                .sum();
        send(1, 1_000);
        for (int i = 0; i < 1_000; i++) {
            in.nextMessage();
        }

        // Poll, because the counters are updated only after the messages are delivered.
        await().atMost(AWAIT_TIMEOUT).untilAsserted(() -> assertCounted(metrics(nodeA), metrics(nodeB), bytes));
    }

    private static void assertCounted(String sent, String received, int bytes) {
        assertThat(value(
                        sent,
                        "rafthttp_sent_messages_total{lane=\"message\",local=\"a\",peer=\"b\",type=\"MsgAppResp\"}"))
                .isEqualTo(1_000);
        assertThat(value(sent, "etcd_network_peer_sent_bytes_total{To=\"b\"}")).isEqualTo(bytes);
        assertThat(value(sent, "etcd_network_active_peers{Local=\"a\",Remote=\"b\"}"))
                .isEqualTo(1);
        assertThat(value(
                        received,
                        "rafthttp_received_messages_total"
                                + "{lane=\"message\",local=\"b\",peer=\"a\",type=\"MsgAppResp\"}"))
                .isEqualTo(1_000);
        assertThat(value(received, "etcd_network_peer_received_bytes_total{From=\"a\"}"))
                .isEqualTo(bytes);
        assertThat(value(received, "rafthttp_node_taken_messages_total")).isEqualTo(1_000);
    }

    @Test
    void shouldRemoveMetricsWhenPeerIsRemoved() throws Exception {
        a();
        Sidecar b = b();
        awaitStreams();
        awaitStreams(nodeB);
        assertThat(metrics(nodeA)).contains("\"b\"");
        // A running member would dial again, and have metrics as a remote.
        b.close();

        sender().setMembers();

        await().atMost(AWAIT_TIMEOUT)
                .untilAsserted(() -> assertThat(metrics(nodeA)).doesNotContain("\"b\""));
    }

    @Test
    void shouldRequireTokenAndGetMethodForMetrics() throws Exception {
        startWithToken("s3cret");

        assertThat(get(nodeA.resolve("/metrics")).statusCode()).isEqualTo(401);
        HttpRequest.Builder withToken =
                HttpRequest.newBuilder(nodeA.resolve("/metrics")).header("Authorization", "Bearer s3cret");
        assertThat(http.send(withToken.build(), BodyHandlers.ofString()).body())
                .contains("rafthttp_rejected_api_requests_total{status=\"401\"} 1.0");
        assertThat(http.send(withToken.DELETE().build(), BodyHandlers.ofString())
                        .statusCode())
                .isEqualTo(405);
    }

    /** Triggers every kind of event first, so that all metrics are exported. */
    @Test
    void shouldExportAllMetricsUsedByAlertsAndDashboard() throws Exception {
        a();
        b(Sidecars.with(
                optionsOfB(), builder -> builder.accessLimits(new AccessLimits(16, 8, Duration.ofSeconds(10), 0))));
        awaitStreams();
        send(1, 1);
        Message fromUnknownMember =
                Sidecars.message(1).toBuilder().setFrom(0x77).build();
        send(fromUnknownMember);
        get(nodeB.resolve("/v1/session"));
        sender().apply(Membership.newBuilder()
                .addMembers(TestNode.member(new MemberId(0xc), Member.Status.STATUS_VOTER, Sidecars.freeUrl()))
                .build());
        send(Sidecars.message(1).toBuilder().setTo(0xc).build());
        for (int i = 0; i < 3; i++) {
            running.add(0, RawConnection.to(peerB));
        }
        get(peerA.resolve("/raft"));
        for (int i = 0; i <= ApiSettings.MAX_CONNECTIONS / 4; i++) {
            running.add(0, RawConnection.to(nodeB));
        }
        String queries = Files.readString(Checkout.resolve("docs/prometheus/rules.yml"))
                + Files.readString(Checkout.resolve("docs/grafana/rafthttp.json"));
        // Exclude the metrics that need a relay, the safety checker, a leader or TLS.
        List<String> queried = Pattern.compile(
                        "\\b(etcd_network|rafthttp(?!_relay_|_safety_|_raft_|_certificate_))_[a-z_]+")
                .matcher(queries)
                .results()
                .map(MatchResult::group)
                .toList();

        await().atMost(AWAIT_TIMEOUT)
                .untilAsserted(() -> assertThat(metrics(nodeA) + metrics(nodeB)).contains(queried));
    }

    /** Without a custom value, Grafana expands "All" to the instances that the variable's query has found. */
    @Test
    void shouldLimitGrafanaDashboardToInstancesOfRafthttp() throws Exception {
        assertThat(Files.readString(Checkout.resolve("docs/grafana/rafthttp.json")))
                .contains("label_values(rafthttp_")
                .doesNotContain("allValue");
    }

    @Test
    void shouldListProcessWithoutPeersInGrafanaDashboard() throws Exception {
        SidecarOptions pair = optionsOfA();
        start(new SidecarOptions(
                Sidecars.cluster(Sidecars.A, peerA, List.of()),
                pair.transport(),
                pair.api(),
                pair.snapshotDir(),
                pair.snapshotQuota(),
                pair.grace()));

        assertThat(Pattern.compile("label_values\\((\\w+)")
                        .matcher(Files.readString(Checkout.resolve("docs/grafana/rafthttp.json")))
                        .results())
                .isNotEmpty()
                .allSatisfy(query ->
                        assertThat(get(nodeA.resolve("/metrics")).body()).contains("\n" + query.group(1)));
    }
}
