package dev.rafthttp.bench.report;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

import dev.rafthttp.bench.report.Chart.Better;
import dev.rafthttp.testkit.Checkout;
import java.io.IOException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class SummaryTest {
    private static final Results RESULTS = new Results("""
            ![p99, µs: etcd 3.4 7.00; etcd 1,500; etcd with more 9.00](../images/bench-a.svg)
            ![p99, µs: etcd 2.00](../images/bench-b.svg)
            <!--x-->

            | Memory | etcd, merged | etcd |
            |---|---:|---:|
            | writes/s | 1.00 | 2.00 |

            | Disk (ext4) | etcd, merged | etcd |
            |---|---:|---:|
            | writes/s | 3.00 | 4,000 |

            <!--/x-->
            <!--y-->

            | Link | etcd |
            |---|---:|
            | writes/s | 5.00 |

            <!--/y-->
            """);

    @Test
    void shouldFindFiguresOfBenchmarkPageInReadmeAndComparison() throws IOException {
        Summary summary = new Summary(Results.read(Checkout.resolve("docs")));

        assertThat(Checkout.resolve("README.md")).content(UTF_8).contains(summary.readme());
        assertThat(Checkout.resolve("docs/design/comparison.md")).content(UTF_8).contains(summary.comparison());
    }

    @Test
    void shouldReadOnlyNamedFigure() {
        assertThat(RESULTS.bar("a", "etcd")).isEqualTo(1_500);
        assertThat(RESULTS.bar("b", "etcd")).isEqualTo(2);
        assertThat(RESULTS.cell("x", "Disk", "writes/s", "etcd")).isEqualTo(4_000);
        assertThatIllegalStateException().isThrownBy(() -> RESULTS.bar("b", "etcd 3.4"));
        assertThatIllegalStateException().isThrownBy(() -> RESULTS.cell("x", "Link", "writes/s", "etcd"));
    }

    @ParameterizedTest
    @CsvSource({
        "300, HIGHER, 3.0 × better",
        "300, LOWER, 3.0 × worse",
        "50, HIGHER, 2.0 × worse",
        "105, LOWER, about equal"
    })
    void shouldStateWhichSideIsBetter(double ours, Better better, String verdict) {
        assertThat(Summary.row("title", ours, 100, better)).endsWith("| " + verdict + " |\n");
    }
}
