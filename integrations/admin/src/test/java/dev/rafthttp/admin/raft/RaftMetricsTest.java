package dev.rafthttp.admin.raft;

import static org.assertj.core.api.Assertions.assertThat;

import io.prometheus.metrics.expositionformats.PrometheusTextFormatWriter;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import org.junit.jupiter.api.Test;

class RaftMetricsTest extends ObserverFixture {

    private String metrics() throws IOException {
        ByteArrayOutputStream text = new ByteArrayOutputStream();
        PrometheusTextFormatWriter.create().write(text, new RaftMetrics(observer).collect());
        return text.toString(StandardCharsets.UTF_8);
    }

    @Test
    void shouldExportInferredRaftMetrics() throws IOException {
        assertThat(metrics()).doesNotContain("rafthttp_raft_term", "rafthttp_raft_tolerated_failures");

        commit(0, B, 1, 4, A, C);
        commit(0, A, 2, 5, B, C);
        commit(9, A, 2, 5, B, C);
        commit(9, A, 2, 8, B);
        pass(500);

        assertThat(metrics())
                .contains(
                        "rafthttp_raft_term 2.0",
                        "rafthttp_raft_elections_total 1.0",
                        "rafthttp_raft_leaders{member=\"a\"} 2.0",
                        "rafthttp_raft_follower_lag_entries{member=\"c\"} 3.0",
                        "rafthttp_raft_follower_lag_seconds{member=\"c\"} 0.5");
    }
}
