package dev.rafthttp.bench.writes;

import static org.assertj.core.api.Assertions.assertThat;

import dev.rafthttp.bench.TlsPorts;
import dev.rafthttp.testkit.Checkout;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

@Tag("bench")
class StoreKindIT {
    @ParameterizedTest
    @CsvSource({
        "GO_ETCD, 3",
        "GO_ETCD_MERGED, 3",
        "GO_SIDECAR, 3",
        "HASHICORP_TCP, 0",
        "HASHICORP_SIDECAR, 0",
        "MICRORAFT, 3",
        "MICRORAFT_GRPC, 3",
        "MICRORAFT_GROUPS, 0",
        "SOFAJRAFT, 0"
    })
    void shouldUseMutualTlsAsDocumented(StoreKind kind, int tlsPorts) throws Exception {
        try (Store store = kind.open(
                LogLocation.DISK,
                Workload.small(kind.hasGroups() ? 2 : 1),
                Checkout.resolve("apps/dist/target/rafthttp/bin/rafthttp"))) {
            assertThat(store.measure(Load.writers(1), 1).figures().get(Figure.WRITES))
                    .isPositive();
            assertThat(TlsPorts.count()).isEqualTo(tlsPorts);
        }
    }
}
