package dev.rafthttp.sidecar;

import static org.assertj.core.api.Assertions.assertThat;

import dev.rafthttp.sidecar.fixture.SidecarPair;
import dev.rafthttp.sidecar.fixture.Sidecars;
import dev.rafthttp.testkit.LogLines;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Tests rate limiting of log messages about node errors. */
class LogRateLimitIT extends SidecarPair {
    private final LogLines node = LogLines.named("dev.rafthttp");

    @AfterEach
    void detach() {
        node.close();
    }

    @Test
    void shouldLogEachKindOfRejectionOnce() throws Exception {
        a();
        byte[] body = "[]".getBytes(StandardCharsets.UTF_8);

        URI rate = nodeA.resolve("/v1/snapshot-rate");
        for (int i = 0; i < 3; i++) {
            request("PUT", rate, "text/plain", body);
            request("PUT", rate, "application/json", body);
            get(nodeA.resolve("/v1/session"));
        }

        assertThat(node.texts())
                .filteredOn(line -> line.contains("rejected with status"))
                .satisfiesExactly(
                        line -> assertThat(line).contains("PUT /v1/snapshot-rate", "415"),
                        line -> assertThat(line).contains("PUT /v1/snapshot-rate", "400"),
                        line -> assertThat(line).contains("GET /v1/session", "426"));
    }

    @Test
    void shouldLogEachDropReasonOnce() throws Exception {
        a();

        send(Sidecars.message(1).toBuilder().setTo(0x99).build());
        send(Sidecars.message(1).toBuilder().setTo(0x98).build());
        send(Sidecars.message(1).toBuilder().setFrom(0x99).build());
        sync(sender());

        assertThat(node.texts())
                .filteredOn(line -> line.contains("dropped outgoing MsgAppResp"))
                .satisfiesExactly(
                        line -> assertThat(line).contains("unknown_peer"),
                        line -> assertThat(line).contains("from_mismatch"));
    }
}
