package dev.rafthttp.system.matrix;

import dev.rafthttp.Dialect;
import java.nio.file.Path;
import java.util.stream.Stream;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** The {@link Scenario} over all pairs of feature settings. */
class MatrixIT {
    /** etcd's dialect has few of the features. So each dialect gets all pairs of the other dimensions. */
    static Stream<Combination> rows() {
        return Stream.of(Dialect.values())
                .flatMap(dialect -> Combination.allPairs(row -> row.has(dialect) && row.isBuildable()).stream());
    }

    @ParameterizedTest(name = "{0}")
    @MethodSource("rows")
    void shouldKeepTheGuarantees(Combination row, @TempDir Path directory) throws Exception {
        Scenario.run(row, directory);
    }
}
