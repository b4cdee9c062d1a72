package dev.rafthttp.nemesis;

import static org.assertj.core.api.Assertions.assertThat;

import dev.rafthttp.Envelope;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.raftpb.MessageType;
import dev.rafthttp.sidecar.fixture.Sidecars;
import dev.rafthttp.sidecar.fixture.TestNode;
import dev.rafthttp.testkit.ExpectedErrors;
import java.io.BufferedReader;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests fault rules and the checker on groups. Replica 1 is on member a, and replica 2 on member b. */
class GroupFaultsIT extends FaultTestingPair {

    private static final String JSON = "application/json";
    private static final Message HEARTBEAT = Message.newBuilder()
            .setType(MessageType.MsgHeartbeat)
            .setFrom(1)
            .setTo(2)
            .setTerm(3)
            .build();

    @BeforeEach
    void startSidecars() throws IOException {
        aWithFaultTesting();
        b();
        awaitStreams();
    }

    private static Envelope inGroup(long group, Message message) {
        return new Envelope(Sidecars.B, group, message);
    }

    private void sendAll(Envelope... envelopes) throws IOException {
        sender().sendAll(List.of(envelopes));
    }

    private static byte[] utf8(String text) {
        return text.getBytes(StandardCharsets.UTF_8);
    }

    @Test
    void shouldFilterTapAndFaultsByGroupAndMember() throws Exception {
        BufferedReader tap = lines(nodeA.resolve("/v1/tap?group=8&to=b"));
        TestNode atB = receiver();
        request(
                "PUT",
                nodeA.resolve("/v1/faults"),
                JSON,
                utf8("{\"rules\":[{\"action\":\"drop\",\"group\":\"7\",\"from\":\"a\",\"to\":\"b\"}]}"));

        sendAll(inGroup(7, HEARTBEAT), inGroup(8, HEARTBEAT));

        assertThat(atB.nextEnvelope().group()).isEqualTo(8);
        assertThat(tap.readLine()).contains("a → b").endsWith("group 8  replicas 1 → 2");
        assertThat(get(nodeA.resolve("/v1/faults")).body()).contains("\"group\": \"7\"", "\"applied\": 1");
    }

    @Test
    @ExpectedErrors("election-safety violated")
    void shouldDetectTwoLeadersOnlyWithinSameGroup() throws Exception {
        Message fromOtherReplica = HEARTBEAT.toBuilder().setFrom(5).build();

        sendAll(inGroup(7, HEARTBEAT), inGroup(8, fromOtherReplica), inGroup(8, HEARTBEAT));
        sync(sender());

        assertThat(json(get(nodeA.resolve("/v1/safety"))).getAsJsonArray("violations"))
                .extracting(each -> each.getAsJsonObject().get("group").getAsString())
                .containsExactly("8");
    }
}
