package dev.rafthttp.bench.writes;

import static dev.rafthttp.bench.writes.StoreKind.GO_ETCD;
import static dev.rafthttp.bench.writes.StoreKind.GO_SIDECAR;
import static org.assertj.core.api.Assertions.assertThat;

import dev.rafthttp.bench.measure.Host;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.util.Map;
import org.junit.jupiter.api.Test;

class WriteTableTest {
    private final PrintWriter progress = new PrintWriter(new StringWriter());
    private final WriteTable table = new WriteTable(new Host(progress), progress);

    private void add(StoreKind kind, double writes, double p99, long failed) {
        Sample sample = new Sample(Map.of(Figure.WRITES, writes, Figure.P99, p99), failed);
        table.add(kind, "1 writer", Sample.parse(sample.toLine()), Figure.WRITES, Figure.P99, Figure.WAKE_UPS);
    }

    @Test
    void shouldPrintRatioOnlyWhenRangesDoNotOverlap() {
        add(GO_ETCD, 1_000, 10, 0);
        add(GO_SIDECAR, 900, 60, 200);
        add(GO_ETCD, 3_001, 30, 0);
        add(GO_SIDECAR, 700, 20, 100);

        assertThat(table.finish().markdown("Log", WriteTable.RATIOS)).isEqualTo("""
                | Log | etcd | sidecars | sidecars ÷ etcd |
                |---|---:|---:|---:|
                | 1 writer: writes/s | 2,000 (1,000–3,000) | 800 (700–900) | 0.40 × |
                | 1 writer: p99, ms | 20.0 (10.0–30.0) | 40.0 (20.0–60.0) | no clear difference |
                | Failed writes in all rounds | 0 | 300 |  |
                """);
    }
}
