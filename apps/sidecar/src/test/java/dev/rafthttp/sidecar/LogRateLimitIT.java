package dev.rafthttp.sidecar;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.rafthttp.sidecar.fixture.SidecarFixture;
import dev.rafthttp.sidecar.fixture.Sidecars;
import dev.rafthttp.testkit.LogLines;
import java.nio.charset.StandardCharsets;
import java.util.Optional;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Tests rate limiting of log messages about node errors. */
class LogRateLimitIT extends SidecarFixture {
    private final LogLines node = LogLines.named("dev.rafthttp");

    @AfterEach
    void detach() {
        node.close();
    }

    @Test
    void shouldLogEachKindOfRejectionOnce() throws Exception {
        a();
        byte[] body = "[]".getBytes(StandardCharsets.UTF_8);

        for (String peer : new String[] {"c", "d", "e"}) {
            request("PUT", nodeA.resolve("/v1/peers/" + peer), "text/plain", body);
        }
        request("PUT", nodeA.resolve("/v1/peers/c"), "application/json", body);
        request("POST", nodeA.resolve("/v1/messages"), "application/octet-stream", new byte[] {0});
        request("POST", nodeA.resolve("/v1/messages"), "text/plain", body);

        assertThat(node.texts())
                .filteredOn(line -> line.contains("rejected with status"))
                .satisfiesExactly(
                        line -> assertThat(line).contains("PUT /v1/peers/c", "415"),
                        line -> assertThat(line).contains("PUT /v1/peers/c", "400"),
                        line -> assertThat(line).contains("POST /v1/messages", "400"),
                        line -> assertThat(line).contains("POST /v1/messages", "415"));
    }

    @Test
    void shouldLogEachDropReasonOnce() throws Exception {
        a();

        post(Sidecars.frame(Sidecars.message(1).toBuilder().setTo(0x99).build()));
        post(Sidecars.frame(Sidecars.message(1).toBuilder().setTo(0x98).build()));
        post(Sidecars.frame(Sidecars.message(1).toBuilder().setFrom(0x99).build()));

        assertThat(node.texts())
                .filteredOn(line -> line.contains("dropped outgoing MsgAppResp"))
                .satisfiesExactly(
                        line -> assertThat(line).contains("unknown_peer"),
                        line -> assertThat(line).contains("from_mismatch"));
    }

    @Test
    void shouldLogCauseWhenCallbackIsUnreachable() {
        b(Optional.of(Sidecars.freeUrl()));

        await().atMost(AWAIT_TIMEOUT)
                .untilAsserted(() -> assertThat(node.texts())
                        .anySatisfy(line -> assertThat(line)
                                .contains("failed to send POST request to the node at", "Connection refused")));
    }
}
