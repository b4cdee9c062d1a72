package dev.rafthttp.sidecar;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.JsonObject;
import dev.rafthttp.sidecar.fixture.SidecarFixture;
import java.io.BufferedReader;
import java.io.DataInputStream;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** Tests {@code /v1/faults} with two connected sidecars. */
class SidecarFaultsTest extends SidecarFixture {
    private HttpResponse<String> faults(String method, String body) throws Exception {
        return request(method, nodeA.resolve("/v1/faults"), "application/json", body.getBytes(StandardCharsets.UTF_8));
    }

    @Test
    void shouldDropAndDuplicateMessagesUntilRulesAreDeleted() throws Exception {
        aWithExperiments();
        b(Optional.empty());
        awaitStreams();
        DataInputStream in = read();

        // Rules can refer to members by name.
        assertThat(faults(
                                "PUT",
                                "{\"rules\":[{\"action\":\"drop\",\"to\":\"bert\",\"limit\":2},"
                                        + "{\"action\":\"duplicate\",\"limit\":1}]}")
                        .statusCode())
                .isEqualTo(200);
        assertThat(json(post(frames(1, 4))).get("accepted").getAsLong()).isEqualTo(4);

        assertThat(next(in).getIndex()).isEqualTo(3);
        assertThat(next(in).getIndex()).isEqualTo(3);
        assertThat(next(in).getIndex()).isEqualTo(4);
        JsonObject rule = json(faults("GET", "")).getAsJsonArray("rules").get(0).getAsJsonObject();
        assertThat(rule.get("applied").getAsLong()).isEqualTo(2);

        assertThat(faults("DELETE", "").statusCode()).isEqualTo(204);
        post(frames(5, 5));
        assertThat(next(in).getIndex()).isEqualTo(5);
    }

    @Test
    void shouldDropInboundMessageWhenRuleMatchesSender() throws Exception {
        aWithExperiments();
        b(Optional.empty());
        BufferedReader atA = lines(nodeA.resolve("/v1/messages"), "Accept", "application/json");
        awaitStreams(nodeB);
        faults("PUT", "{\"rules\":[{\"action\":\"drop\",\"from\":\"b\",\"limit\":1}]}");
        String toA = "{\"type\":\"MsgHeartbeat\",\"from\":\"11\",\"to\":\"10\",\"term\":\"1\",\"commit\":\"%d\"}";
        for (int commit = 1; commit <= 2; commit++) {
            request(
                    "POST",
                    nodeB.resolve("/v1/messages"),
                    "application/json",
                    toA.formatted(commit).getBytes(StandardCharsets.UTF_8));
        }

        assertThat(atA.readLine()).contains("\"commit\":\"2\"");
    }

    @Test
    void shouldMentionOptionWhenFaultsAreDisabled() throws Exception {
        a();

        for (String method : new String[] {"GET", "PUT", "DELETE"}) {
            HttpResponse<String> response = faults(method, "{\"rules\":[]}");
            assertThat(response.statusCode()).as(method).isEqualTo(403);
            assertThat(response.body()).as(method).contains("--enable-faults");
        }
    }
}
