package dev.rafthttp.nemesis;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.gson.JsonObject;
import dev.rafthttp.Envelope;
import dev.rafthttp.MemberId;
import dev.rafthttp.session.Member;
import dev.rafthttp.sidecar.fixture.Sidecars;
import dev.rafthttp.sidecar.fixture.TestNode;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import org.junit.jupiter.api.Test;

/** Tests {@code /v1/faults} with two connected sidecars. */
class SidecarFaultsTest extends FaultTestingPair {
    private HttpResponse<String> faults(String method, String body) throws Exception {
        return request(method, nodeA.resolve("/v1/faults"), "application/json", body.getBytes(StandardCharsets.UTF_8));
    }

    @Test
    void shouldDropAndDuplicateMessagesUntilRulesAreDeleted() throws Exception {
        aWithFaultTesting();
        b();
        awaitStreams();
        TestNode in = receiver();

        // Rules can refer to members by name.
        assertThat(faults(
                                "PUT",
                                "{\"rules\":[{\"action\":\"drop\",\"to\":\"bert\",\"limit\":2},"
                                        + "{\"action\":\"duplicate\",\"limit\":1}]}")
                        .statusCode())
                .isEqualTo(200);
        send(1, 4);

        assertThat(in.nextMessage().getIndex()).isEqualTo(3);
        assertThat(in.nextMessage().getIndex()).isEqualTo(3);
        assertThat(in.nextMessage().getIndex()).isEqualTo(4);
        JsonObject rule = json(faults("GET", "")).getAsJsonArray("rules").get(0).getAsJsonObject();
        assertThat(rule.get("applied").getAsLong()).isEqualTo(2);

        assertThat(faults("DELETE", "").statusCode()).isEqualTo(204);
        send(5, 5);
        assertThat(in.nextMessage().getIndex()).isEqualTo(5);
    }

    @Test
    void shouldUseStatedNamesUnlessTheyAreAmbiguous() throws Exception {
        aWithFaultTesting();
        String hostile = "\u001b[2J\u202e" + "x".repeat(100);

        assertThat(sender().setMembers(
                                named("a", "twin"),
                                named("b", "node-2"),
                                named("c", "twin"),
                                named("d", "b"),
                                named("e", hostile)))
                .isEmpty();

        assertThat(status(nodeA).get("name").getAsString()).isEqualTo("twin");
        assertThat(status(nodeA).getAsJsonArray("peers"))
                .extracting(peer -> peer.getAsJsonObject().get("name").getAsString())
                .containsExactly("node-2", "twin", "b", "\\u001b[2J\\u202e" + "x".repeat(48) + "…");
        assertThat(dropTo("node-2").body()).containsPattern("\"to\": ?\"b\"");
        assertThat(dropTo("twin").statusCode()).isEqualTo(400);
        assertThat(dropTo("twin").body()).contains("ambiguous", "twin (a) and twin (c)");
        assertThat(dropTo("b").body()).contains("ambiguous", "node-2 (b) and b (d)");
        assertThat(dropTo("c").statusCode()).isEqualTo(200);
    }

    private static Member named(String id, String name) {
        return TestNode.member(MemberId.parse(id), Member.Status.STATUS_VOTER, Sidecars.freeUrl()).toBuilder()
                .setName(name)
                .build();
    }

    private HttpResponse<String> dropTo(String member) throws Exception {
        return faults("PUT", "{\"rules\":[{\"action\":\"drop\",\"to\":\"" + member + "\"}]}");
    }

    @Test
    void shouldDropInboundMessageWhenRuleMatchesSender() throws Exception {
        aWithFaultTesting();
        b();
        awaitStreams(nodeB);
        faults("PUT", "{\"rules\":[{\"action\":\"drop\",\"from\":\"b\",\"limit\":1}]}");

        receiver().send(reply(1), reply(2));

        assertThat(sender().nextMessage()).isEqualTo(reply(2));
    }

    @Test
    void shouldFailSnapshotWhenRuleDropsIt() throws Exception {
        aWithFaultTesting();
        faults("PUT", "{\"rules\":[{\"action\":\"drop\"}]}");

        assertThat(TestNode.result(sender().sendSnapshot(Envelope.of(Sidecars.snapshot(10)))))
                .contains("fault injection");
    }

    @Test
    void shouldDropDelayedMessageWhenReceivingNodeIsReplaced() throws Exception {
        aWithFaultTesting();
        b();
        awaitStreams();
        faults("PUT", "{\"rules\":[{\"action\":\"reorder\",\"delay\":\"60s\",\"limit\":1}]}");
        send(1, 1);
        await().until(() -> faults("GET", "").body().matches("(?s).*\"applied\": ?1.*"));
        receiver().close();
        await().until(() -> firstPeerOf(nodeA).getAsJsonObject("lanes").asMap().values().stream()
                .noneMatch(lane -> lane.getAsJsonObject().get("attached").getAsBoolean()));
        TestNode replacement = attach(optionsOfB());
        awaitStreams();

        send(2, 3);

        assertThat(replacement.nextMessage().getIndex()).isEqualTo(2);
        assertThat(replacement.nextMessage().getIndex()).isEqualTo(3);
    }
}
