package dev.rafthttp.system.matrix;

import dev.rafthttp.Dialect;
import java.nio.file.Path;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Runs {@link Scenario} for all pairs of feature settings. */
@Tag("stress")
class MatrixIT {
    /** Generates the pairs separately for each dialect, because the etcd dialect disables most features. */
    static Stream<Combination> rows() {
        return Stream.of(Dialect.values())
                .flatMap(dialect -> Combination.allPairs(row -> row.has(dialect) && row.isBuildable()).stream());
    }

    @ParameterizedTest(name = "{0}")
    @MethodSource("rows")
    void shouldPreserveDeliveryGuarantees(Combination row, @TempDir Path directory) throws Exception {
        Scenario.run(row, directory);
    }
}
