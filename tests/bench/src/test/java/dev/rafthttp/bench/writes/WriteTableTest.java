package dev.rafthttp.bench.writes;

import static dev.rafthttp.bench.writes.StoreKind.GO_HAPROXY;
import static dev.rafthttp.bench.writes.StoreKind.GO_SIDECAR;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.PrintWriter;
import java.io.StringWriter;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class WriteTableTest {
    private final WriteTable table =
            new WriteTable("Log", List.of(GO_HAPROXY, GO_SIDECAR), new PrintWriter(new StringWriter()));

    private void add(StoreKind kind, double writes, long failed) {
        Sample sample = new Sample(Map.of(Figure.WRITES, writes), failed);
        table.add(kind, "1 writer", Sample.parse(sample.toLine()), Figure.WRITES, Figure.WAKE_UPS);
    }

    @Test
    void shouldComputeRatiosWithinEachRound() {
        add(GO_HAPROXY, 1_000, 0);
        add(GO_SIDECAR, 900, 2);
        add(GO_HAPROXY, 2_000, 0);
        add(GO_SIDECAR, 800, 0);
        add(GO_HAPROXY, 4_000, 0);
        add(GO_SIDECAR, 3_200, 1);

        assertThat(table.markdown()).isEqualTo("""
                | Log | HAProxy | sidecars | ÷ HAProxy |
                |---|---:|---:|---:|
                | 1 writer: writes/s | 2,000 | 900 | 0.80 × |
                | Failed writes in all rounds | 0 | 3 |  |
                """);
    }
}
