package dev.rafthttp.interop;

import static org.assertj.core.api.Assertions.assertThat;

import dev.rafthttp.testkit.Checkout;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class MatrixPageTest {
    private static final String EMPTY = """
            before
            [//]: # (results, written by .ci/etcd-matrix)

            [//]: # (end of results)
            after
            """;

    @Test
    void shouldHaveAllResultsThatAreKept() throws Exception {
        Path home = Checkout.root();

        assertThat(Files.readString(home.resolve("docs/compatibility.md")))
                .as("the page; .ci/etcd-matrix NONE writes it without running a cell")
                .isEqualTo(new Matrix(home, System.out).currentPage());
    }

    @Test
    void shouldSayWhatFailedAndWhatWasNotRun() {
        List<MatrixPlan> plans = MatrixPlan.all(List.of("3.6.1", "3.7.2"));
        Map<String, MatrixCell.Result> results = Map.of(
                "faults/alone/3.6.1", new MatrixCell.Result("2026-01-01", List.of("one", "two"), 1234, 500, ""),
                "faults/alone/3.7.2", new MatrixCell.Result("2026-01-02", List.of("one"), 0, 0, "a | b"),
                "faults/beside/3.7.2", new MatrixCell.Result("2026-01-03", List.of("two"), 10, 20, ""));

        String page = MatrixPage.withResults(EMPTY, plans, results);

        assertThat(page)
                .startsWith("before\n")
                .endsWith("after\n")
                .contains("- one\n- two\n")
                .contains("| 3.6.1 | alone | 2026-01-01 | 1,234 | 500 | passed |\n")
                .contains("| 3.7.2 | alone | 2026-01-02 | 0 | 0 | **failed** before “two”: a \\| b |\n")
                .contains("| 3.7.2 | beside | 2026-01-03 | 10 | 20 | passed, without: one |\n")
                .contains("| 3.6.1 and 3.7.2 | alone | | | | not run yet |\n")
                .contains("| 3.6.1 → 3.7.2 → 3.6.1 | beside | | | | not run yet |\n");
        assertThat(MatrixPage.withResults(page, plans, results)).isEqualTo(page);
    }
}
